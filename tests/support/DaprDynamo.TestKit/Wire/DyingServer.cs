using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace DaprDynamo.TestKit.Wire;

/// <summary>
/// A server that responds to GET requests and closes the connection on any other request, like a node that crashes after applying a write.
/// </summary>
public sealed class DyingServer : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, port: 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<Task> _connections = [];
    private readonly ConcurrentQueue<string> _changes = [];
    private readonly string _responseBody;
    private readonly Task _accepting;

    /// <summary>Starts the server.</summary>
    /// <param name="responseBody">The JSON body of every response.</param>
    public DyingServer(string responseBody)
    {
        _responseBody = responseBody;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    /// <summary>The server's base address.</summary>
    public Uri Address => new($"http://{_listener.LocalEndpoint}");

    /// <summary>The method and path of each request other than GET.</summary>
    public IEnumerable<string> NonGetRequests => _changes;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();

        // Wait for the accept loop before stopping the listener, because the loop throws if it finds the listener stopped.
        await _accepting;
        _listener.Stop();
        await Task.WhenAll(_connections);
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _connections.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_stop.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            // The server is being disposed of.
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var _ = client;
        try
        {
            var stream = client.GetStream();
            var buffer = new byte[16 * 1024];
            var count = 0;
            while (true)
            {
                var received = await stream.ReadAsync(buffer.AsMemory(count), _stop.Token);
                if (received == 0)
                {
                    return;
                }

                count += received;
                var request = Encoding.Latin1.GetString(buffer, 0, count);
                if (!request.Contains("\r\n\r\n", StringComparison.Ordinal))
                {
                    continue;
                }

                if (!request.StartsWith("GET ", StringComparison.Ordinal))
                {
                    _changes.Enqueue(request[..request.IndexOf(" HTTP/", StringComparison.Ordinal)]);
                    return;
                }

                count = 0;
                var response =
                    $"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {_responseBody.Length}\r\n\r\n{_responseBody}";
                await stream.WriteAsync(Encoding.UTF8.GetBytes(response), _stop.Token);
            }
        }
        catch (Exception end) when (end is OperationCanceledException or IOException)
        {
            // The client has disconnected, or the server is being disposed of.
        }
    }
}
