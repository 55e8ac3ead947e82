using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

public class SloppyQuorumTests
{
    private static readonly StorageNodeOptions Sloppy = LinkedCluster.Strict with { SloppyQuorum = true };

    [Fact]
    public async Task Write_for_a_dead_replica_is_delivered_when_it_returns()
    {
        await using var cluster = await LinkedCluster.StartAsync(options: Sloppy);
        var absent = cluster.Walk[1];
        var fallback = cluster.Walk[3];
        cluster.Down.Add(absent);

        var written = await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);

        Assert.Equal(OperationStatus.Created, written.Status);
        Assert.Contains(fallback, written.Responders);
        Assert.Equal(1, (await cluster[fallback].Admin.CountHintsAsync())[absent]);
        Assert.True((await cluster.StoredAtAsync(fallback)).IsEmpty);

        cluster.Down.Clear();
        await Poll.UntilAsync(
            () => cluster[fallback].Admin.Statistics.HintsDelivered == 1,
            () => $"The hint was not delivered. Deliveries: {cluster[fallback].Admin.Statistics.HintsDelivered}");
        Assert.Empty(await cluster[fallback].Admin.CountHintsAsync());
        Assert.Equal(["1"], LinkedCluster.ValuesOf(await cluster.StoredAtAsync(absent)));
    }

    [Fact]
    public async Task Key_is_available_with_all_replicas_down()
    {
        await using var cluster = await LinkedCluster.StartAsync(nodes: 6, options: Sloppy);
        var nonReplica = cluster.Walk[5];
        cluster.Down.UnionWith(cluster.Walk.Take(3));

        Assert.Equal(OperationStatus.Written, (await cluster.PutAsync(nonReplica, "1", VersionVector.Empty)).Status);
        Assert.Equal(["1"], LinkedCluster.ValuesOf(await cluster.GetAsync(nonReplica)));
        Assert.Equal(OperationStatus.Deleted, (await cluster.DeleteAsync(nonReplica)).Status);

        // The read cannot report "not found", because the unreachable replicas may hold a value that the fallbacks never saw.
        Assert.Equal(OperationStatus.QuorumNotReached, (await cluster.GetAsync(nonReplica)).Status);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Key_with_all_replicas_down_is_not_reported_as_missing()
    {
        await using var cluster = await LinkedCluster.StartAsync(nodes: 6, options: Sloppy);
        await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);
        cluster.Down.UnionWith(cluster.Walk.Take(3));

        Assert.Equal(OperationStatus.QuorumNotReached, (await cluster.GetAsync(cluster.Walk[5])).Status);
    }

    [Fact]
    public async Task Key_is_readable_with_two_replicas_down()
    {
        await using var cluster = await LinkedCluster.StartAsync(options: Sloppy);
        await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);
        cluster.Down.UnionWith(cluster.Walk.Take(2));

        Assert.Equal(["1"], LinkedCluster.ValuesOf(await cluster.GetAsync(cluster.Walk[4])));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Forwarded_write_fails_as_soon_as_its_coordinator_is_suspected()
    {
        await using var cluster = await LinkedCluster.StartAsync(options: Sloppy with { HeartbeatTimeoutMs = 100 });
        cluster.Hanging.Add(cluster.Walk[0]);

        var write = cluster.PutAsync(cluster.Walk[4], "1", VersionVector.Empty, timeoutMs: 600_000);

        Assert.Equal(OperationStatus.QuorumNotReached, (await write.WithTimeoutAsync()).Status);
    }

    [Fact]
    public async Task Strict_quorum_uses_no_fallbacks()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        cluster.Down.UnionWith(cluster.Walk.Take(2));

        Assert.Equal(OperationStatus.QuorumNotReached, (await cluster.PutAsync(cluster.Walk[2], "1", VersionVector.Empty)).Status);
        Assert.DoesNotContain(cluster.Sent, sent => sent.Request is StoreHint);
    }

    [Fact]
    public async Task Number_of_hints_is_limited()
    {
        await using var cluster = await LinkedCluster.StartAsync(options: Sloppy with { MaxHints = 0 });
        cluster.Down.Add(cluster.Walk[1]);

        var failed = await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);

        Assert.Equal(OperationStatus.QuorumNotReached, failed.Status);
        Assert.Empty(await cluster[cluster.Walk[3]].Admin.CountHintsAsync());
    }
}
