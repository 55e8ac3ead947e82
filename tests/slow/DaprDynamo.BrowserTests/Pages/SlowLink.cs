using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>A TCP proxy on loopback that delays traffic in both directions to simulate network latency.</summary>
internal sealed class SlowLink : IAsyncDisposable
{
    private const int MaxChunksInFlight = 1024;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Uri _target;
    private readonly Task _accepting;
    private readonly int _oneWayMs;

    internal SlowLink(Uri target, int roundTripMs)
    {
        _target = target;
        _oneWayMs = roundTripMs / 2;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    internal Uri Address => new($"http://{_listener.LocalEndpoint}");

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                connections.Add(RelayAsync(await _listener.AcceptTcpClientAsync(_stop.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task RelayAsync(TcpClient browser)
    {
        using var closing = browser;
        using var server = new TcpClient { NoDelay = true };
        browser.NoDelay = true;
        try
        {
            await server.ConnectAsync(_target.Host, _target.Port, _stop.Token);
            await Task.WhenAll(DelayAsync(browser.GetStream(), server.GetStream()), DelayAsync(server.GetStream(), browser.GetStream()));
        }
        catch (Exception closed) when (closed is IOException or SocketException or OperationCanceledException)
        {
            // Ignore the error: one side has closed the connection, or the test has ended.
        }
    }

    private Task DelayAsync(NetworkStream from, NetworkStream to)
    {
        var chunks = Channel.CreateBounded<(byte[] Bytes, long ReadAt)>(MaxChunksInFlight);
        return Task.WhenAll(ReadAsync(), WriteAsync());

        async Task ReadAsync()
        {
            try
            {
                var buffer = new byte[64 * 1024];
                for (var length = await from.ReadAsync(buffer, _stop.Token); length > 0; length = await from.ReadAsync(buffer, _stop.Token))
                {
                    await chunks.Writer.WriteAsync((buffer[..length], Stopwatch.GetTimestamp()), _stop.Token);
                }
            }
            finally
            {
                chunks.Writer.Complete();
            }
        }

        async Task WriteAsync()
        {
            await foreach (var (bytes, readAt) in chunks.Reader.ReadAllAsync(_stop.Token))
            {
                var remainingMs = _oneWayMs - (int)Stopwatch.GetElapsedTime(readAt).TotalMilliseconds;
                await Task.Delay(Math.Max(0, remainingMs), _stop.Token);
                await to.WriteAsync(bytes, _stop.Token);
            }

            to.Socket.Shutdown(SocketShutdown.Send);
        }
    }
}
