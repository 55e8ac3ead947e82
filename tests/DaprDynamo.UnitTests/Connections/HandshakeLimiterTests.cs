using System.Net;
using System.Net.Sockets;
using DaprDynamo.Contracts.Connections;
using Xunit;

namespace DaprDynamo.UnitTests.Connections;

public sealed class HandshakeLimiterTests : IDisposable
{
    private readonly HandshakeLimiter _limiter = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<Socket> _clients = [];
    private readonly List<Socket> _accepted = [];

    public HandshakeLimiterTests() => _listener.Start();

    public void Dispose()
    {
        _clients.Concat(_accepted).ToList().ForEach(socket => socket.Dispose());
        _listener.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Handshake_beyond_the_limit_waits_until_another_gets_a_response_or_ends(bool getsResponse)
    {
        var running = await Task.WhenAll(Enumerable.Range(0, HandshakeLimiter.MaxPerServer).Select(_ => OpenAsync("busy")));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => OpenAsync("busy", new(canceled: true)));
        var waiting = OpenAsync("busy");
        await OpenAsync("other");
        Assert.False(waiting.IsCompleted);

        await _accepted[0].SendAsync(new byte[1]);
        await (getsResponse ? running[0].ReadExactlyAsync(new byte[1]) : running[0].DisposeAsync());

        Assert.True((await waiting.WaitAsync(TimeSpan.FromMinutes(1))).CanRead);
    }

    private Task<Stream> OpenAsync(string host, CancellationToken cancellationToken = default)
    {
        _clients.Add(new(SocketType.Stream, ProtocolType.Tcp));
        _clients[^1].Connect(_listener.LocalEndpoint);
        _accepted.Add(_listener.AcceptSocket());
        return _limiter.OpenAsync(new DnsEndPoint(host, 443), _clients[^1], cancellationToken);
    }
}
