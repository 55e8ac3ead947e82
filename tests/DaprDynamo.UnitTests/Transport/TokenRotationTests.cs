using System.Collections.Concurrent;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Transport.Links;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>Links while the cluster token changes.</summary>
public sealed class TokenRotationTests : IDisposable
{
    private static readonly PeerResponse Served = new PeerFailure(PeerFailureKind.Failed, "served");

    private readonly CancellationTokenSource _change = new();
    private readonly ConcurrentQueue<string> _usedTokens = new();
    private readonly TaskCompletionSource<PeerResponse> _firstResponse = new();

    public void Dispose() => _change.Dispose();

    [Fact]
    public async Task Link_moves_to_a_new_token_without_failing_a_request_in_flight()
    {
        using var server = CreateServer(oldIsRevoked: CancellationToken.None);
        using var links = server.Client(readTokens: () => _change.IsCancellationRequested
            ? new("new", [], CancellationToken.None)
            : new("old", [], _change.Token));
        var inFlight = links.RequestAsync(new Ping());
        await Poll.UntilAsync(() => server.Handled == 1, () => "The request has not arrived.");

        await _change.CancelAsync();

        await Poll.UntilAsync(async () => await links.RequestAsync(new Ping()) == Served && _usedTokens.Count == 2, () => "No new link.");
        _firstResponse.SetResult(Served);
        Assert.Equal(Served, await inFlight);
        Assert.Equal(["old", "new"], _usedTokens);
    }

    [Fact]
    public async Task Revoking_a_token_closes_its_links()
    {
        using var server = CreateServer(_change.Token);
        using var links = server.Client(token: "old");
        var inFlight = links.RequestAsync(new Ping(), seconds: 600);
        await Poll.UntilAsync(() => server.Handled == 1, () => "The request has not arrived.");

        await _change.CancelAsync();

        Assert.Equal(PeerFailureKind.NoAnswer, Assert.IsType<PeerFailure>(await inFlight.WithTimeoutAsync()).Kind);
    }

    private PeerServer CreateServer(CancellationToken oldIsRevoked)
    {
        var count = 0;
        return new(
            (_, _) => Interlocked.Increment(ref count) == 1 ? _firstResponse.Task : Task.FromResult(Served),
            readTokens: () => new("new", [Accept("new", CancellationToken.None), Accept("old", oldIsRevoked)], CancellationToken.None));
    }

    private LinkToken Accept(string secret, CancellationToken revoked) => new(
        secret,
        _ =>
        {
            _usedTokens.Enqueue(secret);
            return null;
        },
        revoked);
}
