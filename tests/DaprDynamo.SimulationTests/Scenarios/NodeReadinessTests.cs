using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Watches;
using DaprDynamo.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// Tests that a node becomes ready once it has joined and has copied its partitions' data from the peers that are running.
/// </summary>
public class NodeReadinessTests
{
    private static readonly StorageNodeOptions Engine = new() { ExchangeIntervalMs = 3_600_000 };
    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(60);

    [Fact]
    public void Replacing_disks_one_by_one_as_soon_as_all_nodes_are_ready_loses_no_data()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        ManyKeys.WriteAll(scenario, Keys, quorum: 3);

        foreach (var node in scenario.Cluster.Nodes)
        {
            node.LoseDisk();
            node.Start();
            scenario.RunUntil(() => scenario.Cluster.Nodes.All(IsReady), "all nodes are ready");
            Assert.Empty(MissingAt(scenario, node));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Cluster_restored_from_rolling_copies_serves_strong_reads_as_soon_as_it_is_ready(bool isDeclared)
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var nodes = scenario.Cluster.Nodes;
        ManyKeys.WriteAll(scenario, Keys, quorum: 3);
        var copies = nodes.Select(CopyAndRestart).ToList();
        foreach (var (node, copy) in nodes.Zip(copies))
        {
            node.Crash();
            node.RestoreDisk(copy, isDeclared);

            // The nodes then need longer to copy from each other than to compare their records.
            node.Disk.ExtraLatency = TimeSpan.FromMilliseconds(100);
        }

        nodes.ToList().ForEach(node => node.Start());
        scenario.RunUntil(() => nodes.All(IsReady), "all nodes are ready");

        AssertStrongReadsSucceed(scenario);

        MemoryRecordStore CopyAndRestart(SimulatedNode node)
        {
            node.Crash();
            var copy = node.Disk.TakeSnapshot();
            node.Start();
            scenario.RunUntil(() => IsReady(node), "the node is ready");
            ManyKeys.WriteAll(scenario, [Key.FromText($"after {node.NodeId}")], quorum: 3);
            scenario.Run(TimeSpan.FromSeconds(2));
            return copy;
        }
    }

    [Fact]
    public void Returning_node_is_ready_only_after_its_peers_have_completed_their_copies()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var nodes = scenario.Cluster.Nodes;
        ManyKeys.WriteAll(scenario, Keys, quorum: 3);
        var (late, wiped) = (nodes[1], nodes.Skip(2).Take(2).ToList());
        late.Crash();
        wiped.ForEach(node => node.LoseDisk());
        wiped.ForEach(node => node.Start());
        scenario.RunUntil(() => wiped.TrueForAll(IsReady), "the empty nodes have copied from the live ones");
        wiped.ForEach(node => node.Disk.ExtraLatency = TimeSpan.FromMilliseconds(100));

        late.Start();
        scenario.RunUntil(() => nodes.All(IsReady), "all nodes are ready");

