using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

public class RoutingTests
{
    [Fact]
    public async Task Write_is_forwarded_to_a_replica()
    {
        await using var cluster = await LinkedCluster.StartAsync();

        var written = await cluster.CreateAsync(cluster.Walk[4], "1");

        Assert.Contains(written.Coordinator, cluster.Walk.Take(3));
        Assert.Equal(1, cluster[cluster.Walk[4]].Admin.Statistics.ForwardedWrites);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Write_is_forwarded_to_the_next_replica_when_one_is_down()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        cluster.Down.Add(cluster.Walk[0]);

        Assert.Equal(OperationStatus.Created, (await cluster.CreateAsync(cluster.Walk[4], "1")).Status);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Write_with_unknown_outcome_is_not_forwarded_again()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        cluster.Hanging.Add(cluster.Walk[0]);

        var written = await cluster.PutAsync(cluster.Walk[4], "1", VersionVector.Empty, timeoutMs: 100);

        Assert.Equal(OperationStatus.QuorumNotReached, written.Status);
        Assert.Single(cluster.Sent, sent => sent.Request is CoordinateOperation);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Forwarded_operation_is_not_forwarded_again()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var nonReplica = cluster[cluster.Walk[4]];

        var response = await nonReplica.HandleAsync(
            await cluster.CreateForwardRequestAsync(cluster.Walk[4], new ReadKey(LinkedCluster.SomeKey, null), number: 1),
            Deadline.After(TimeSpan.FromSeconds(1), TimeProvider.System),
            CancellationToken.None);

        Assert.Equal(PeerFailureKind.Refused, Assert.IsType<PeerFailure>(response).Kind);
        Assert.DoesNotContain(cluster.Sent, sent => sent.Request is CoordinateOperation or ReadReplica);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Duplicate_forwarded_write_is_executed_once()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var replica = cluster.Walk[0];
        var put = WriteKey.Put(LinkedCluster.SomeKey, null, "1"u8.ToArray(), VersionVector.Empty);
        var forwarded = await cluster.CreateForwardRequestAsync(replica, put, number: 1);

        var responses = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => cluster[replica].HandleAsync(
            forwarded, Deadline.After(TimeSpan.FromSeconds(5), TimeProvider.System), CancellationToken.None)));

        var results = responses.Select(response => (OperationResult)Assert.IsType<OperationCoordinated>(response).Result).ToList();
        Assert.All(results, result => Assert.Equal(OperationStatus.Written, result.Status));
        Assert.Single(results.Select(result => result.CausalContext).Distinct());
    }

    [Fact]
    public async Task Coordinator_rejects_a_write_that_was_forwarded_before_it_restarted()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var put = WriteKey.Put(LinkedCluster.SomeKey, null, "1"u8.ToArray(), VersionVector.Empty);

        var response = await cluster[cluster.Walk[0]].HandleAsync(
            new CoordinateOperation(put, new OperationId(1, 1), new ClockEcho(0, 1)),
            Deadline.After(TimeSpan.FromSeconds(5), TimeProvider.System),
            CancellationToken.None);

        var failure = Assert.IsType<PeerFailure>(response);
        Assert.Equal(PeerFailureKind.Stale, failure.Kind);
        // The failure must not claim that nothing was applied, because the node may have executed a duplicate of this request before it
        // restarted. The sender would otherwise retry on another replica.
        Assert.False(failure.CertainlyNotApplied);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Read_avoids_a_replica_that_recently_failed()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var reader = cluster.Walk[4];
        cluster.Down.Add(cluster.Walk[0]);
        await cluster.GetAsync(reader);
        cluster.Sent.Clear();

        await cluster.GetAsync(reader);

        Assert.True(cluster[reader].Admin.IsSuspect(cluster.Walk[0]));
        Assert.DoesNotContain(cluster.Sent, sent => sent.Target == cluster.Walk[0]);
    }
}
