using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

public class QuorumTests
{
    [Fact]
    public async Task Write_reaches_all_replicas()
    {
        await using var cluster = await LinkedCluster.StartAsync();

        var written = await cluster.CreateAsync(cluster.Walk[0], "1");
        await cluster[cluster.Walk[0]].WhenIdleAsync();

        Assert.Equal(OperationStatus.Created, written.Status);
        foreach (var nodeId in cluster.Walk)
        {
            Assert.Equal(["1"], LinkedCluster.ValuesOf(await cluster.GetAsync(nodeId)));
        }

        foreach (var replica in cluster.Walk.Take(3))
        {
            Assert.Equal(["1"], LinkedCluster.ValuesOf(await cluster.StoredAtAsync(replica)));
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Reads_and_writes_work_with_one_of_three_replicas_down()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        cluster.Down.Add(cluster.Walk[0]);

        foreach (var nodeId in cluster.Walk.Skip(1))
        {
            var current = await cluster.GetAsync(nodeId);
            Assert.Equal(OperationStatus.Written, (await cluster.PutAsync(nodeId, nodeId, current.Versions.Context)).Status);
            Assert.Equal([nodeId], LinkedCluster.ValuesOf(await cluster.GetAsync(nodeId)));
        }
    }

    [Fact]
    public async Task Only_requests_with_a_quorum_of_one_succeed_with_two_of_three_replicas_down()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var nonReplica = cluster.Walk[4];
        cluster.Down.UnionWith(cluster.Walk.Take(2));

        Assert.Equal(OperationStatus.Created, (await cluster.CreateAsync(nonReplica, "1", quorum: 1)).Status);
        Assert.Equal(["1"], LinkedCluster.ValuesOf(await cluster.GetAsync(nonReplica, quorum: 1)));

        // Send the read to the live replica, which reads its own copy first. On another node, the two failures could end the read before
        // that copy arrives, and the result would count zero responses instead of one.
        var read = await cluster.GetAsync(cluster.Walk[2], quorum: 2);
        var write = await cluster.PutAsync(nonReplica, "2", VersionVector.Empty, quorum: 2);
        foreach (var failed in (OperationResult[])[read, write])
        {
            Assert.Equal(
                (OperationStatus.QuorumNotReached, 1, 2, 3),
                (failed.Status, failed.Responders.Length, failed.RequiredResponses, failed.ReplicaCount));
        }
    }

    [Fact]
    public async Task Quorum_above_N_counts_as_N()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 99);

        Assert.Equal(3, (await cluster.GetAsync(cluster.Walk[4], quorum: int.MaxValue)).Responders.Length);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Read_contacts_only_as_many_replicas_as_needed()
    {
        await using var cluster = await LinkedCluster.StartAsync();

        await cluster.GetAsync(cluster.Walk[4], quorum: 2);

        Assert.Equal(2, cluster.Sent.Count(sent => sent.Request is ReadReplica));
    }

    [Fact]
    public async Task Read_of_a_hanging_replica_is_hedged()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);
        cluster.Hanging.Add(cluster.Walk[0]);

        Assert.Equal(["1"], LinkedCluster.ValuesOf(await cluster.GetAsync(cluster.Walk[4])));
        Assert.Equal(1, cluster[cluster.Walk[4]].Admin.Statistics.HedgedRequests);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Write_and_read_fail_at_their_deadline_when_two_replicas_hang()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        cluster.Hanging.UnionWith(cluster.Walk.Skip(1).Take(2));

        var write = await cluster.PutAsync(cluster.Walk[0], "1", VersionVector.Empty, timeoutMs: 100);
        var read = await cluster.GetAsync(cluster.Walk[0], timeoutMs: 100);

        Assert.Equal((OperationStatus.QuorumNotReached, 1), (write.Status, write.Responders.Length));
        Assert.Equal((OperationStatus.QuorumNotReached, 1), (read.Status, read.Responders.Length));
    }

    [Fact]
    public async Task Read_repairs_a_replica_that_missed_a_write()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var reader = cluster.Walk[4];
        var missed = cluster.Walk[2];
        cluster.Down.Add(missed);
        await cluster.CreateAsync(cluster.Walk[0], "1");
        await cluster[cluster.Walk[0]].WhenIdleAsync();
        cluster.Down.Clear();

        await cluster.GetAsync(reader, quorum: 3);
        await cluster[reader].WhenIdleAsync();

        Assert.Equal(["1"], LinkedCluster.ValuesOf(await cluster.StoredAtAsync(missed)));
        Assert.Equal(1, cluster[reader].Admin.Statistics.ReadRepairs);
        await cluster.GetAsync(reader, quorum: 3);
        await cluster[reader].WhenIdleAsync();
        Assert.Equal(1, cluster[reader].Admin.Statistics.ReadRepairs);
    }

    [Fact]
    public async Task Deleted_key_stays_deleted_when_a_stale_replica_returns()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);
        cluster.Down.Add(cluster.Walk[2]);
        Assert.Equal(OperationStatus.Deleted, (await cluster.DeleteAsync(cluster.Walk[0])).Status);
        await cluster[cluster.Walk[0]].WhenIdleAsync();
        cluster.Down.Clear();

        foreach (var nodeId in cluster.Walk)
        {
            Assert.Equal(OperationStatus.NotFound, (await cluster.GetAsync(nodeId, quorum: 3)).Status);
            await cluster[nodeId].WhenIdleAsync();
        }

        Assert.True((await cluster.StoredAtAsync(cluster.Walk[2])).IsTombstone);
    }
}