        AssertStrongReadsSucceed(scenario);
    }

    [Fact]
    public void Restarted_majority_does_not_wait_for_the_refill_of_the_third_node()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (late, restarted, wiped) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1], scenario.Cluster.Nodes[2]);
        ManyKeys.WriteAll(scenario, Keys, quorum: 3);
        scenario.Cluster.Network.Conditions.Block((from, _, request) => from == wiped.NodeId && request is PullRecords { Partition: 15 });
        late.Crash();
        wiped.LoseDisk();
        wiped.Start();
        scenario.RunUntil(() => wiped.Engine?.Admin.GetStatus(wiped.NodeId)?.IncompletePartitionCount > 0, "some copies are incomplete");

        late.Start();
        restarted.Crash();
        restarted.Start();
        scenario.Run(TimeSpan.FromSeconds(30));

        Assert.Equal((true, true, false), (IsReady(late), IsReady(restarted), IsReady(wiped)));
        Assert.True(late.Engine!.Admin.HasCompleteCopy(0) && restarted.Engine!.Admin.HasCompleteCopy(0));
    }

    [Fact]
    public void Returning_node_becomes_ready_even_if_a_peer_cannot_complete_its_copies()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (late, wiped) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[2]);
        ManyKeys.WriteAll(scenario, Keys, quorum: 3);
        late.Crash();
        wiped.LoseDisk();
        wiped.Start();
        scenario.RunUntil(() => IsReady(wiped), "the empty node has copied from the live one");
        scenario.Cluster.Network.Conditions.Block((from, _, request) => from == wiped.NodeId && request is PullRecords);

        late.Start();
        scenario.RunUntil(() => IsReady(late), "the returning node is ready");

        Assert.False(wiped.Engine!.Admin.HasCompleteCopy(0));
    }

    [Fact]
    public void New_nodes_are_ready_only_after_they_have_joined()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        ManyKeys.WriteAll(scenario, Keys);
        var joiners = Enumerable.Range(0, 4).Select(_ => scenario.Join()).ToList();

        while (joiners.Count > 0)
        {
            scenario.RunUntil(() => joiners.Exists(IsReady), "another node is ready");
            var ready = joiners.Find(IsReady)!;
            var own = ready.Engine!.Membership.Current.Members[ready.NodeId];
            Assert.Equal((MemberState.Ready, ChangePhase.None), (own.State, own.RingChangePhase));
            joiners.Remove(ready);
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Restarted_node_becomes_ready_only_after_receiving_the_writes_that_it_missed(int nodes)
    {
        using var scenario = Scenario.Start(Engine, nodes);
        var restarted = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        restarted.Crash();
        scenario.Run(TimeSpan.FromSeconds(3));
        Write(scenario, at: other);

        restarted.Start();
        scenario.RunUntil(() => IsReady(restarted), "the node is ready");

        Assert.Empty(MissingAt(scenario, restarted));
        Assert.All(scenario.Cluster.Nodes, node => Assert.Equal(0, Scenario.CountHintsAt(node)));
    }

    [Fact]
    public void Other_nodes_stay_ready_when_a_peer_crashes()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        scenario.PreferenceList[2].Crash();

        for (var second = 0; second < 30; second++)
        {
            scenario.Run(TimeSpan.FromSeconds(1));
            Assert.All(scenario.PreferenceList.Take(2), node => Assert.Null(node.Engine!.NotReadyReason));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Node_becomes_ready_after_catching_up_from_its_only_live_peer(bool losesDisk)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var restarted = scenario.PreferenceList[0];
        var live = scenario.PreferenceList[1];
        var dead = scenario.PreferenceList[2];
        if (losesDisk)
        {
            restarted.LoseDisk();
        }
        else
        {
            restarted.Crash();
        }

        Write(scenario, at: live);
        dead.Crash();

        restarted.Start();
        scenario.RunUntil(() => IsReady(restarted), "the node is ready");

        Assert.Empty(MissingAt(scenario, restarted));
    }

    [Fact]
    public void Wiped_nodes_become_ready_without_waiting_for_a_dead_replica_and_catch_up_later()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        ManyKeys.WriteAll(scenario, Keys, quorum: 3);
        var empty = scenario.PreferenceList.Take(2).ToList();
        var dead = scenario.PreferenceList[2];
        dead.Crash();
        empty.ForEach(node => node.LoseDisk());
        empty.ForEach(node => node.Start());
        scenario.RunUntil(() => empty.TrueForAll(IsReady), "the empty nodes have copied what the live node holds");

        dead.Start();
        scenario.RunUntil(() => !empty.TrueForAll(IsReady), "they notice the returned node");
        scenario.RunUntil(() => scenario.Cluster.Nodes.All(IsReady), "all nodes are ready");

        Assert.All(empty, node => Assert.Empty(MissingAt(scenario, node)));
    }

    [Fact]
    public void Nodes_become_ready_after_a_full_restart_even_if_hash_trees_build_slowly()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        foreach (var node in scenario.Cluster.Nodes)
        {
            node.Crash();
            node.Disk.IsBuildingIndex = true;
            node.Start();
        }

        scenario.RunUntil(() => scenario.Cluster.Nodes.Count(IsReady) >= 2, "most nodes are ready");

        Assert.Contains(scenario.Cluster.Nodes, node => node.Engine!.Admin.HashTreeRoots.Contains(null));
        scenario.RunUntil(() => scenario.Cluster.Nodes.All(IsReady), "all nodes are ready");
    }

    [Fact]
    public void Only_the_restarted_node_compares_keys_while_it_catches_up()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var restarted = scenario.Cluster.Nodes[0];
        restarted.Crash();
        ManyKeys.Of(100).ToList().ForEach(key => scenario.Write(scenario.Cluster.Nodes[1], key));
        scenario.Run(TimeSpan.FromMinutes(5));
        var senderIds = new HashSet<string>();
        scenario.Cluster.Network.OnRequestSending = (from, _, request) => senderIds.UnionWith(request is CompareKeys ? [from] : []);

        restarted.Start();
        scenario.RunUntil(() => IsReady(restarted), "the node is ready");

        Assert.Equal([restarted.NodeId], senderIds);
    }

    [Fact]
    public void Restarted_node_becomes_ready_even_if_a_peer_cannot_build_its_index()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var restarted = scenario.PreferenceList[0];
        scenario.PreferenceList[1].Disk.IsBuildingIndex = true;
        restarted.Crash();
        Write(scenario, at: scenario.PreferenceList[2]);

        restarted.Start();
        scenario.RunUntil(() => IsReady(restarted), "the node is ready");

        Assert.Empty(MissingAt(scenario, restarted));
    }

    [Fact]
    public void Restarted_node_becomes_ready_even_if_a_peer_has_a_full_disk()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var restarted = scenario.PreferenceList[0];
        var full = scenario.PreferenceList[1];
        full.Disk.IsFull = true;
        Write(scenario, at: restarted);

        restarted.Crash();
        restarted.Start();
        scenario.RunUntil(() => IsReady(restarted), "the node is ready");

        Assert.Null(full.Engine!.NotReadyReason);
    }

    [Fact]
    public void Node_that_restarts_while_recopying_a_lost_disk_gets_the_writes_that_it_missed()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var refilling = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];

        // Write data to every partition first, because a node persists its copy progress only for partitions that have data.
        ManyKeys.WriteAll(scenario, [.. Keys.Select(key => Key.FromText($"earlier {key}"))], quorum: 3);
        refilling.LoseDisk();
        refilling.Disk.ExtraLatency = TimeSpan.FromMilliseconds(100);
        refilling.Start();
        scenario.RunUntil(
            () => refilling.Engine?.Admin.GetTransferProgress(refilling.NodeId).PartitionsDone >= 8, "half of the partitions are copied");
        refilling.Crash();
        Write(scenario, at: other);

        refilling.Start();
        scenario.RunUntil(() => IsReady(refilling), "the node is ready");

        Assert.Empty(MissingAt(scenario, refilling));
    }

    [Fact]
    public void Node_keeps_catching_up_on_missed_writes_when_one_peer_restarts()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var behind = scenario.PreferenceList[0];
        var peer = scenario.PreferenceList[1];
        behind.Crash();
        Write(scenario, at: peer);
        behind.Disk.ExtraLatency = TimeSpan.FromMilliseconds(500);
        behind.Start();
        scenario.Run(TimeSpan.FromSeconds(20));
        Assert.False(IsReady(behind));

        peer.Crash();
        peer.Start();
        scenario.RunUntil(() => IsReady(behind), "the node is ready");

        Assert.Empty(MissingAt(scenario, behind));
    }

    [Fact]
    public void Node_whose_disk_recovers_becomes_ready_only_after_receiving_missed_writes()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var stalled = scenario.PreferenceList[0];
        stalled.Disk.IsStalled = true;
        scenario.RunUntil(() => !IsReady(stalled), "the stall is detected");
        Write(scenario, at: scenario.PreferenceList[1]);

        stalled.Disk.IsStalled = false;
        scenario.RunUntil(() => IsReady(stalled), "the node is ready");

        Assert.Empty(MissingAt(scenario, stalled));
    }

    [Fact]
    public void Peer_with_a_faulty_disk_does_not_block_the_recopying_of_a_lost_disk()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var emptied = scenario.PreferenceList[0];
        var faulty = scenario.PreferenceList[1];
        ManyKeys.WriteAll(scenario, Keys, quorum: 3);
        faulty.Disk.AreWritesFailing = true;
        faulty.Disk.AreScansFailing = true;

        emptied.LoseDisk();
        emptied.Start();
        scenario.RunUntil(() => IsReady(emptied), "the node is ready");

        Assert.Empty(MissingAt(scenario, emptied));
        Assert.False(emptied.Engine!.Admin.HasCompleteCopy(0));
    }

    [Fact]
    public void Node_that_cannot_catch_up_reports_its_full_disk_as_the_reason()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var full = scenario.PreferenceList[0];
        full.Crash();
        Write(scenario, at: scenario.PreferenceList[1]);
        full.Disk.IsFull = true;

        full.Start();
        scenario.Run(TimeSpan.FromSeconds(30));

        Assert.Contains("its disk is full", full.Engine!.NotReadyReason, StringComparison.Ordinal);
    }

    private static void AssertStrongReadsSucceed(Scenario scenario)
    {
        var reads = Keys.Select(key => (scenario.Cluster.Nodes[0], (KeyOperation)new ReadKey(key, null) { IsLinearizable = true }));
        Assert.All(scenario.ExecuteAll(reads), read => Assert.Equal(OperationStatus.Found, read.Status));
    }

    private static bool IsReady(SimulatedNode node) => node.Engine is { NotReadyReason: null };

    private static void Write(Scenario scenario, SimulatedNode at) => Assert.All(Keys, key =>
        Assert.Equal(OperationStatus.Written, scenario.Execute(at, WriteKey.Put(key, null, "1"u8.ToArray(), VersionVector.Empty)).Status));

    private static IEnumerable<Key> MissingAt(Scenario scenario, SimulatedNode node) =>
        Keys.Where(key => scenario.Cluster.View.IsReplica(node.NodeId, key) && StoredPages.RecordOf(node.Disk.DurableStore, key) is null);
}
