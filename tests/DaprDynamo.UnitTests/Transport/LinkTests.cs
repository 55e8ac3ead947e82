using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Transport.Configuration;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>Tests multiplexing of requests over one link, and the limits on requests in flight.</summary>
public class LinkTests
{
    private const int Mebibyte = 1024 * 1024;

    private static readonly Key SomeKey = Key.FromText("key");

    [Fact]
    public async Task Responses_may_arrive_in_any_order()
    {
        var slow = new TaskCompletionSource();
        using var server = new PeerServer(async (request, _) =>
        {
            await (request is ReadReplica { Key: var key } && key == SomeKey ? slow.Task : Task.CompletedTask);
            return ReplicaMerged.Instance;
        });
        using var client = server.Client();

        var first = client.RequestAsync(new ReadReplica(SomeKey));
        Assert.IsType<ReplicaMerged>(await client.RequestAsync(new ReadReplica(Key.FromText("other"))));

        Assert.False(first.IsCompleted);
        slow.SetResult();
        Assert.IsType<ReplicaMerged>(await first);
        Assert.Equal(1, server.Carrier.Attempts);
    }

    [Fact]
    public async Task Bulk_requests_use_a_separate_link()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);
        using var client = server.Client();

        await client.RequestAsync(new ReadReplica(SomeKey));
        await client.RequestAsync(Ping.Instance);
        Assert.Equal(1, server.Carrier.Attempts);

        await client.RequestAsync(new PullRecords(1, null));
        await client.RequestAsync(new CompareRoots([]));
        Assert.Equal(2, server.Carrier.Attempts);
    }

    [Fact]
    public async Task Blocking_reads_run_concurrently_and_do_not_delay_heartbeats()
    {
        var slow = Key.FromText("slow");
        using var started = new CountdownEvent(2);
        using var disk = new ManualResetEventSlim();
        using var server = new PeerServer((request, _) =>
        {
            switch (request)
            {
                case ReadReplica { Key: var key } when key == slow:
                    // The first read blocks its thread, as a disk read does. The link then runs later reads on the thread pool.
                    Thread.Sleep(5);
                    break;
                case ReadReplica:
                    started.Signal();
                    disk.Wait(TestTimeout.Max, CancellationToken.None);
                    break;
            }

            return Task.FromResult<PeerResponse>(ReplicaMerged.Instance);
        });
        using var client = server.Client();
        await client.RequestAsync(new ReadReplica(slow));

        var reads =
            new[] { client.RequestAsync(
                new ReadReplica(SomeKey), seconds: 600), client.RequestAsync(new ReadReplica(SomeKey), seconds: 600) };
        await Poll.UntilAsync(() => started.IsSet, () => $"The two reads did not run concurrently. Not started: {started.CurrentCount}");
        Assert.IsType<ReplicaMerged>(await client.RequestAsync(Ping.Instance, seconds: 600));
        Assert.All(reads, read => Assert.False(read.IsCompleted));

        disk.Set();
        Assert.All(await Task.WhenAll(reads), response => Assert.IsType<ReplicaMerged>(response));
    }

    [Fact]
    public async Task Heartbeats_do_not_count_as_client_requests()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);
        using var client = server.Client();

        await client.RequestAsync(Ping.Instance);
        await client.RequestAsync(new ReadReplica(SomeKey));

        Assert.Equal(
            (2, 2, 1, 1),
            (client.Traffic.BatchCount, client.Traffic.RequestCount, client.Traffic.ReplicaBatchCount, client.Traffic.ReplicaRequestCount));
    }

    [Fact]
    public async Task Request_beyond_the_limit_of_requests_in_flight_fails_immediately()
    {
        var gate = new TaskCompletionSource();
        using var server = new PeerServer(async (_, _) =>
        {
            await gate.Task;
            return ReplicaMerged.Instance;
        });
        using var client = server.Client(new TransportOptions { MaxRequestsInFlight = 4 });

        var accepted = Enumerable.Range(0, 4).Select(_ => client.RequestAsync(new ReadReplica(SomeKey))).ToList();
        AssertNeverSent(await client.RequestAsync(new ReadReplica(SomeKey)));

        gate.SetResult();
        Assert.All(await Task.WhenAll(accepted), response => Assert.IsType<ReplicaMerged>(response));
    }

    [Fact]
    public async Task Request_beyond_the_limit_of_bytes_in_flight_fails_immediately()
    {
        var gate = new TaskCompletionSource();
        using var server = new PeerServer(async (_, _) =>
        {
            await gate.Task;
            return ReplicaMerged.Instance;
        });
        using var client = server.Client(new TransportOptions { MaxSizeBytesInFlight = 1000 });
        Task<PeerResponse> Send(int sizeBytes) =>
            client.RequestAsync(new MergeReplica(SomeKey, RecordOf(sizeBytes), MergeCause.Write, new ClockEcho(1, 1)));

        // Send a request that exceeds the limit of bytes in flight. It is accepted because no other request is in flight, but further
        // requests are rejected until it completes.
        var accepted = Send(5000);
        AssertNeverSent(await Send(1));

        gate.SetResult();
        Assert.IsType<ReplicaMerged>(await accepted);
        Assert.All(await Task.WhenAll(Send(300), Send(300)), response => Assert.IsType<ReplicaMerged>(response));
    }

    [Fact]
    public async Task Overloaded_peer_rejects_requests()
    {
        var gate = new TaskCompletionSource();
        using var server = new PeerServer(
            async (_, _) =>
            {
                await gate.Task;
                return ReplicaMerged.Instance;
            },
            new TransportOptions { MaxRequestsInFlight = 2 });
        using var client = server.Client();

        var responses = Enumerable.Range(0, 3).Select(_ => client.RequestAsync(new ReadReplica(SomeKey))).ToList();

        var rejection = Assert.IsType<PeerFailure>(await await Task.WhenAny(responses));
        Assert.Equal((PeerFailureKind.Overloaded, false), (rejection.Kind, rejection.WasNeverSent));
        gate.SetResult();
        await Task.WhenAll(responses);
    }

    [Fact]
    public async Task Large_requests_of_all_peers_share_a_limit_that_small_ones_pass()
    {
        var gate = new TaskCompletionSource();
        using var server = new PeerServer(
            async (request, _) =>
            {
                await (request is MergeReplica ? gate.Task : Task.CompletedTask);
                return ReplicaMerged.Instance;
            },
            new TransportOptions { MaxReceivedSizeBytes = 10_000 });
        using var first = server.Client();
        using var second = server.Client();
        var large = new MergeReplica(SomeKey, RecordOf(25_000), MergeCause.Write, new ClockEcho(1, 1));

        // A link handles its frames in order, so the large request is counted once the next one has its response.
        var waiting = first.RequestAsync(large);
        await first.RequestAsync(new ReadReplica(SomeKey));

        Assert.Equal(PeerFailureKind.Overloaded, Assert.IsType<PeerFailure>(await second.RequestAsync(large)).Kind);
        Assert.IsType<ReplicaMerged>(await second.RequestAsync(new ReadReplica(SomeKey)));
        gate.SetResult();
        Assert.IsType<ReplicaMerged>(await waiting);
    }

    [Theory]
    [InlineData(40, Mebibyte)]
    [InlineData(400, 20_000)]
    [InlineData(3, 5 * Mebibyte)]
    public async Task Large_concurrent_reads_succeed(int reads, int valueSizeBytes)
    {
        using var server = new PeerServer(new ReplicaRead(RecordOf(valueSizeBytes)));
        using var client = server.Client();

        var responses =
            await Task.WhenAll(Enumerable.Range(0, reads).Select(_ => client.RequestAsync(new ReadReplica(SomeKey), seconds: 300)));

        Assert.All(
            responses, response => Assert.Equal(valueSizeBytes, Assert.IsType<ReplicaRead>(response).Versions.Siblings[0].Value.Length));
    }

    [Fact]
    public async Task Failed_request_does_not_affect_others()
    {
        using var server = new PeerServer((request, _) =>
            request is ReadReplica { Key: var key } && key == SomeKey
                ? throw new InvalidOperationException("secret")
                : Task.FromResult<PeerResponse>(ReplicaMerged.Instance));
        using var client = server.Client();

        var responses = await Task.WhenAll(
            client.RequestAsync(new ReadReplica(SomeKey)), client.RequestAsync(new ReadReplica(Key.FromText("other"))));

        var failure = Assert.IsType<PeerFailure>(responses[0]);
        Assert.Equal(PeerFailureKind.Failed, failure.Kind);
        Assert.DoesNotContain("secret", failure.Detail, StringComparison.Ordinal);
        Assert.IsType<ReplicaMerged>(responses[1]);
    }

    private static void AssertNeverSent(PeerResponse response)
    {
        var failure = Assert.IsType<PeerFailure>(response);
        Assert.Equal((PeerFailureKind.Overloaded, true), (failure.Kind, failure.WasNeverSent));
    }

    private static DottedVersionVectorSet RecordOf(int valueSizeBytes) =>
        DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor("node-1", 1, 1), new byte[valueSizeBytes], out _);
}
