using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A node starts on a disk that was rolled back to a backup or snapshot.</summary>
public class RestoredDiskTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        ExchangeIntervalMs = 2_000,
        MembershipSyncTimeoutMs = 1_000,
        TombstoneGraceMs = 2_000,
        MessageLifetimeMs = 3_000,
    };

    [Fact]
    public void Node_restored_from_a_backup_gets_a_new_disk_generation_and_its_missed_writes()
    {
        using var scenario = Scenario.Start(Engine);
        var node = scenario.PreferenceList[0];
        var clock = Written(scenario.Put(node, "before", VersionVector.Empty)).CausalContext;
        var copy = BackUpDiskWhileStopped(scenario, node);
        var generation = copy.StorageGeneration;
        Written(scenario.Put(node, "after the copy", clock));

        Restore(scenario, node, copy);
        Assert.NotEqual(generation, node.Disk.DurableStore.StorageGeneration);
        Written(scenario.Put(node, "by the earlier clock", clock));
        scenario.RunUntil(() => scenario.IsConverged(Scenario.SomeKey), "the replicas converge");

        Assert.All(
            scenario.PreferenceList.Take(3),
            replica => Assert.Equal(["after the copy", "by the earlier clock"], Scenario.ValuesOf(Scenario.StoredAt(replica))));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Value_deleted_since_the_backup_does_not_return()
    {
        using var scenario = Scenario.Start(Engine);
        var node = scenario.PreferenceList[0];
        var clock = Written(scenario.Put(node, "deleted later", VersionVector.Empty, quorum: 3)).CausalContext;
        var copy = BackUpDiskWhileStopped(scenario, node);
        Assert.Equal(OperationStatus.Deleted, scenario.Delete(scenario.PreferenceList[1], clock).Status);
        scenario.RunUntil(() => scenario.Cluster.Nodes.All(other => Scenario.StoredAt(other).IsEmpty), "the tombstone is reaped");

        Restore(scenario, node, copy);
        scenario.Run(TimeSpan.FromMinutes(1));

        Assert.All(scenario.PreferenceList, other => Assert.Equal(OperationStatus.NotFound, scenario.Get(other).Status));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Cluster_restored_from_backups_of_different_times_serves_its_data()
    {
        using var scenario = Scenario.Start(Engine);
        Written(scenario.Put(scenario.PreferenceList[0], "kept", VersionVector.Empty, quorum: 3));
        var copies = scenario.Cluster.Nodes.Select(node => (Node: node, Copy: BackUpDiskWhileStopped(scenario, node))).ToList();

        copies.ForEach(pair => pair.Node.RestoreDisk(pair.Copy));
        copies.ForEach(pair => pair.Node.Start());
        scenario.RunUntil(() => AreServing(scenario.Cluster.Nodes), "all nodes serve");
        scenario.Run(TimeSpan.FromMinutes(1));

        Assert.All(scenario.PreferenceList, node => Assert.Equal(["kept"], Scenario.ValuesOf(scenario.Get(node).Versions)));
    }

    [Fact]
    public void Crashed_node_restarts_with_a_new_storage_generation_and_serves_without_peers()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var node = scenario.PreferenceList[0];
        var generation = node.Disk.DurableStore.StorageGeneration;
        scenario.Cluster.Nodes.ToList().ForEach(other => other.Crash());
        node.Start();
        scenario.RunUntil(() => AreServing([node]), "the node serves alone");

        Written(scenario.Put(node, "alone", VersionVector.Empty, quorum: 1));
        Assert.NotEqual(generation, node.Disk.DurableStore.StorageGeneration);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Node_restored_from_a_live_snapshot_never_serves_the_stale_value(bool haveAllCrashed)
    {
        using var scenario = Scenario.Start(Engine);
        var node = scenario.PreferenceList[0];
        var peer = scenario.PreferenceList[1];
        var clock = Written(scenario.Put(node, "before", VersionVector.Empty, quorum: 3)).CausalContext;
        var snapshot = node.Disk.TakeSnapshot();
        Written(scenario.Put(node, "after the snapshot", clock));
        scenario.Run(TimeSpan.FromSeconds(2));

        node.RestoreDisk(snapshot);
        if (haveAllCrashed)
        {
            scenario.Cluster.Nodes.ToList().ForEach(other => other.Crash());
        }

        scenario.Cluster.Nodes.ToList().ForEach(other => other.Start());
        var answers = new List<ReplicaRead>();
        for (var looks = 0; looks < 1_000; looks++)
        {
            scenario.Run(TimeSpan.FromMilliseconds(5));
            if (node.IsUp)
            {
                var read = new ReadReplica(Scenario.SomeKey) { SenderId = peer.NodeId, Ring = scenario.Cluster.View.RingStep };
                var answer = scenario.Invoke(
                    node,
                    asked =>
                        asked.Engine!.HandleAsync(read, Deadline.After(TimeSpan.FromSeconds(1), asked.Clock!), CancellationToken.None));
                answers.AddRange(answer is ReplicaRead held ? [held] : []);
            }
        }

        Assert.NotEmpty(answers);
        Assert.All(answers, held => Assert.Equal(["after the snapshot"], Scenario.ValuesOf(held.Versions)));
    }

    [Fact]
    public void Write_after_a_disk_rollback_does_not_overwrite_an_earlier_acknowledged_write()
    {
        using var scenario = Scenario.Start(Engine);
        var node = scenario.PreferenceList[0];
        var keys = ManyKeys.Of(60);
        var clocks = keys.Select(key =>
            Written(scenario.Execute(node, WriteKey.Put(key, null, "before"u8.ToArray(), VersionVector.Empty))).CausalContext)
            .ToList();
        var snapshot = node.Disk.TakeSnapshot();
        Write("acknowledged", keys);

        // Roll the disk back immediately, before any peer has received the node's newer disk watermark (the progress counter by which peers
        // detect a rollback).
        node.RestoreDisk(snapshot);
        node.Start();
        scenario.RunUntil(() => AreServing([node]), "it serves from its snapshot");
        Write("by another client", keys.Reverse());
        scenario.RunUntil(() => keys.All(scenario.IsConverged), "the replicas converge");

        Assert.All(keys, key => Assert.Equal(
            ["acknowledged", "by another client"],
            Scenario.ValuesOf(scenario.Execute(scenario.PreferenceList[1], new ReadKey(key, 3)).Versions)));

        void Write(string value, IEnumerable<Key> inOrder)
        {
            foreach (var key in inOrder)
            {
                Written(scenario.Execute(node, WriteKey.Put(key, null, Encoding.UTF8.GetBytes(value), clocks[keys.ToList().IndexOf(key)])));
            }
        }
    }

    [Fact]
    public void Disk_generation_number_changes_after_a_crash_but_not_after_a_graceful_stop()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var node = scenario.PreferenceList[0];
        Written(scenario.Put(node, "before", VersionVector.Empty));
        var generation = node.Disk.DurableStore.StorageGeneration;

        scenario.Invoke(node, async stopping =>
        {
            await stopping.Engine!.DisposeAsync();
            return true;
        });
        node.Crash();
        node.Start();
        scenario.RunUntil(() => AreServing([node]), "it is back");
        Assert.Equal(generation, node.Disk.DurableStore.StorageGeneration);

        node.Crash();
        node.Start();
        scenario.RunUntil(() => AreServing([node]), "it is back once more");
        Assert.NotEqual(generation, node.Disk.DurableStore.StorageGeneration);
    }

    [Fact]
    public void Declared_restore_of_a_single_node_renews_its_generation_and_keeps_its_data()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        var node = scenario.Cluster.Nodes[0];
        Written(scenario.Put(node, "kept", VersionVector.Empty));
        node.StopGracefully(() => { });
        scenario.RunUntil(() => node.Process is null, "the node has stopped");
        var generation = node.Disk.DurableStore.StorageGeneration;

        node.RestoreDisk(node.Disk.TakeSnapshot(), isDeclared: true);
        node.Start();
        scenario.RunUntil(() => AreServing([node]), "the node is back");

        Assert.NotEqual(generation, node.Disk.DurableStore.StorageGeneration);
        Assert.Equal(["kept"], Scenario.ValuesOf(scenario.Get(node).Versions));
    }

    [Fact]
    public void Node_serves_from_a_restored_disk_with_a_corrupt_hint()
    {
        using var scenario = Scenario.Start(Engine);
        var absent = scenario.PreferenceList[2];
        var fallback = scenario.PreferenceList[3];
        absent.Crash();
        scenario.Run(TimeSpan.FromSeconds(2));
        Written(scenario.Put(scenario.PreferenceList[0], "kept", VersionVector.Empty));
        scenario.RunUntil(() => Scenario.CountHintsAt(fallback) == 1, "the fallback has a hint");
        var copy = BackUpDiskWhileStopped(scenario, fallback);

        fallback.RestoreDisk(copy);
        fallback.Disk.Corrupt(absent.NodeId, Scenario.SomeKey);
        fallback.Start();

        scenario.RunUntil(() => AreServing([fallback]), "the node serves from its restored disk");
    }

    /// <summary>
    /// A node that crashes while it looks for its cluster must keep its storage generation (the identity of its data). Consul may already
    /// have recorded the node, under that generation, as the one that creates the cluster.
    /// </summary>
    [Fact]
    public void Crash_before_finding_a_cluster_does_not_change_the_storage_generation_ID()
    {
        var elsewhere = new FixedSeeds([new Seed("node-2", new Uri("http://node-2"))], isSelfFirst: false);
        using var scenario = Scenario.CreateWithoutBootstrap(Engine, elsewhere, elsewhere);
        var node = scenario.Cluster.Nodes[0];
        var generation = node.Disk.DurableStore.StorageGeneration;
        for (var lives = 0; lives < 3; lives++)
        {
            node.Start();
            scenario.Run(TimeSpan.FromSeconds(1));
            node.Crash();
        }

        Assert.Equal(generation, node.Disk.DurableStore.StorageGeneration);
    }

    /// <summary>Stops a node, copies its disk, and starts it again.</summary>
    private static MemoryRecordStore BackUpDiskWhileStopped(Scenario scenario, SimulatedNode node)
    {
        node.Crash();
        var copy = node.Disk.TakeSnapshot();
        node.Start();
        scenario.RunUntil(() => AreServing([node]), "the node is back");
        return copy;
    }

    private static void Restore(Scenario scenario, SimulatedNode node, MemoryRecordStore copy)
    {
        node.RestoreDisk(copy);
        node.Start();
        scenario.RunUntil(() => AreServing([node]), "the node serves from its restored disk");
    }

    private static bool AreServing(IEnumerable<SimulatedNode> nodes) =>
        nodes.All(node => node.IsUp && node.Engine!.NotServingReason is null);

    private static OperationResult Written(OperationResult result)
    {
        Assert.Equal(OperationStatus.Written, result.Status);
        return result;
    }
}
