using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// Tests that a write survives when one replica misses it and the membership changes before anti-entropy has repaired that replica.
/// </summary>
public class LastCopyTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 20_000,
        ExchangeIntervalMs = 3_600_000,
        SloppyQuorum = false,
    };

    [Fact]
    public void Last_remaining_member_receives_all_data_of_the_members_that_leave()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var first = scenario.PreferenceList[0];
        var second = scenario.PreferenceList[1];
        var last = scenario.PreferenceList[2];
        WriteWhileReplicaIsIsolated(scenario, last, at: first);

        Leave(scenario, first);
        Leave(scenario, second);

        Assert.Equal(["kept"], Scenario.ValuesOf(scenario.Get(last).Versions));
    }

    [Fact]
    public void Removal_loses_no_write_if_the_removed_member_returns_with_an_empty_disk()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var removed = scenario.PreferenceList[0];
        var keeper = scenario.PreferenceList[1];
        var behind = scenario.PreferenceList[2];
        WriteWhileReplicaIsIsolated(scenario, behind, at: removed);
        removed.LoseDisk();

        // Crash the new owners, so that the removed member returns while its removal is still in progress.
        var newOwners = scenario.PreferenceList.Skip(3).ToList();
        scenario.RunUntil(() => scenario.Remove(keeper, removed.NodeId) is RingChangeStarted, "the removal begins");
        newOwners.ForEach(gainer => gainer.Crash());
        removed.Start();
        scenario.RunUntil(
            () =>
                removed.IsUp
                    && removed.Engine!.Membership.Current.Members.GetValueOrDefault(removed.NodeId) is
                    {
                        State: MemberState.Leaving,
                        IsRemoved: true,
                    },
            "it finds itself removed");
        newOwners.ForEach(gainer => gainer.Start());
        scenario.RunUntil(
            () => scenario.Cluster.View is { Ring.IsChanging: false } view && view.Members[removed.NodeId].State != MemberState.Leaving,
            "the removal is done");

        foreach (var node in (SimulatedNode[])[keeper, behind, .. newOwners])
        {
            Assert.Equal(["kept"], Scenario.ValuesOf(scenario.Get(node).Versions));
        }

        var newKeeper = scenario.NodeOf(
            scenario.Cluster.View.PreferenceListOf(Scenario.SomeKey).ReplicaIds.Single(
                nodeId => nodeId != keeper.NodeId && nodeId != behind.NodeId));
        Assert.Equal(["kept"], Scenario.ValuesOf(Scenario.StoredAt(newKeeper)));
    }

    internal static void WriteWhileReplicaIsIsolated(Scenario scenario, SimulatedNode replica, SimulatedNode at)
    {
        // Partition the replica instead of stopping it, because a restarted node runs anti-entropy immediately.
        HashSet<string> one = [replica.NodeId];
        var others = scenario.Cluster.Nodes.Select(node => node.NodeId).Except(one).ToHashSet();
        var conditions = scenario.Cluster.Network.Conditions;
        List<Action> heal = [conditions.Cut(one, others), conditions.Cut(others, one)];
        Assert.Equal(OperationStatus.Written, scenario.Put(at, "kept", VersionVector.Empty).Status);
        scenario.Run(TimeSpan.FromSeconds(10));
        heal.ForEach(end => end());
        scenario.RunUntil(
            () => scenario.Cluster.Nodes.All(node => others.Append(replica.NodeId).All(nodeId => !node.Engine!.Admin.IsSuspect(nodeId))),
            "the replica is back");
        Assert.Empty(Scenario.ValuesOf(Scenario.StoredAt(replica)));
    }

    private static void Leave(Scenario scenario, SimulatedNode node)
    {
        scenario.Leave(node);
        scenario.RunUntil(() => node.Engine!.Admin.HasLeftCluster, $"{node.NodeId} has left");
        scenario.Destroy(node);
    }
}
