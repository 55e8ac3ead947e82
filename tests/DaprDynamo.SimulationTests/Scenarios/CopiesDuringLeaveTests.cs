using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A write keeps its acknowledged copies, hints included, while a member leaves.</summary>
public class CopiesDuringLeaveTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 2_000,

        // Anti-entropy would add the very copies that these tests withhold.
        ExchangeIntervalMs = 3_600_000,
    };

    [Fact]
    public void Hint_reaches_a_new_owner_that_has_already_copied_the_partition()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4, quorum: new(1, 1, 1));
        var (key, nodes) = FindKey(scenario, (key, nodes) => !scenario.PlanLeave(nodes[0]).IsReplica(nodes[1].NodeId, key));
        var (owner, fallback) = (nodes[0], nodes[1]);
        var partition = scenario.Cluster.Settings.Space.PartitionOf(key);
        var newOwner = scenario.NodeOf(scenario.PlanLeave(owner).Ring.NewRing.PreferenceListOf(partition).ReplicaIds[0]);
        var allowDelivery = WriteHint(scenario, key, coordinator: fallback, owner, fallback, quorum: 1);
        owner.Start();
        scenario.RunUntil(() => owner.IsUp, "the owner is back");

        // Hold back the other partitions, so that the old owner still serves the key when the hint is delivered.
        scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords pull && pull.Partition != partition);
        scenario.Leave(owner);
        scenario.RunUntil(() => newOwner.Engine!.Admin.HasCompleteCopy(partition), "the new owner has copied the partition");
        allowDelivery();
        scenario.RunUntil(() => Scenario.CountHintsAt(fallback) == 0, "the hint is delivered");

        Assert.Equal(ChangePhase.Copying, scenario.Cluster.View.Members[owner.NodeId].RingChangePhase);
        Assert.True(HasRecord(newOwner, key));
    }

    /// <summary>A single recipient is not enough, because it may be the replica that holds the write's other copy.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Leaving_fallback_gives_its_hint_to_every_live_replica(int coordinatorIndex)
    {
        using var scenario = Scenario.Start(Engine, nodes: 8);
        var (key, nodes) = FindKey(
            scenario, (_, nodes) => !scenario.PlanLeave(nodes[3]).Ring.ReplicaMoves.NewOwners.Contains(nodes[0].NodeId));
        var (coordinator, fallback) = (nodes[coordinatorIndex], nodes[3]);
        scenario.Cluster.Network.Conditions.Block(
            (from, to, request) => from == coordinator.NodeId && to != fallback.NodeId && request is MergeReplica or StoreHint);
        var allowDelivery = WriteHint(scenario, key, coordinator, owner: nodes[0], fallback, quorum: 2);
        Assert.Single(nodes, node => HasRecord(node, key));

        allowDelivery();
        scenario.Leave(fallback);
        scenario.RunUntil(() => Scenario.CountHintsAt(fallback) == 0, "the hint is handed over");

        Assert.Equal(2, nodes.Count(node => HasRecord(node, key)));
    }

    /// <summary>The fallback's disk would otherwise hold two of the write's copies: the hint and the leaving member's record.</summary>
    [Fact]
    public void Fallback_takes_over_a_partition_only_after_delivering_its_hints_for_it()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var nodes = scenario.PreferenceList;
        var (leaver, owner, fallback) = (nodes[0], nodes[1], nodes[3]);
        var allowDelivery = WriteHint(scenario, Scenario.SomeKey, coordinator: leaver, owner, fallback, quorum: 3);
        owner.Start();

        scenario.Leave(leaver);
        scenario.RunUntil(() => HasRecord(fallback, Scenario.SomeKey), "the fallback has copied the partition");
        scenario.Run(TimeSpan.FromSeconds(5));
        Assert.Equal(ChangePhase.Copying, scenario.Cluster.View.Members[leaver.NodeId].RingChangePhase);

        allowDelivery();
        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the member has left");
        Assert.True(HasRecord(owner, Scenario.SomeKey));
    }

    [Fact]
    public void Fallback_that_replaces_a_leaver_hands_over_its_hints_for_a_dead_owner()
    {
        using var scenario = Scenario.Start(Engine, nodes: 8);
        var (key, nodes) = FindKey(scenario, (key, nodes) => scenario.PlanLeave(nodes[0]) is var plan
            && plan.IsReplica(nodes[3].NodeId, key) && !plan.Ring.ReplicaMoves.NewOwners.Contains(nodes[1].NodeId));
        var (leaver, fallback) = (nodes[0], nodes[3]);
        scenario.Cluster.Network.Conditions.Block(
            (from, to, request) => from == leaver.NodeId && to != fallback.NodeId && request is MergeReplica or StoreHint);
        var allowDelivery = WriteHint(scenario, key, coordinator: leaver, owner: nodes[1], fallback, quorum: 2);
        allowDelivery();

        scenario.Leave(leaver);
        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the member has left");

        Assert.Equal(2, nodes.Skip(1).Count(node => HasRecord(node, key)));
    }

    [Fact]
    public void Copy_monitor_accepts_that_a_surplus_copy_disappears_with_a_leaving_member()
    {
        using var scenario = Scenario.Start(Engine with { SloppyQuorum = false }, nodes: 4);
        var (coordinator, leaver) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        var monitor = scenario.MonitorCopies();
        scenario.Leave(leaver);
        var release = scenario.HoldRingChangeAtSwitch(leaver);
        scenario.Cluster.Network.Conditions.Block((_, to, request) => to != leaver.NodeId && request is MergeReplica);
        Assert.Equal(OperationStatus.Written, scenario.Put(coordinator, "kept", VersionVector.Empty, quorum: 1).Status);
        scenario.Run(TimeSpan.FromMilliseconds(300));
        Assert.True(HasRecord(leaver, Scenario.SomeKey));

        release();
        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the member has left");
        scenario.Destroy(leaver);
        scenario.Run(TimeSpan.FromMilliseconds(300));

        Assert.Single(scenario.Cluster.Nodes, node => HasRecord(node, Scenario.SomeKey));
        Assert.Equal(1, monitor.WritesChecked);
        Assert.Empty(monitor.Violations);
    }

    /// <summary>Finds a key whose preference list, fallbacks included, meets a condition.</summary>
    private static (Key Key, List<SimulatedNode> Nodes) FindKey(Scenario scenario, Func<Key, List<SimulatedNode>, bool> matches) =>
        ManyKeys.Of(100)
            .Select(key => (Key: key, Nodes: scenario.Cluster.View.PreferenceListOf(key).AllMemberIds.Select(scenario.NodeOf).ToList()))
            .First(candidate => matches(candidate.Key, candidate.Nodes));

    /// <summary>Crashes a replica and writes a key, so that a fallback stores a hint.</summary>
    /// <returns>An action that allows the fallback to deliver the hint.</returns>
    private static Action WriteHint(
        Scenario scenario, Key key, SimulatedNode coordinator, SimulatedNode owner, SimulatedNode fallback, int quorum)
    {
        owner.Crash();
        scenario.RunUntil(() => coordinator.Engine!.Admin.IsSuspect(owner.NodeId), "the replica is suspected");
        var put = scenario.Execute(coordinator, WriteKey.Put(key, quorum, "kept"u8.ToArray(), VersionVector.Empty));
        Assert.Equal(OperationStatus.Written, put.Status);
        Assert.Single(StoredPages.HintsFor(fallback.Disk.DurableStore, owner.NodeId));
        return scenario.Cluster.Network.Conditions.Block((from, _, request) => from == fallback.NodeId && request is MergeReplica);
    }

    private static bool HasRecord(SimulatedNode node, Key key) => StoredPages.RecordOf(node.Disk.DurableStore, key) is not null;
}
