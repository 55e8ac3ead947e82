using System.Globalization;
using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A cluster that was created without zones gets them while it runs.</summary>
public class ZoneTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 2_000,
        MaxTransfers = 1,
        TransferPageSizeBytes = 1,
    };

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(60);

    [Fact]
    public void Request_for_a_rebalancing_step_is_rejected_once_the_ring_has_changed()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var duplicate = BeginRebalance.Instance with { Ring = scenario.Cluster.View.RingStep };
        scenario.Join();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "the node has joined");

        var response = scenario.Invoke(
            scenario.Cluster.Nodes[0], node => node.Engine!.HandleAsync(duplicate, Deadline.Never, CancellationToken.None));

        Assert.Equal(PeerFailureKind.StaleView, Assert.IsType<PeerFailure>(response).Kind);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    [InlineData("c")]
    [Trait("Tier", "CI")]
    public void Six_nodes_get_three_zones_and_then_lose_one_without_a_failed_request(string lostZone)
    {
        using var scenario = Scenario.Start(Engine, nodes: 6);
        var nodes = scenario.Cluster.Nodes;
        var load = new Counters(scenario);
        var ringBefore = scenario.Cluster.View.ReadPlacement.Digest;
        foreach (var (index, node) in nodes.Index())
        {
            Stop(scenario, node);
            load.RunRound(nodes.Except([node]));
            node.Zone = ZoneAt(index);
            node.Start();
            load.RunUntil(() => node.Engine is { NotReadyReason: null } && scenario.Cluster.IsRingStable, nodes.Except([node]));
        }

        Assert.Equal(ringBefore, scenario.Cluster.View.ReadPlacement.Digest);
        Assert.Contains(scenario.Cluster.View.ZoneExposures, zone => zone.PartitionsAtRisk > 0);
        var roundsBefore = load.Rounds;
        while (Rebalance(scenario) is not RingAlreadyBalanced and var step)
        {
            Assert.IsType<RingChangeStarted>(step);
            load.RunUntil(() => scenario.Cluster.IsRingStable, nodes);
        }

        Assert.True(load.Rounds > roundsBefore + 1);
        Assert.Equal(
            [("a", 0), ("b", 0), ("c", 0)],
            scenario.Cluster.View.ZoneExposures.Select(zone => (zone.Zone, zone.PartitionsAtRisk)));
        nodes.Where(node => node.Zone == lostZone).ToList().ForEach(scenario.Destroy);
        load.RunRound(nodes);
        load.RunRound(nodes);
    }

    [Fact]
    public void Zones_do_not_change_while_a_member_is_down()
    {
        using var scenario = StartWithConfiguredZones();
        scenario.NodeOf("node-6").Crash();
        scenario.Run(TimeSpan.FromSeconds(5));

        Assert.Contains("node-6 is down", Assert.IsType<RingChangeRejected>(Rebalance(scenario)).Reason, StringComparison.Ordinal);
        Assert.Equal(6, scenario.Cluster.View.PendingZones.MovingIds.Length);
    }

    [Fact]
    public void Change_is_aborted_if_a_new_owner_fails_and_succeeds_after_its_return()
    {
        using var scenario = StartWithConfiguredZones();
        ManyKeys.WriteAll(scenario, Keys);
        var ringBefore = scenario.Cluster.View.ReadPlacement.Digest;
        Assert.IsType<RingChangeStarted>(Rebalance(scenario));
        var failed = scenario.NodeOf(scenario.Cluster.View.Ring.ReplicaMoves.NewOwners.Max!);

        failed.Crash();
        scenario.RunUntil(() => !scenario.Cluster.View.Ring.IsChanging, "the change is aborted");

        Assert.Equal(ringBefore, scenario.Cluster.View.ReadPlacement.Digest);
        failed.Start();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable && AllRespond(scenario), "the node is back");
        ApplyZones(scenario);
        AssertZonesAreApplied(scenario.Cluster.View);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public void Absent_member_keeps_its_new_zone_after_the_carrier_loses_its_disk(bool isCarrierRemoved)
    {
        using var scenario = StartWithConfiguredZones();
        var (carrier, absent) = (scenario.NodeOf("node-1"), scenario.NodeOf("node-6"));
        Assert.IsType<RingChangeStarted>(Rebalance(scenario));
        var release = scenario.HoldRingChangeAtSwitch(carrier);
        absent.Crash();
        release();
        scenario.RunUntil(() => !scenario.Cluster.View.Ring.IsChanging, "the change finishes");

        carrier.LoseDisk();
        if (isCarrierRemoved)
        {
            scenario.Run(TimeSpan.FromSeconds(5));
            Assert.IsType<RingChangeStarted>(scenario.Remove(scenario.NodeOf("node-2"), carrier.NodeId));
            scenario.RunUntil(() => !scenario.Cluster.View.Members[carrier.NodeId].IsInCluster, "the carrier is removed");
        }

        carrier.Start();
        scenario.Run(TimeSpan.FromSeconds(10));
        Assert.Equal(ZonePlans.DefaultZone, scenario.Cluster.View.Members[absent.NodeId].Zone);
        Assert.Equal("c", scenario.Cluster.View.ZoneOf(absent.NodeId));
        absent.Start();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable && scenario.Cluster.View.Members[absent.NodeId].Zone == "c", "all are back");
        AssertZonesAreApplied(scenario.Cluster.View);
    }

    [Fact]
    public void Replacement_takes_the_zone_of_a_member_that_died_during_its_ring_change()
    {
        using var scenario = StartWithConfiguredZones();
        var carrier = scenario.NodeOf("node-1");
        Assert.IsType<RingChangeStarted>(Rebalance(scenario));
        scenario.HoldRingChangeAtSwitch(carrier);
        scenario.Destroy(carrier);

        var replacement = scenario.Join(replaces: carrier.NodeId);
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "the replacement has joined");

        Assert.Equal("a", scenario.Cluster.View.ZoneOf(replacement.NodeId));
    }

    [Fact]
    public void Zones_are_applied_while_the_upgrade_is_held()
    {
        using var scenario = Scenario.CreateStopped(Engine, Feature.Release9Held);
        RestartWithZones(scenario);

        scenario.RunUntil(() => scenario.Cluster.IsRingStable && scenario.Cluster.View.PendingZones.CanBeApplied, "all have a zone");
        ApplyZones(scenario);
        AssertZonesAreApplied(scenario.Cluster.View);
    }

    private static string ZoneAt(int index) => "abc"[index % 3].ToString();

    private static bool AllRespond(Scenario scenario) => scenario.Cluster.Nodes.All(node =>
        node.Engine is { NotReadyReason: null } engine && !engine.Membership.Current.MemberIds.Any(engine.Admin.IsSuspect));

    private static Scenario StartWithConfiguredZones()
    {
        var scenario = Scenario.Start(Engine, nodes: 6);
        RestartWithZones(scenario);
        return scenario;
    }

    private static void RestartWithZones(Scenario scenario)
    {
        foreach (var (index, node) in scenario.Cluster.Nodes.Index())
        {
            node.Crash();
            node.Zone = ZoneAt(index);
            node.Start();
        }

        scenario.RunUntil(() => scenario.Cluster.IsRingStable && AllRespond(scenario), "all nodes have restarted");
    }

    private static void Stop(Scenario scenario, SimulatedNode node)
    {
        var isStopped = false;
        node.StopGracefully(() => isStopped = true);
        scenario.RunUntil(() => isStopped, $"{node.NodeId} stops");
    }

    private static RingChangeResult Rebalance(Scenario scenario) =>
        scenario.Invoke(scenario.Cluster.Nodes[1], node => node.Engine!.Admin.RebalanceAsync());

    private static void ApplyZones(Scenario scenario)
    {
        Assert.IsType<RingChangeStarted>(Rebalance(scenario));
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "the zones are applied");
    }

    private static void AssertZonesAreApplied(ClusterView view) =>
        Assert.Equal(view.MemberIds.Select((_, index) => ZoneAt(index)), view.ReadPlacement.Members.Select(member => member.Zone));

    /// <summary>Overwrites all keys with the number of the round, and reads them back. Every request must succeed.</summary>
    private sealed class Counters(Scenario scenario)
    {
        private const int MaxRounds = 500;

        internal int Rounds { get; private set; }

        internal void RunUntil(Func<bool> condition, IEnumerable<SimulatedNode> inService)
        {
            do
            {
                RunRound(inService);
            }
            while (!condition());
        }

        internal void RunRound(IEnumerable<SimulatedNode> inService)
        {
            var nodes = inService.ToList();
            if (Rounds > 0)
            {
                var reads = SendAll(nodes, key => new ReadKey(key, Quorum: null) { IsLinearizable = Rounds % 2 == 0 });
                Assert.All(reads, read => Assert.Equal([TextOf(Rounds)], Scenario.ValuesOf(read.Versions)));
            }

            Rounds++;
            Assert.InRange(Rounds, 1, MaxRounds);
            var writes = SendAll(nodes, key => WriteKey.Linearizable(key, null, Encoding.UTF8.GetBytes(TextOf(Rounds)), Condition.None));
            Assert.All(writes, write => Assert.True(write.HasWritten, $"{write.Status} in round {Rounds}"));
            scenario.Run(TimeSpan.FromMilliseconds(50));
        }

        private static string TextOf(int round) => round.ToString(CultureInfo.InvariantCulture);

        private IReadOnlyList<OperationResult> SendAll(List<SimulatedNode> nodes, Func<Key, KeyOperation> operationOf) =>
            scenario.ExecuteAll(Keys.Select((key, index) => (nodes[(index + Rounds) % nodes.Count], operationOf(key))));
    }
}
