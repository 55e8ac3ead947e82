using System.Net.Sockets;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>
/// One client of the public API with one connection to a node at a time. It speaks HTTP/1.1 itself, because on a machine that
/// also runs the nodes every cycle of the client is taken from what is measured.
/// </summary>
internal sealed class KeyClient(IReadOnlyList<Uri> nodes, int number) : IDisposable
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(30);

    private int _node = number % nodes.Count;
    private WireConnection? _connection;

    /// <summary>Sends the request; null when no answer came, after which the next request goes to the next node.</summary>
    public async Task<WireReply?> SendAsync(byte[] request)
    {
        using var limit = new CancellationTokenSource(AnswerLimit);
        try
        {
            _connection ??= await WireConnection.OpenAsync(nodes[_node], limit.Token);
            await _connection.SendAsync(request, limit.Token);
            var reply = await _connection.ReadAsync(toHead: false, limit.Token);
            if (!_connection.IsReusable)
            {
                Leave();
            }

            return reply;
        }
        catch (Exception error) when (error is IOException or SocketException or OperationCanceledException)
        {
            MoveOn();
            return null;
        }
    }

    /// <summary>Sends a request that must succeed.</summary>
    /// <exception cref="InvalidOperationException">No response arrived, or its status is neither 200 nor 201.</exception>
    public async Task<WireReply> RequireSuccessAsync(byte[] request)
    {
        var reply = await SendAsync(request);
        return reply is { Status: 200 or 201 }
            ? reply
            : throw new InvalidOperationException($"The request failed: {reply?.Text ?? "no response"}");
    }

    /// <summary>Leaves this node for the next one.</summary>
    public void MoveOn()
    {
        Leave();
        _node = (_node + 1) % nodes.Count;
    }

    /// <summary>Has several clients go through the numbers below a bound together, each as fast as it is answered.</summary>
    /// <param name="nodes">Whom they call.</param>
    /// <param name="connections">How many clients there are.</param>
    /// <param name="count">The bound.</param>
    /// <param name="sendAsync">Sends what belongs to a number.</param>
    public static Task ForEachAsync(IReadOnlyList<Uri> nodes, int connections, int count, Func<KeyClient, int, Task> sendAsync) =>
        Task.WhenAll(Enumerable.Range(0, connections).Select(first => Task.Run(async () =>
        {
            using var client = new KeyClient(nodes, first);
            for (var number = first; number < count; number += connections)
            {
                await sendAsync(client, number);
            }
        })));

    /// <inheritdoc/>
    public void Dispose() => Leave();

    private void Leave()
    {
        _connection?.Dispose();
        _connection = null;
    }
}
