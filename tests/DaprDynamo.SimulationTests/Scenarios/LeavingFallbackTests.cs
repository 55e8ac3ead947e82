using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A member leaves while it holds hints as the fallback for a replica that is down.</summary>
public class LeavingFallbackTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    [Fact]
    public void Write_keeps_three_copies_when_the_fallback_node_holding_its_hint_leaves()
    {
        using var scenario = Scenario.Start(Engine, nodes: 8, quorum: new(3, 2, 3));
        var key = Enumerable.Range(1, 1_000).Select(number => Key.FromText($"key {number}"))
            .First(key => CanFallbackLeaveWhileReplicaIsDown(scenario.Cluster.View, key));
        var walk = scenario.Cluster.View.PreferenceListOf(key).AllMemberIds.Select(scenario.NodeOf).ToList();
        var away = walk[0];
        var fallback = walk[3];
        away.Crash();
        scenario.Run(TimeSpan.FromSeconds(5));
        Assert.Equal(
            OperationStatus.Written, scenario.Execute(walk[1], WriteKey.Put(key, null, "kept"u8.ToArray(), VersionVector.Empty)).Status);
        Assert.Equal(1, Scenario.CountHintsAt(fallback));

        scenario.Leave(fallback);
        scenario.RunUntil(() => fallback.Engine!.Admin.HasLeftCluster, "it has left");
        scenario.Destroy(fallback);

        Assert.Equal(
            3,
            scenario.Cluster.Nodes.Count(
                node => StoredPages.RecordOf(node.Disk.DurableStore, key) is not null || Scenario.CountHintsAt(node) > 0));
    }

    /// <summary>
    /// Returns whether a key's first fallback node can leave the ring while the key's first replica is down. It can only if its departure
    /// assigns no new ring partition to the replica that is down.
    /// </summary>
    private static bool CanFallbackLeaveWhileReplicaIsDown(ClusterView view, Key key)
    {
        var walk = view.PreferenceListOf(key).AllMemberIds.ToList();
        var leave = RingPlans.Leave(view.Settings.Space, view.Settings.Quorum.Replicas, [.. view.Members.Values], view.Members[walk[3]]);
        return !view.With([leave]).Ring.ReplicaMoves.NewOwners.Contains(walk[0]);
    }
}
