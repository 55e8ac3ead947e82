using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Tests.Watches;
using Xunit;

namespace DaprDynamo.Tests.Simulation;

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
            var record = StoredPages.RecordOf(replica.Disk.DurableStore, key);
            scenario.Invoke(owner, _ => joiner.Disk.DurableStore.ChangeHintAsync(owner.NodeId, key, _ => record, default).AsTask());
        }

        scenario.Destroy(dead);
        joiner.Start();

        scenario.RunUntil(
            () => scenario.Cluster.View.Members.GetValueOrDefault(joiner.NodeId) is { State: MemberState.Ready }, "the node has joined");
        Assert.InRange(Scenario.CountHintsAt(joiner), 1, keys.Count - 1);
        scenario.RunUntil(() => scenario.Remove(owner, dead.NodeId) is RingChangeStarted, "the removal begins");
        scenario.RunUntil(() => Scenario.CountHintsAt(joiner) == 0, "all hints are delivered");
    }
}
