using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Tests two processes that run as one member.</summary>
public class DuplicateProcessTests
{
    private static readonly TimeSpan LongEnough = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Clone_yields_and_both_report_it_while_it_runs(bool sharesAppId, bool isEmpty)
    {
        using var scenario = Start();
        var original = scenario.Cluster.Nodes[2];
        var digest = scenario.Cluster.View.MembershipDigest;
        var clone = CloneOf(original);
        clone.AdvertisedHost = sharesAppId ? original.Host : null;
        if (isEmpty)
        {
            clone.LoseDisk();
        }

        StartAndWait(scenario, clone);

        AssertYielded(scenario, clone);
        AssertServing(scenario, scenario.Cluster.Nodes);
        Assert.Equal(digest, scenario.Cluster.View.MembershipDigest);
        Assert.Equal(clone.Engine!.Duplicate! with { IsThisProcess = false }, original.Engine!.Duplicate);

        clone.Crash();
        scenario.Run(LongEnough);
        Assert.Null(original.Engine.Duplicate);
    }

    [Fact]
    public void Clone_that_has_yielded_does_not_take_over_while_the_member_restarts()
    {
        using var scenario = Start();
        var original = scenario.Cluster.Nodes[2];
        var clone = CloneOf(original);
        StartAndWait(scenario, clone);

        original.Crash();
        scenario.Run(LongEnough);
        StartAndWait(scenario, original);

        AssertYielded(scenario, clone);
        AssertServing(scenario, scenario.Cluster.Nodes);
        Assert.NotNull(original.Engine!.Duplicate);
    }

    [Fact]
    public void Restore_drill_leaves_production_alone()
    {
        using var scenario = Start();
        var drill = CreateDrill(scenario.Cluster.Nodes);

        StartAndWait(scenario, drill);

        Assert.All(drill, copy => AssertYielded(scenario, copy));
        AssertServing(scenario, scenario.Cluster.Nodes);
    }

    [Fact]
    public void Drill_that_has_served_behind_a_partition_yields_and_spreads_no_write()
    {
        using var scenario = Start();
        var drill = CreateDrill(scenario.Cluster.Nodes.Take(2), isDeclared: false);
        scenario.Cluster.Network.Conditions.Isolate(drill.Select(static copy => copy.Host).ToHashSet());
        StartAndWait(scenario, drill);
        Assert.Equal(OperationStatus.Written, scenario.Put(drill[0], "drill", VersionVector.Empty).Status);

        Heal(scenario);

        Assert.All(drill, copy => AssertYielded(scenario, copy));
        AssertServing(scenario, scenario.Cluster.Nodes);
    }

    [Fact]
    public void Restarted_peer_keeps_the_members_that_it_reaches_although_copies_call_first()
    {
        using var scenario = Start();
        var (originals, peer) = (scenario.Cluster.Nodes.Take(2).ToList(), scenario.Cluster.Nodes[2]);
        var drill = CreateDrill(originals, isDeclared: false);
        var conditions = scenario.Cluster.Network.Conditions;
        conditions.Isolate(drill.Select(static copy => copy.Host).ToHashSet());
        StartAndWait(scenario, drill);
        Assert.Equal(OperationStatus.Written, scenario.Put(drill[0], "drill", VersionVector.Empty).Status);
        scenario.Cluster.Nodes.ToList().ForEach(static node => node.Crash());
        StartAndWait(scenario, originals);
        conditions.Heal();
        conditions.Block((from, to, _) => to == peer.Host && originals.Exists(node => node.Host == from), isUnreachable: true);

        StartAndWait(scenario, peer);
        Heal(scenario);

        Assert.All(drill, copy => AssertYielded(scenario, copy));
        AssertServing(scenario, scenario.Cluster.Nodes);
    }

    [Fact]
    public void Frozen_process_yields_to_the_one_that_has_replaced_it()
    {
        using var scenario = Start();
        var frozen = scenario.Cluster.Nodes[2];
        var successor = CloneOf(frozen, isDeclared: true);
        frozen.Process!.Pause();
        StartAndWait(scenario, successor);

        frozen.Process.Resume();
        scenario.Run(LongEnough);

        AssertYielded(scenario, frozen);
        AssertServing(scenario, [.. scenario.Cluster.Nodes.Take(2), successor]);
    }

    [Fact]
    public void Member_regains_its_address_from_a_clone_that_has_come_and_gone()
    {
        using var scenario = Start();
        var original = scenario.Cluster.Nodes[2];
        var clone = CloneOf(original);
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { original.Host });
        StartAndWait(scenario, clone);
        Assert.Null(clone.Engine!.NotReadyReason);
        clone.Crash();

