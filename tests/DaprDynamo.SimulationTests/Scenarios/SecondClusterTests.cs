using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Nodes;
using Xunit;
using static DaprDynamo.SimulationTests.Scenarios.LostMajorityCluster;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Members that a recovery has removed return with their old data.</summary>
public class SecondClusterTests
{
    public enum Change
    {
        RemovesSurvivor,
        ReplacesSurvivor,
        AddsNode,
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Removed_members_that_return_together_stop_serving_and_are_reported(bool hasSurvivorMoved)
    {
        using var cluster = new LostMajorityCluster();
        cluster.LoseMajority();
        cluster.Recover();
        cluster.Scenario.Cluster.Network.Conditions.Block((_, to, _) => hasSurvivorMoved && to == cluster.Survivor.NodeId);

        cluster.Lost.ForEach(node => node.Start());

        cluster.Scenario.RunUntil(() => cluster.Lost.All(node => RecordAt(node, node) is { IsRemoved: true }), "both know of the removal");
        Assert.All(cluster.Lost, node => Assert.Equal(OperationStatus.NotServing, cluster.Scenario.Get(node).Status));
        cluster.RunUntilReportedAsRunning(count: 2);
        cluster.AssertServesAllKeys(cluster.Survivor);
        cluster.Lost.ForEach(node => node.Crash());
        cluster.RunUntilReportedAsRunning(count: 0);
    }

    [Theory]
    [InlineData(Change.RemovesSurvivor)]
    [InlineData(Change.ReplacesSurvivor)]
    [InlineData(Change.AddsNode)]
    public void Second_cluster_that_gossips_its_own_ring_change_is_reported_but_not_merged(Change change)
    {
        using var cluster = new LostMajorityCluster();
        cluster.LoseMajority();
        cluster.Recover();
        StartSecondCluster(cluster, change);

        // A node contacts its seeds, which include the survivor, while one of its members is unreachable.
        cluster.Lost[1].Crash();

        AssertStaySeparateAfterHealing(cluster);
    }

    [Theory]
    [InlineData(Change.RemovesSurvivor)]
    [InlineData(Change.ReplacesSurvivor)]
    [InlineData(Change.AddsNode)]
    public void Second_cluster_that_is_found_among_the_seeds_is_reported_but_not_merged(Change change)
    {
        using var cluster = new LostMajorityCluster();
        cluster.LoseMajority();
        cluster.Recover();
        var added = Join(cluster);
        added.Crash();
        StartSecondCluster(cluster, change);
        cluster.Scenario.Cluster.Network.Conditions.Block((from, to, _) => from != added.NodeId && to == cluster.Survivor.NodeId);

        // The survivor contacts its seeds, which are the removed members, because the added node is unreachable.
        AssertStaySeparateAfterHealing(cluster, beforeReads: added.Start);
    }

    [Fact]
    public void New_node_that_missed_the_recovery_before_it_announced_itself_still_joins()
    {
        using var cluster = new LostMajorityCluster();
        cluster.LoseMajority();
        var release = cluster.Scenario.Cluster.Network.Conditions.Block((_, _, request) => request is SyncMembers);
        var joiner = cluster.Scenario.Join();
        cluster.Scenario.RunUntil(() => RecordAt(joiner, joiner) is not null, "the node has found the cluster");
        joiner.Crash();
        release();
        cluster.Recover();

        joiner.Start();

        cluster.AssertServesAllKeys(joiner);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Removed_member_does_not_take_its_ID_back_from_a_new_node(bool knowsOfRemoval)
    {
        using var cluster = new LostMajorityCluster();
        var (scenario, node) = (cluster.Scenario, cluster.Lost[0]);
        cluster.LoseMajority();
        cluster.Recover();
        if (knowsOfRemoval)
        {
            node.Start();
            scenario.RunUntil(() => RecordAt(node, node) is { IsRemoved: true }, "the node knows of its removal");
            node.Crash();
        }

        var (oldDisk, oldHost) = (node.Disk.TakeSnapshot(), node.Host);
        node.LoseDisk();
        node.Host = "new-host";
        node.Start();
        scenario.RunUntil(() => HasJoined(cluster.Survivor, node), "a new node has joined with the ID");
        node.Crash();
        var successor = RecordAt(cluster.Survivor, node);

        node.RestoreDisk(oldDisk);
        node.Host = oldHost;
        node.Start();
        scenario.Run(UntilDown * 3);

        Assert.Equal(successor, RecordAt(cluster.Survivor, node));
        Assert.Contains("was removed", node.Engine!.NotServingReason, StringComparison.Ordinal);
    }

    private static void StartSecondCluster(LostMajorityCluster cluster, Change change)
    {
        var scenario = cluster.Scenario;
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { cluster.Survivor.NodeId });
        cluster.Lost.ForEach(node => node.Start());
        scenario.Run(UntilDown);
        if (change == Change.RemovesSurvivor)
        {
            cluster.RemoveByForce(at: cluster.Lost[0], cluster.Survivor);
        }
        else
        {
            var added = scenario.Join(replaces: change == Change.ReplacesSurvivor ? cluster.Survivor.NodeId : null);
            scenario.RunUntil(() => HasJoined(cluster.Lost[0], added), "a node has joined the second cluster");
        }

        scenario.Run(UntilDown);
    }

    private static void AssertStaySeparateAfterHealing(LostMajorityCluster cluster, Action? beforeReads = null)
    {
        SimulatedNode[] sides = [cluster.Survivor, cluster.Lost[0]];
        var members = Array.ConvertAll(sides, MembersOf);

        cluster.Scenario.Cluster.Network.Conditions.Isolate(null);
        cluster.Scenario.Run(UntilDown * 6);

        Assert.Equal(members, Array.ConvertAll(sides, MembersOf));
        var warning = cluster.Survivor.Engine!.Admin.RemovedMemberWarnings[cluster.Lost[0].NodeId];
        Assert.Contains("second cluster", warning, StringComparison.Ordinal);
        beforeReads?.Invoke();
        cluster.AssertServesAllKeys(cluster.Survivor);

        static string MembersOf(SimulatedNode node) => string.Join(' ', node.Engine!.Membership.Current.MemberIds);
    }

    private static SimulatedNode Join(LostMajorityCluster cluster)
    {
        var added = cluster.Scenario.Join();
        cluster.Scenario.RunUntil(() => HasJoined(cluster.Survivor, added), "the node has joined");
        return added;
    }

    private static bool HasJoined(SimulatedNode at, SimulatedNode node) =>
        RecordAt(at, node) is { State: MemberState.Ready, RingChangePhase: ChangePhase.None };
}
