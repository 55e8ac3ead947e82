using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Health;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>The check that tells an operator whether a node can safely be stopped, or lose its disk.</summary>
public class OkToStopTests
{
    private static readonly StorageNodeOptions Engine = new() { ExchangeIntervalMs = 3_600_000 };

    [Theory]
    [InlineData(1, 2, Safety.Unsafe, Safety.Unsafe)]
    [InlineData(2, 2, Safety.Unsafe, Safety.Safe)]
    [InlineData(3, 2, Safety.Safe, Safety.Safe)]
    [InlineData(5, 2, Safety.Safe, Safety.Safe)]
    [InlineData(3, 3, Safety.Unsafe, Safety.Safe)]
    [InlineData(4, 3, Safety.Safe, Safety.Safe)]
    public void Healthy_node_is_safe_to_stop_if_enough_nodes_remain_for_the_write_quorum(
        int nodes, int writeQuorum, Safety stop, Safety loseDisk)
    {
        using var scenario = Scenario.Start(Engine, nodes, quorum: new QuorumSettings(3, 2, writeQuorum));
        ManyKeys.WriteAll(scenario, ManyKeys.Of(20));

        var report = Check(scenario, scenario.PreferenceList[0]);

        Assert.Equal((stop, loseDisk), (report.Stop.Safety, report.LoseDisk.Safety));
        Assert.Equal(stop == Safety.Safe, report.Stop.Reasons.IsEmpty);
    }

