using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>A slow network in front of a node: forwards TCP connections from 127.0.0.2 to 127.0.0.1, and delays the responses.</summary>
internal sealed class DelayingProxy(TimeSpan delay) : IAsyncDisposable
{
    /// <summary>The loopback address on which the proxy listens.</summary>
    internal const string Host = "127.0.0.2";

    private readonly CancellationTokenSource _disposal = new();
    private readonly ConcurrentBag<Task> _tasks = [];

    public async ValueTask DisposeAsync()
    {
        await _disposal.CancelAsync();
        await Task.WhenAll(_tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _disposal.Dispose();
    }

    internal void Forward(int port, int targetPort) => _tasks.Add(AcceptAsync(port, targetPort, _disposal.Token));

    private async Task AcceptAsync(int port, int targetPort, CancellationToken stopping)
    {
        using var listener = new TcpListener(IPAddress.Parse(Host), port);
        listener.Start();
        while (true)
        {
            _tasks.Add(RelayAsync(await listener.AcceptTcpClientAsync(stopping), targetPort, stopping));
        }
    }

    private async Task RelayAsync(TcpClient accepted, int targetPort, CancellationToken stopping)
    {
        using var client = accepted;
        using var target = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await target.ConnectAsync(IPAddress.Loopback, targetPort, stopping);
        await Task.WhenAny(
            client.GetStream().CopyToAsync(target.GetStream(), stopping), CopyLateAsync(target.GetStream(), client.GetStream(), stopping));
    }

    private async Task CopyLateAsync(Stream from, Stream to, CancellationToken stopping)
    {
        var buffer = new byte[1024 * 1024];
        var count = await from.ReadAsync(buffer, stopping);
        while (count > 0)
        {
            await Task.Delay(delay, stopping);
            await to.WriteAsync(buffer.AsMemory(0, count), stopping);
            count = await from.ReadAsync(buffer, stopping);
        }
    }
}
