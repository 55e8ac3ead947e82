using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Tests when an upgrade becomes final. The simulator runs only this release, so a member of another one is always down.</summary>
public class UpgradeTests
{
    private static readonly StorageNodeOptions Engine = new();
    private static readonly TimeSpan LongEnough = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(Feature.Release8)]
    [InlineData(Feature.Release8Held)]
    [InlineData(Feature.None)]
    public void Upgrade_becomes_final_only_with_the_last_member(Feature earlier)
    {
        using var scenario = Scenario.CreateStopped(Engine, earlier);
        var nodes = scenario.Cluster.Nodes;
        StartAndWait(scenario, nodes[0], nodes[1]);

        Assert.Equal(OperationStatus.Written, scenario.Execute(nodes[0], Overwrite).Status);
        Assert.DoesNotContain(nodes, IsMarked);

        nodes[2].Start();
        RunUntilNewFormatsAreUsed(scenario);
    }

    [Fact]
    public void One_member_holds_the_upgrade_until_it_restarts_without_the_setting()
    {
        using var scenario = Scenario.CreateStopped(Engine, Feature.Release8);
        var nodes = scenario.Cluster.Nodes;
        nodes[1].HoldsUpgrade = true;
        StartAndWait(scenario, [.. nodes]);
        var joiner = scenario.Join();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "the node has joined");
        nodes[0].LoseDisk();
        StartAndWait(scenario, nodes[0]);

        Assert.DoesNotContain(nodes, IsMarked);
        Assert.False(joiner.Engine!.Membership.Current.Upgrade.IsFinal);

        nodes[1].Crash();
        nodes[1].HoldsUpgrade = false;
        nodes[1].Start();
        RunUntilNewFormatsAreUsed(scenario);
    }

    [Fact]
    public void Upgraded_member_that_is_down_keeps_the_way_back_open()
    {
        using var scenario = Scenario.CreateStopped(Engine, Feature.Release8);
        var nodes = scenario.Cluster.Nodes;

        UpgradeAllWithFirstNodeDown(scenario);

        Assert.True(nodes[2].Engine!.Membership.Current.Upgrade.MayBecomeFinal);
        Assert.DoesNotContain(nodes, IsMarked);
    }

    [Fact]
    public void Member_holds_the_upgrade_although_its_disk_is_too_full_to_record_that()
    {
        using var scenario = Scenario.CreateStopped(Engine, Feature.Release8);
        var nodes = scenario.Cluster.Nodes;
        UpgradeAllWithFirstNodeDown(scenario);
        nodes[0].HoldsUpgrade = true;
        nodes[0].Disk.IsFull = true;

        StartAndWait(scenario, nodes[0]);

        Assert.True(nodes[0].IsUp);
        Assert.DoesNotContain(nodes, IsMarked);
    }

    [Fact]
    public void New_formats_wait_for_a_member_that_cannot_mark_its_store()
    {
        using var scenario = Scenario.CreateStopped(Engine, Feature.Release8);
        var nodes = scenario.Cluster.Nodes;
        StartAndWait(scenario, nodes[0], nodes[1]);
        nodes[0].Disk.IsFull = true;

        StartAndWait(scenario, nodes[2]);

        Assert.Equal([false, true, true], nodes.Select(IsMarked));
        Assert.DoesNotContain(nodes, UsesNewFormats);
        Assert.Equal(OperationStatus.Written, scenario.Execute(nodes[0], Overwrite).Status);

        nodes[0].Disk.IsFull = false;
        RunUntilNewFormatsAreUsed(scenario);
    }

    [Fact]
    public void Hold_cannot_undo_a_final_upgrade()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var joiner = scenario.Cluster.Add();
        joiner.HoldsUpgrade = true;

        joiner.Start();

        scenario.RunUntil(
            () =>
            {
                Assert.All(scenario.Cluster.Nodes.Take(3), node => Assert.True(UsesNewFormats(node)));
                return scenario.Cluster.IsRingStable;
            },
            "the node has joined");
        Assert.True(IsMarked(joiner));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void New_cluster_is_final_unless_it_is_held(bool isHeld)
    {
        using var scenario = Scenario.CreateWithoutBootstrap(Engine, FixedSeeds.None);
        var node = scenario.Cluster.Nodes[0];
        node.HoldsUpgrade = isHeld;

        StartAndWait(scenario, node);

        Assert.Equal((!isHeld, !isHeld), (IsMarked(node), UsesNewFormats(node)));
    }

    [Theory]
    [InlineData(Feature.Release8)]
    [InlineData(Feature.Release8Held)]
    public void Member_of_an_incompatible_release_exchanges_no_data_until_it_is_upgraded(Feature announced)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (node, old) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[2]);
        var record = scenario.Cluster.View.Members[old.NodeId].WithNextVersion() with { NewestSupportedFeature = announced };
        old.Crash();
        Assert.IsType<MembersSynced>(SendAsOld(new SyncMembers(ClusterId: "given", Versions: [], Records: [record])));
        var readsOfOld = 0;
        scenario.Cluster.Network.Conditions.Block((from, to, request) =>
        {
            readsOfOld += from == node.NodeId && to == old.NodeId && request is ReadReplica ? 1 : 0;
            return false;
        });

        var rejection = Assert.IsType<PeerFailure>(SendAsOld(new ReadReplica(Scenario.SomeKey)));
        var read = scenario.Get(node, quorum: 3);

        Assert.Equal((PeerFailureKind.Refused, OperationStatus.QuorumNotReached, 0), (rejection.Kind, read.Status, readsOfOld));
        Assert.True(UsesNewFormats(node));

        StartAndWait(scenario, old);
        Assert.Equal(OperationStatus.NotFound, scenario.Get(node, quorum: 3).Status);

        PeerResponse SendAsOld(PeerRequest request) => scenario.Invoke(
            node, at => at.Engine!.HandleAsync(request with { SenderId = old.NodeId }, Deadline.Never, CancellationToken.None));
    }

    private static WriteKey Overwrite => WriteKey.Linearizable(Scenario.SomeKey, quorum: null, "1"u8.ToArray(), Condition.None);

    private static void StartAndWait(Scenario scenario, params SimulatedNode[] nodes)
    {
        Array.ForEach(nodes, node => node.Start());
        scenario.Run(LongEnough);
    }

    /// <summary>Upgrades every member, but stops the first before the last one starts.</summary>
    private static void UpgradeAllWithFirstNodeDown(Scenario scenario)
    {
        var nodes = scenario.Cluster.Nodes;
        StartAndWait(scenario, nodes[0], nodes[1]);
        nodes[0].Crash();
        scenario.Run(LongEnough);
        StartAndWait(scenario, nodes[2]);
    }

    private static void RunUntilNewFormatsAreUsed(Scenario scenario) => scenario.RunUntil(
        () =>
        {
            Assert.True(!scenario.Cluster.Nodes.Any(UsesNewFormats) || scenario.Cluster.Nodes.All(IsMarked));
            return scenario.Cluster.Nodes.All(UsesNewFormats);
        },
        "all nodes use the new formats");

    private static bool UsesNewFormats(SimulatedNode node) => node.Engine?.Membership.Current.AllMembersSupport(Feature.Release9) == true;

    private static bool IsMarked(SimulatedNode node) =>
        node.Disk.DurableStore.ReadMetadataAsync(SimulatedStore.FinalUpgradeMark, CancellationToken.None).AsTask().Result is not null;
}