    [Fact]
    public void Node_is_unsafe_to_stop_while_the_disk_of_a_quiet_peer_is_full()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (asked, peer) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);

        peer.Disk.IsFull = true;
        scenario.Run(TimeSpan.FromSeconds(1));

        Assert.Equal(Safety.Unsafe, Check(scenario, asked).Stop.Safety);
        peer.Disk.IsFull = false;
        scenario.Run(TimeSpan.FromSeconds(10));
        Assert.Equal(Safety.Safe, Check(scenario, asked).Stop.Safety);
    }

    [Fact]
    public void Estimate_from_the_latest_heartbeats_follows_the_fresh_check()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var (asked, dead) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        scenario.Run(TimeSpan.FromSeconds(5));
        var before = Estimate();

        dead.Crash();
        scenario.Run(TimeSpan.FromSeconds(5));

        Assert.Equal((Safety.Safe, Safety.Unsafe), (before.Safety, Estimate().Safety));
        Assert.Equal(Check(scenario, asked).Stop.PartitionsAtRisk.ToList(), Estimate().PartitionsAtRisk.ToList());

        StopVerdict Estimate() => scenario.Invoke(asked, node => Task.FromResult(node.Engine!.Admin.EstimateStop()));
    }

    [Fact]
    public void Node_is_unsafe_to_stop_for_exactly_the_partitions_it_shares_with_a_dead_peer()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var asked = scenario.PreferenceList[0];
        var dead = scenario.PreferenceList[1];
        var shared = scenario.Cluster.View.PartitionsSharedBy(asked.NodeId, dead.NodeId).ToList();
        dead.Crash();

        var report = Check(scenario, asked);

        Assert.InRange(shared.Count, 1, 15);
        Assert.All([report.Stop, report.LoseDisk], verdict =>
        {
            Assert.Equal(Safety.Unsafe, verdict.Safety);
            Assert.Equal(shared, verdict.PartitionsAtRisk);
            Assert.Equal($"{dead.NodeId} is not responding.", Assert.Single(verdict.Reasons));
        });
    }

    [Theory]
    [InlineData(3, Safety.Unsafe)]
    [InlineData(5, Safety.Safe)]
    public void Broken_link_between_two_peers_is_a_risk_only_if_their_majority_needs_it(int replicas, Safety stop)
    {
        using var scenario = Scenario.Start(Engine, nodes: 5, quorum: new QuorumSettings(replicas, 2, 2));
        var (asked, one, other) = (scenario.PreferenceList[0], scenario.PreferenceList[1].NodeId, scenario.PreferenceList[2].NodeId);
        var view = scenario.Cluster.View;
        var shared = view.PartitionsSharedBy(asked.NodeId, one).Intersect(view.PartitionsSharedBy(asked.NodeId, other));
        scenario.Cluster.Network.Conditions.Cut(
            new HashSet<string>(StringComparer.Ordinal) { one }, new HashSet<string>(StringComparer.Ordinal) { other });
        scenario.RunUntil(() => scenario.PreferenceList[1].Engine!.Admin.IsSuspect(other), "the broken link is noticed");

        var report = Check(scenario, asked);

        Assert.Equal((stop, stop), (report.Stop.Safety, report.LoseDisk.Safety));
        Assert.Equal(stop == Safety.Safe ? [] : shared.ToList(), report.Stop.PartitionsAtRisk);
    }

    [Fact]
    public void Disk_is_not_safe_to_lose_while_a_peer_is_recopying_its_lost_data()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var asked = scenario.PreferenceList[0];
        var emptied = scenario.PreferenceList[1];
        scenario.Put(asked, "kept", VersionVector.Empty, quorum: 3);
        emptied.LoseDisk();
        emptied.Start();
        scenario.RunUntil(() => emptied.Engine is { NotServingReason: null }, "the emptied node serves");

        Assert.Equal(
            $"{emptied.NodeId} lost its data and is still copying it from the other replicas.",
            Assert.Single(Check(scenario, asked).LoseDisk.Reasons));

        WaitUntilDiskIsSafe(scenario, asked);
        Assert.Equal(["kept"], Scenario.ValuesOf(Scenario.StoredAt(emptied)));
    }

    [Fact]
    public void Disk_is_reported_safe_to_lose_only_after_its_unreplicated_write_is_copied()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var asked = scenario.PreferenceList[0];
        Assert.Equal(Safety.Safe, Check(scenario, asked).LoseDisk.Safety);
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string>(StringComparer.Ordinal) { asked.NodeId });
        Assert.Equal(OperationStatus.Written, scenario.Put(asked, "only here", VersionVector.Empty, quorum: 1).Status);
        scenario.Cluster.Network.Conditions.Isolate(null);

        WaitUntilDiskIsSafe(scenario, asked);

        Assert.All(scenario.PreferenceList, node => Assert.Equal(["only here"], Scenario.ValuesOf(Scenario.StoredAt(node))));
    }

    [Fact]
    public void Safety_of_losing_a_disk_is_reported_as_unknown_until_replicas_are_compared()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var asked = scenario.PreferenceList[0];
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string>(StringComparer.Ordinal) { asked.NodeId });
        Assert.All(
            ManyKeys.Of(30), key =>
                Assert.True(scenario.Execute(asked, WriteKey.Put(key, 1, "1"u8.ToArray(), VersionVector.Empty)).HasWritten));
        scenario.Cluster.Network.Conditions.Isolate(null);
        asked.Disk.ExtraLatency = TimeSpan.FromMilliseconds(200);

        var first = Check(scenario, asked);

        Assert.Equal((Safety.Safe, Safety.Unknown), (first.Stop.Safety, first.LoseDisk.Safety));
        Assert.NotEmpty(first.LoseDisk.PartitionsAtRisk);
        WaitUntilDiskIsSafe(scenario, asked);
    }

    [Fact]
    public void Losing_the_disk_of_a_node_is_reported_as_unsafe_while_it_holds_a_hint()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        scenario.PreferenceList[0].Crash();
        scenario.Run(TimeSpan.FromSeconds(3));
        scenario.Put(scenario.PreferenceList[1], "hinted", VersionVector.Empty, quorum: 3);
        var holder = scenario.Cluster.Nodes.Single(node => Scenario.CountHintsAt(node) > 0);

        var verdict = Check(scenario, holder).LoseDisk;

        Assert.Contains(
            $"{holder.NodeId} still holds writes (hints) that it must deliver to {scenario.PreferenceList[0].NodeId}.", verdict.Reasons);
        Assert.Contains(scenario.Cluster.Settings.Space.PartitionOf(Scenario.SomeKey), verdict.PartitionsAtRisk);
    }

    [Fact]
    public void Node_with_a_failing_disk_may_stop_but_its_peers_may_not()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        scenario.PreferenceList[0].Disk.AreWritesFailing = true;
        scenario.Run(TimeSpan.FromSeconds(10));

        var faulty = Check(scenario, scenario.PreferenceList[0]);
        var peer = Check(scenario, scenario.PreferenceList[1]);

        Assert.Equal((Safety.Safe, Safety.Unknown), (faulty.Stop.Safety, faulty.LoseDisk.Safety));
        Assert.Equal((Safety.Unsafe, Safety.Unsafe), (peer.Stop.Safety, peer.LoseDisk.Safety));
    }

    [Fact]
    public void Leaving_node_is_safe_to_stop_only_once_it_has_left()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var leaver = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        scenario.Leave(leaver);
        scenario.RunUntil(() => !other.Engine!.Membership.Current.ChangingMembers.IsEmpty, "the leave begins");

        Assert.All([leaver, other], node => Assert.Equal(Safety.Unsafe, Check(scenario, node).Stop.Safety));

        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the node has left");
        Assert.Equal(new StopReport(StopVerdict.Safe, StopVerdict.Safe), Check(scenario, leaver));
    }

    private static StopReport Check(Scenario scenario, SimulatedNode node) =>
        scenario.Invoke(node, asked => asked.Engine!.Admin.CheckStopAsync(CancellationToken.None));

    private static void WaitUntilDiskIsSafe(Scenario scenario, SimulatedNode node)
    {
        for (var attempt = 0; Check(scenario, node).LoseDisk is { Safety: not Safety.Safe } verdict; attempt++)
        {
            Assert.True(attempt < 200, string.Join(' ', verdict.Reasons));
            scenario.Run(TimeSpan.FromSeconds(1));
        }
    }
}
