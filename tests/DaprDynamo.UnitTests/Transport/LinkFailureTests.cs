using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Links;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>
/// Tests the result of a request whose link fails, especially whether it reports that the peer may have executed the request.
/// </summary>
public class LinkFailureTests
{
    private static readonly ReadReplica SomeRead = new(Key.FromText("key"));

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Request_to_an_unreachable_peer_fails_as_certainly_not_applied()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);
        using var client = server.Client();
        server.Carrier.ConnectFailure = new IOException("No route.");

        var failure = await FailureAsync(client.RequestAsync(SomeRead));

        Assert.Equal((PeerFailureKind.Unreachable, true, false), (failure.Kind, failure.CertainlyNotApplied, failure.WasNeverSent));
        Assert.Contains("No route.", failure.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task Link_connects_again_if_it_has_led_to_a_duplicate_process(bool isDuplicate, int connections)
    {
        using var server = new PeerServer(new PeerFailure(PeerFailureKind.Unreachable, "") { IsFromDuplicate = isDuplicate });
        using var client = server.Client();

        await client.RequestAsync(SomeRead);
        await client.RequestAsync(SomeRead);

        Assert.Equal(connections, server.Carrier.Attempts);
    }

    [Fact]
    public async Task Request_on_a_broken_link_has_an_unknown_outcome()
    {
        var arrived = new TaskCompletionSource();
        using var server = new PeerServer(async (_, aborted) =>
        {
            arrived.SetResult();
            await Task.Delay(Timeout.Infinite, aborted);
            return ReplicaMerged.Instance;
        });
        using var client = server.Client();

        var response = client.RequestAsync(SomeRead, seconds: 300);
        await arrived.Task;
        server.Carrier.BreakAll();

        var failure = await FailureAsync(response);
        Assert.Equal((PeerFailureKind.NoAnswer, false), (failure.Kind, failure.CertainlyNotApplied));
    }

    [Fact]
    public async Task Next_request_reopens_a_broken_link()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);
        using var client = server.Client();
        Assert.IsType<ReplicaMerged>(await client.RequestAsync(SomeRead));

        server.Carrier.BreakAll();

        // A request that is sent before the client notices the break still fails, so retry.
        await Poll.ForValueAsync(
            async () => await client.RequestAsync(SomeRead), response => response is ReplicaMerged, "The link was not reopened.");
        Assert.Equal(2, server.Carrier.Attempts);
    }

    [Fact]
    public async Task Connection_attempts_to_a_dead_peer_are_limited()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);
        using var client = server.Client(new TransportOptions { MaxRetryDelayMs = 600_000 });
        server.Carrier.ConnectFailure = new IOException("No route.");

        // Wait until 1,000 consecutive requests cause no connection attempt. That must happen soon, because the reconnect delay doubles
        // after each failed attempt.
        await Poll.UntilAsync(
            async () =>
            {
                var before = server.Carrier.Attempts;
                for (var count = 0; count < 1000; count++)
                {
                    await FailureAsync(client.RequestAsync(SomeRead));
                }

                return server.Carrier.Attempts == before;
            },
            () => $"The client keeps reconnecting without backing off. Attempts: {server.Carrier.Attempts}");
    }

    [Fact]
    public async Task Timed_out_request_has_an_unknown_outcome()
    {
        var cancelled = new TaskCompletionSource();
        using var server = new PeerServer(async (_, aborted) =>
        {
            aborted.Register(cancelled.SetResult);
            await Task.Delay(Timeout.Infinite, aborted);
            return ReplicaMerged.Instance;
        });
        using var client = server.Client(time: _time);

        var failure = await TimeOutAfterArrivalAsync(server, client, SomeRead);

        Assert.Equal((PeerFailureKind.NoAnswer, false), (failure.Kind, failure.CertainlyNotApplied));
        await cancelled.Task;
    }

    [Fact]
    public async Task Late_response_is_not_matched_to_the_next_request()
    {
        var late = new TaskCompletionSource<PeerResponse>();
        var next = new TaskCompletionSource<PeerResponse>();
        using var server = new PeerServer((request, _) => request is Ping ? late.Task : next.Task);
        using var client = server.Client(time: _time);

        Assert.Equal(PeerFailureKind.NoAnswer, (await TimeOutAfterArrivalAsync(server, client, Ping.Instance)).Kind);
        var response = client.SendAsync(PeerServer.Member, SomeRead, Deadline.After(TestTimeout.Max, _time), CancellationToken.None);
        var receivedBytes = server.Carrier.ReceivedBytes;
        late.SetResult(TombstonesReaped.Instance);
        await Poll.UntilAsync(() => server.Carrier.ReceivedBytes > receivedBytes, () => "The late response did not arrive.");
        next.SetResult(ReplicaMerged.Instance);

        Assert.IsType<ReplicaMerged>(await response);
    }

    [Fact]
    public async Task Cancelled_request_is_cancelled_at_the_peer()
    {
        var arrived = new TaskCompletionSource();
        var cancelled = new TaskCompletionSource();
        using var server = new PeerServer(async (_, aborted) =>
        {
            aborted.Register(cancelled.SetResult);
            arrived.SetResult();
            await Task.Delay(Timeout.Infinite, aborted);
            return ReplicaMerged.Instance;
        });
        using var client = server.Client();
        using var cancellation = new CancellationTokenSource();

        var response = client.RequestAsync(SomeRead, seconds: 300, cancellation.Token);
        await arrived.Task;
        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => response);
        await cancelled.Task;
    }

    [Fact]
    public async Task Peer_completes_in_flight_requests_while_it_shuts_down()
    {
        var arrived = new TaskCompletionSource();
        var gate = new TaskCompletionSource();
        using var server = new PeerServer(async (_, _) =>
        {
            arrived.TrySetResult();
            await gate.Task;
            return ReplicaMerged.Instance;
        });
        using var client = server.Client();
        var inFlight = client.RequestAsync(SomeRead);
        await arrived.Task;

        server.Links.Stop();

        await Poll.ForValueAsync(
            async () => await client.RequestAsync(SomeRead, seconds: 0.1),
            response => response is PeerFailure { Kind: PeerFailureKind.Unreachable },
            "The client still sends requests to the stopping peer.");
        gate.SetResult();
        Assert.IsType<ReplicaMerged>(await inFlight);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Corrupt_frame_in_either_direction_fails_the_request(bool corruptsRequest)
    {
        var handled = 0;
        using var server = new PeerServer((_, _) =>
        {
            handled++;
            return Task.FromResult<PeerResponse>(ReplicaMerged.Instance);
        });
        using var client = server.Client();
        Assert.IsType<ReplicaMerged>(await client.RequestAsync(SomeRead));
        if (corruptsRequest)
        {
            server.Carrier.InterceptSent = FlipLastBit;
        }
        else
        {
            server.Carrier.InterceptReceived = FlipLastBit;
        }

        Assert.Equal(PeerFailureKind.NoAnswer, (await FailureAsync(client.RequestAsync(SomeRead))).Kind);
        Assert.Equal(corruptsRequest ? 1 : 2, handled);
    }

    [Fact]
    public async Task Request_fails_as_never_sent_while_the_transport_is_not_ready()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);
        using var client = new PeerLinks(
            server.Carrier,
            new LinkIdentity(PeerServer.ClientId, PeerServer.Cluster, null),
            new TransportOptions(),
            TimeProvider.System,
            Microsoft.Extensions.Logging.Abstractions.NullLogger<PeerLinks>.Instance,
            () => "The sidecar is not there yet.");

        var failure = await FailureAsync(client.RequestAsync(SomeRead));

        Assert.Equal(
            (PeerFailureKind.Unreachable, true, "The sidecar is not there yet."), (failure.Kind, failure.WasNeverSent, failure.Detail));
        Assert.Equal(0, server.Carrier.Attempts);
    }

    private static async Task<PeerFailure> FailureAsync(Task<PeerResponse> response) => Assert.IsType<PeerFailure>(await response);

    private static byte[] FlipLastBit(byte[] bytes)
    {
        if (bytes.Length > 0)
        {
            bytes[^1] ^= 1;
        }

        return bytes;
    }

    private async Task<PeerFailure> TimeOutAfterArrivalAsync(PeerServer server, PeerLinks client, PeerRequest request)
    {
        var timeout = TimeSpan.FromSeconds(1);
        var response = client.SendAsync(PeerServer.Member, request, Deadline.After(timeout, _time), CancellationToken.None);
        await Poll.UntilAsync(() => server.Handled == 1, () => "The request did not arrive.");
        _time.Advance(timeout * 2);
        return await FailureAsync(response).WithTimeoutAsync();
    }
}
