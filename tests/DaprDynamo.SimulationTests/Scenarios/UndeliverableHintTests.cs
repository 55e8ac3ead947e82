using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Watches;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A ring change must not wait for a hint that needs a dead member, which cannot be removed until the change ends.</summary>
public class UndeliverableHintTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    [Fact]
    public void Node_joins_with_hints_that_need_a_dead_replica_and_delivers_them_later()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4, quorum: new QuorumSettings(2, 1, 2));
        var (owner, dead) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[3]);
        var keys = ManyKeys.Of(200);
        scenario.WriteAll(owner, keys);

        // Give the new node hints for a live member. For most keys that member is no replica, as after an earlier ring change.
        var joiner = scenario.Cluster.Add(replaces: null);
        foreach (var key in keys)
        {
            var replica = scenario.NodeOf(scenario.Cluster.View.PreferenceListOf(key).ReplicaIds[0]);
            StoreHint(scenario, joiner, owner.NodeId, key, StoredPages.RecordOf(replica.Disk.DurableStore, key));
        }

        scenario.Destroy(dead);
        joiner.Start();

        scenario.RunUntil(
            () => scenario.Cluster.View.Members.GetValueOrDefault(joiner.NodeId) is { State: MemberState.Ready }, "the node has joined");
        Assert.InRange(Scenario.CountHintsAt(joiner), 1, keys.Count - 1);
        scenario.RunUntil(() => scenario.Remove(owner, dead.NodeId) is RingChangeStarted, "the removal begins");
        scenario.RunUntil(() => Scenario.CountHintsAt(joiner) == 0, "all hints are delivered");
    }

    [Fact]
    public void Node_leaves_with_a_hint_whose_replicas_are_all_down_and_the_write_survives()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5, quorum: new QuorumSettings(1, 1, 1));
        var (replica, leaver) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        scenario.Write(replica, Scenario.SomeKey, "kept");
        var record = StoredPages.RecordOf(replica.Disk.DurableStore, Scenario.SomeKey);

        // A leave does not start if it would move data to a member that is down, so the replica fails after the data has moved.
        scenario.Leave(leaver);
        scenario.RunUntil(
            () => leaver.Engine!.Membership.Current.Members[leaver.NodeId].RingChangePhase == ChangePhase.Switched, "the data has moved");
        replica.LoseDisk();
        leaver.Crash();
        StoreHint(scenario, leaver, replica.NodeId, Scenario.SomeKey, record);
        leaver.Start();

        scenario.RunUntil(() => leaver.Engine is { Admin.HasLeftCluster: true }, "the member has left");
        scenario.Destroy(leaver);
        replica.Start();
        scenario.RunUntil(() => Scenario.ValuesOf(Scenario.StoredAt(replica)) is ["kept"], "the replica has the write");
    }

    [Fact]
    public void Node_leaves_with_a_hint_whose_owner_is_the_only_remaining_fallback()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3, quorum: new QuorumSettings(1, 1, 1));
        var (replica, leaver, owner) = (scenario.PreferenceList[0], scenario.PreferenceList[1], scenario.PreferenceList[2]);
        scenario.Write(replica, Scenario.SomeKey, "kept");
        var record = StoredPages.RecordOf(replica.Disk.DurableStore, Scenario.SomeKey);

        scenario.Leave(leaver);
        scenario.RunUntil(
            () => leaver.Engine!.Membership.Current.Members[leaver.NodeId].RingChangePhase == ChangePhase.Switched, "the data has moved");
        replica.LoseDisk();
        leaver.Crash();
        StoreHint(scenario, leaver, owner.NodeId, Scenario.SomeKey, record);
        leaver.Start();

        // One of the two remaining members is no majority, so it cannot confirm the leave.
        scenario.RunUntil(() => owner.Engine!.Membership.Current.Members[leaver.NodeId].State == MemberState.Left, "the member has left");
        scenario.Destroy(leaver);
        replica.Start();
        scenario.RunUntil(() => Scenario.ValuesOf(Scenario.StoredAt(replica)) is ["kept"], "the replica has the write");
    }

    private static void StoreHint(Scenario scenario, SimulatedNode stopped, string ownerId, Key key, StoredRecord? record) =>
        scenario.Invoke(
            scenario.Cluster.Nodes.First(static node => node.IsUp),
            _ => stopped.Disk.DurableStore.ChangeHintAsync(ownerId, key, _ => record, CancellationToken.None).AsTask());
}