        Heal(scenario);

        AssertServing(scenario, scenario.Cluster.Nodes);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Exactly_one_process_continues_after_any_partition()
    {
        for (var seed = 1; seed <= 30; seed++)
        {
            var random = new Random(seed);
            using var scenario = Start(random.Next(3, 6));
            var original = random.Pick(scenario.Cluster.Nodes);
            var peers = scenario.Cluster.Nodes.Except([original]).ToList();
            var clone = CloneOf(original, isDeclared: random.Chance(0.5));
            var side = peers.Where(_ => random.Chance(0.5)).Append(clone);
            scenario.Cluster.Network.Conditions.Isolate(side.Select(static node => node.Host).ToHashSet());
            clone.Start();
            scenario.Run(random.BetweenMs(0, 15_000));

            Heal(scenario);

            var continuing = new[] { original, clone }.Where(static node => node.Engine!.NotServingReason is null).ToList();
            Assert.Equal((seed, 1), (seed, continuing.Count));
            Assert.NotNull(continuing[0].Engine!.Duplicate);
            AssertServing(scenario, [.. peers, .. continuing]);
        }
    }

    [Theory]
    [InlineData("node-3")]
    [InlineData("moved")]
    public void Node_that_restarts_before_its_peers_miss_it_waits_for_no_timeout(string host)
    {
        using var scenario = Start();
        var node = scenario.Cluster.Nodes[2];
        node.Crash();
        node.Host = host;

        node.Start();
        scenario.Run(TimeSpan.FromMilliseconds(200));

        Assert.Null(node.Engine!.NotServingReason);
    }

    [Fact]
    public void Delayed_claim_of_the_previous_process_does_not_stop_a_node()
    {
        using var scenario = Start();
        var node = scenario.Cluster.Nodes[2];
        var previous = new MemberProcess(RunId: 1, "node-3", Incarnation: 9, IsEstablished: true, 2, IsRestored: false, StartedAtMs: 0);
        var claim = new ClaimMember(node.Engine!.ClusterId!, node.NodeId, previous, RivalRunId: 0, HasYielded: false);

        scenario.Send(scenario.Cluster.Nodes[0], claim with { SenderId = node.NodeId });

        AssertServing(scenario, scenario.Cluster.Nodes);
        Assert.Null(node.Engine.Duplicate);
    }

    private static Scenario Start(int nodes = 3)
    {
        var scenario = Scenario.Start(new(), nodes);
        Assert.Equal(OperationStatus.Written, scenario.Put(scenario.Cluster.Nodes[0], "live", VersionVector.Empty, quorum: 3).Status);
        scenario.Run(TimeSpan.FromSeconds(2));
        return scenario;
    }

    private static SimulatedNode CloneOf(SimulatedNode node, bool isDeclared = false) => node.Clone($"copy-{node.NodeId}", isDeclared);

    private static List<SimulatedNode> CreateDrill(IEnumerable<SimulatedNode> originals, bool isDeclared = true)
    {
        var copies = originals.Select(node => CloneOf(node, isDeclared)).ToList();
        var seeds = copies.ConvertAll(static copy => $"{copy.NodeId}=http://{copy.Host}:80");
        copies.ForEach(copy => copy.Discovery = FixedSeeds.Create(seeds, copy.NodeId, new Uri($"http://{copy.Host}")));
        return copies;
    }

    private static void StartAndWait(Scenario scenario, params List<SimulatedNode> nodes)
    {
        nodes.ForEach(static node => node.Start());
        scenario.Run(LongEnough);
    }

    private static void Heal(Scenario scenario)
    {
        scenario.Cluster.Network.Conditions.Heal();
        scenario.Run(LongEnough);
    }

    private static void AssertYielded(Scenario scenario, SimulatedNode node)
    {
        Assert.Equal(OperationStatus.NotServing, scenario.Put(node, "lost", VersionVector.Empty, quorum: 1).Status);
        Assert.IsType<PeerFailure>(scenario.Send(node, new PrepareRequest(Scenario.SomeKey, default)));
        Assert.NotNull(node.Engine!.NotReadyReason);
        Assert.Contains($"({node.MachineName})", node.Engine.Duplicate!.YieldedLocation, StringComparison.Ordinal);
    }

    private static void AssertServing(Scenario scenario, IEnumerable<SimulatedNode> nodes) => Assert.All(nodes, node =>
    {
        Assert.Null(node.Engine!.NotReadyReason);
        Assert.Equal(node.Host, node.Engine.Membership.Current.Members[node.NodeId].Address.Host);
        Assert.Equal(["live"], Scenario.ValuesOf(scenario.Get(node, quorum: 3).Versions));
    });
}
