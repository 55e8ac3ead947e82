using System.Net.Sockets;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>
/// A minimal HTTP/1.1 client with one connection to one node at a time. It replaces <see cref="HttpClient"/> because the client shares the
/// CPU with the nodes, so its overhead would distort the measurement.
/// </summary>
internal sealed class KeyClient(IReadOnlyList<Uri> nodes, int number) : IDisposable
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(30);

    private int _node = number % nodes.Count;
    private WireConnection? _connection;

    /// <summary>The node that receives the next request.</summary>
    public Uri Node => nodes[_node];

    /// <summary>Sends a request and reads the response.</summary>
    /// <returns>The response, or null after a connection failure or timeout. The next request then goes to the next node.</returns>
    public async Task<WireReply?> SendAsync(byte[] request)
    {
        using var limit = new CancellationTokenSource(ResponseTimeout);
        try
        {
            _connection ??= await WireConnection.OpenAsync(nodes[_node], limit.Token);
            await _connection.SendAsync(request, limit.Token);
            var reply = await _connection.ReadAsync(isHeadRequest: false, limit.Token);
            if (!_connection.IsReusable)
            {
                Disconnect();
            }

            return reply;
        }
        catch (Exception error) when (error is IOException or SocketException or OperationCanceledException)
        {
            FailOver();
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

    /// <summary>Closes the connection, so that the next request goes to the next node.</summary>
    public void FailOver()
    {
        Disconnect();
        _node = (_node + 1) % nodes.Count;
    }

    /// <summary>Runs an operation for each number from 0 to <paramref name="count"/> - 1, spread over concurrent clients.</summary>
    /// <param name="nodes">The nodes that the clients connect to.</param>
    /// <param name="connections">The number of concurrent clients.</param>
    /// <param name="count">The number of operations.</param>
    /// <param name="sendAsync">Sends the request for one number through the given client.</param>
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
    public void Dispose() => Disconnect();

    /// <summary>Makes the next request open a new connection.</summary>
    public void Disconnect()
    {
        _connection?.Dispose();
        _connection = null;
    }
}
