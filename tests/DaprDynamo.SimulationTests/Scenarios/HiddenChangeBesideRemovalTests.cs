using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A join or leave reaches only one witness, and its leader dies. The witness returns during a dead member's removal.</summary>
public sealed class HiddenChangeBesideRemovalTests
{
    private static readonly StorageNodeOptions Engine =
        new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000, ExchangeIntervalMs = 3_600_000 };

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Reads_switch_only_to_owners_that_have_copied(bool isJoin, bool leaderReturns)
    {
        using var scenario = Scenario.Start(Engine, 9);
        var network = scenario.Cluster.Network.Conditions;
        var (key, dead, heir, leaver) = FindKey(scenario, isJoin);
        var replicas = scenario.Cluster.View.ProposerOrderOf(key).Select(scenario.NodeOf).Where(node => node != dead).ToList();
        var (holder, lagging) = (replicas[0], replicas[1]);
        var witness = scenario.Cluster.Nodes.Except([dead, heir, holder, lagging, leaver!])
            .First(node => !SharePartition(scenario.Cluster.View, node, dead, leaver));

        // One replica misses the second write, which a majority acknowledges.
        var created = scenario.Execute(holder, WriteKey.Linearizable(key, quorum: null, "old"u8.ToArray(), Condition.None));
        var isOld = Condition.AnyValue with { IfMatchTags = [RecordTag.Of(created.Versions)!.Value] };
        scenario.Run(TimeSpan.FromSeconds(1));
        var reconnect = network.Block((_, to, request) => to == lagging.NodeId && request.RingRequirement != RingRequirement.None);
        var first = scenario.Execute(holder, WriteKey.Linearizable(key, quorum: null, "new"u8.ToArray(), isOld));
        Assert.Equal(OperationStatus.Written, first.Status);
        scenario.Run(TimeSpan.FromSeconds(5));
        reconnect();
        scenario.Run(TimeSpan.FromSeconds(5));

        // Only the witness learns of the change. Then its leader and another member die.
        var leader = leaver ?? scenario.Join();
        var hidden = new HashSet<string> { leader.NodeId, witness.NodeId };
        network.Block((from, to, _) => hidden.Contains(from) != hidden.Contains(to) && KnowsChange(leader), isUnreachable: true);
        if (leaver is not null)
        {
            scenario.Leave(leaver);
        }

        scenario.RunUntil(() => KnowsChange(witness), "the witness has the change");
        network.Heal();
        network.Isolate(new HashSet<string> { witness.NodeId });
        leader.Crash();
        scenario.Destroy(dead);
        scenario.Run(TimeSpan.FromSeconds(8));

        // The witness returns while the removal is copying.
        var resumeCopy = network.Block((_, _, request) => request.RingRequirement == RingRequirement.SameStep);
        Assert.IsType<RingChangeStarted>(scenario.Remove(holder, dead.NodeId));
        network.Isolate(null);
        scenario.RunUntil(() => ViewOf(holder).ChangingMembers.Length == 2, "the hidden change has surfaced");
        resumeCopy();
        scenario.Run(TimeSpan.FromSeconds(30));
        Assert.Equal(ChangePhase.Copying, holder.RecordOf(dead)!.RingChangePhase);

        if (leaderReturns)
        {
            leader.Start();
        }
        else
        {
            Assert.IsType<RingChangeStarted>(scenario.Remove(holder, leader.NodeId));
        }

        scenario.RunUntil(() => !ViewOf(holder).Ring.IsChanging, "both changes have ended");
        var owners = ViewOf(holder).PreferenceListOf(key).ReplicaIds.Select(scenario.NodeOf);
        Assert.InRange(owners.Count(owner => StoredAt(owner) is ["new"]), 2, 3);

        holder.Crash();
        scenario.Run(TimeSpan.FromSeconds(3));
        var second = scenario.Execute(lagging, WriteKey.Linearizable(key, quorum: null, "other"u8.ToArray(), isOld));
        Assert.Equal(OperationStatus.ConditionFailed, second.Status);

        bool KnowsChange(SimulatedNode node) => node.RecordOf(leader) is { RingChangePhase: ChangePhase.Copying };

        string[] StoredAt(SimulatedNode node) =>
            [.. Scenario.ValuesOf(StoredPages.RecordOf(node.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty)];
    }

    [Fact]
    public void Write_needs_a_quorum_in_the_ring_after_either_change()
    {
        using var scenario = Scenario.Start(Engine, 9);
        var join = scenario.PlanJoin();
        foreach (var leave in scenario.Cluster.Nodes.Select(scenario.PlanLeave))
        {
            var both = join.With(leave.ChangingMembers);

            Assert.All(Keys(), key => Assert.Empty(GroupsOf(join, key).Union(GroupsOf(leave, key)).Except(GroupsOf(both, key))));
        }

        static string[] GroupsOf(ClusterView view, Key key) =>
            [.. view.WriteGroupsOf(key).Select(group => string.Join(' ', group.Order(StringComparer.Ordinal)))];
    }

    private static IEnumerable<Key> Keys() => Enumerable.Range(0, 200).Select(number => Key.FromText($"key-{number}"));

    /// <summary>A removal does not start while all replicas of a partition are down.</summary>
    private static bool SharePartition(ClusterView view, params SimulatedNode?[] nodes) => Enumerable.Range(0, view.Settings.Space.Count)
        .Any(partition => nodes.All(node => node is not null && view.IsReplica(node.NodeId, partition)));

    private static ClusterView ViewOf(SimulatedNode node) => node.Engine!.Membership.Current;

    /// <summary>Finds a key that the removal alone gives to an heir, but not the removal together with the hidden change.</summary>
    private static (Key Key, SimulatedNode Dead, SimulatedNode Heir, SimulatedNode? Leaver) FindKey(Scenario scenario, bool isJoin) =>
        (from leaver in isJoin ? [null] : scenario.Cluster.Nodes.ToList<SimulatedNode?>()
         let hidden = leaver is null ? scenario.PlanJoin() : scenario.PlanLeave(leaver)
         from dead in scenario.Cluster.Nodes.Where(node => node != leaver)
         let removal = scenario.PlanLeave(dead)
         let both = hidden.With(removal.ChangingMembers)
         from key in Keys()
         let partition = removal.Settings.Space.PartitionOf(key)
         let owners = removal.Ring.OldRing.PreferenceListOf(partition).ReplicaIds
         where owners.Contains(dead.NodeId) && !owners.Any(nodeId => nodeId == leaver?.NodeId)
         from heirId in removal.Ring.NewRing.PreferenceListOf(partition).ReplicaIds.Except(owners)
         where !both.Ring.NewRing.PreferenceListOf(partition).ReplicaIds.Contains(heirId)
         select (key, dead, scenario.NodeOf(heirId), leaver)).First();
}
