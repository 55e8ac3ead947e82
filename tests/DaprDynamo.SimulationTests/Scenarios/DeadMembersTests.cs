using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// Several members fail permanently. As long as one copy of each key survives, an operator can restore a healthy cluster.
/// </summary>
public class DeadMembersTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 2_000,
        ExchangeIntervalMs = 2_000,
    };

    private static readonly TimeSpan UntilDown = TimeSpan.FromSeconds(5);

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(40);

    /// <summary>
    /// Every ordered pair of members to remove. All are tested, because two failed members may share keys, or one may inherit the other's
    /// partitions.
    /// </summary>
    public static TheoryData<int, int> MemberPairsToRemove
    {
        get
        {
            var pairs = new TheoryData<int, int>();
            foreach (var (first, second) in Enumerable.Range(1, 6)
                .SelectMany(first => Enumerable.Range(1, 6).Where(second => second != first).Select(second => (first, second))))
            {
                pairs.Add(first, second);
            }

            return pairs;
        }
    }

    [Theory]
    [MemberData(nameof(MemberPairsToRemove))]
    [Trait("Tier", "CI")]
    public void Two_of_six_members_can_be_removed_without_data_loss(int first, int second)
    {
        using var scenario = Scenario.Start(Engine, nodes: 6);
        WriteAll(scenario);
        List<SimulatedNode> dead = [scenario.NodeOf($"node-{first}"), scenario.NodeOf($"node-{second}")];
        dead.ForEach(scenario.Destroy);
        scenario.Run(UntilDown);

        foreach (var node in dead)
        {
            StartRemoval(scenario, node, isForced: false);
            RunUntilRemoved(scenario, node);
        }

        ReadAll(scenario);
    }

    [Fact]
    public void Sole_survivor_of_three_serves_its_data_after_the_others_are_force_removed()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        WriteAll(scenario);
        var dead = scenario.PreferenceList.Take(2).ToList();
        dead.ForEach(scenario.Destroy);
        scenario.Run(UntilDown);

        // Without force, the survivor must reject the removal. It cannot tell whether the other two nodes are dead, or are a live majority
        // on the other side of a network partition.
        Assert.IsType<RingChangeRejected>(scenario.Remove(scenario.Cluster.Nodes[0], dead[0].NodeId));
        foreach (var node in dead)
        {
            StartRemoval(scenario, node, isForced: true);
            RunUntilRemoved(scenario, node);
        }

        ReadAll(scenario);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    [InlineData(4, true)]
    [InlineData(5, false)]
    [InlineData(6, true)]
    [Trait("Tier", "CI")]
    public void Member_that_was_down_during_a_removal_copies_its_new_partitions_on_return(int first, bool isOnlyFrozen)
    {
        using var scenario = Scenario.Start(Engine, nodes: 6);
        WriteAll(scenario);
        var dead = scenario.NodeOf($"node-{first}");
        var unreachable = scenario.NodeOf(NewOwnersAfterRemoving(scenario, dead).First());
        var others = scenario.Cluster.Nodes.Where(node => node != dead && node != unreachable).ToList();
        scenario.Destroy(dead);
        if (isOnlyFrozen)
        {
            unreachable.Process!.Pause();
        }
        else
        {
            unreachable.Crash();
        }

        scenario.Run(UntilDown);
        StartRemoval(scenario, dead, isForced: false, others);
        RunUntilRemoved(scenario, dead, others);
        Assert.Equal(unreachable.NodeId, Assert.Single(others[0].Engine!.Membership.Current.Members[dead.NodeId].OwnersThatMissedTransfer));
        foreach (var key in Keys)
        {
            var known = scenario.Execute(others[0], new ReadKey(key, null)).Versions;
            Assert.Equal(
                OperationStatus.Written, scenario.Execute(others[0], WriteKey.Put(key, null, "2"u8.ToArray(), known.Context)).Status);
        }

        if (isOnlyFrozen)
        {
            unreachable.Process!.Resume();
        }
        else
        {
            unreachable.Start();
        }

        // Read repeatedly until the returned member has caught up. Reads must be correct throughout, even while that member still has a
        // stale ring view and lacks its new partitions.
        var isComplete = false;
        for (var rounds = 0; rounds < 200 && !isComplete; rounds++)
        {
            foreach (var key in Keys.Where((_, index) => index % 10 == rounds % 10))
            {
                Assert.Equal(["2"], Scenario.ValuesOf(scenario.Execute(others[rounds % others.Count], new ReadKey(key, null)).Versions));
            }

            scenario.Run(TimeSpan.FromMilliseconds(50));
            isComplete = unreachable.Engine is { NotServingReason: null } && Keys.All(scenario.IsConverged);
        }

        Assert.True(isComplete, $"{unreachable.NodeId} did not copy the keys that it owns.");
        ReadAll(scenario, "2");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void Removed_member_rejoins_only_after_all_members_know_of_its_removal(int first)
    {
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = 3_600_000 }, nodes: 6);
        WriteAll(scenario);
        var removed = scenario.NodeOf($"node-{first}");
        var unreachable = scenario.NodeOf(NewOwnersAfterRemoving(scenario, removed).First());
        var others = scenario.Cluster.Nodes.Where(node => node != removed && node != unreachable).ToList();
        removed.LoseDisk();
        unreachable.Crash();
        scenario.Run(UntilDown);
        StartRemoval(scenario, removed, isForced: false, others);
        RunUntilRemoved(scenario, removed, others);

        removed.Start();
        scenario.RunUntil(
            () => removed.Engine?.NotServingReason?.Contains($"rejoin until {unreachable.NodeId}", StringComparison.Ordinal) == true,
            "the removed member names the member that it waits for");
        unreachable.Start();
        scenario.RunUntil(
            () => scenario.Cluster.IsRingStable && scenario.Cluster.View.Members[removed.NodeId] is { State: MemberState.Ready },
            "the removed member has rejoined");

        scenario.RunUntil(() => Keys.All(scenario.IsConverged), "every owner holds its keys");
        ReadAll(scenario);
    }

    private static IEnumerable<string> NewOwnersAfterRemoving(Scenario scenario, SimulatedNode dead)
    {
        var view = scenario.Cluster.View;
        var removed =
            RingPlans.Remove(view.Settings.Space, view.Settings.Quorum.Replicas, [.. view.Members.Values], view.Members[dead.NodeId]);
        return view.With([removed]).Ring.ReplicaMoves.NewOwners;
    }

    /// <summary>
    /// Requests a member's removal until it starts, as an operator would, because another ring change may still be in progress.
    /// </summary>
    private static void StartRemoval(
        Scenario scenario, SimulatedNode dead, bool isForced, IReadOnlyList<SimulatedNode>? others = null)
    {
        RingChangeResult? result = null;
        for (var tries = 0; tries < 20 && result is not RingChangeStarted; tries++)
        {
            result = scenario.Remove((others ?? scenario.Cluster.Nodes)[0], dead.NodeId, isForced);
            scenario.Run(TimeSpan.FromMilliseconds(500));
        }

        Assert.IsType<RingChangeStarted>(result);
    }

    private static void RunUntilRemoved(
        Scenario scenario, SimulatedNode dead, IReadOnlyList<SimulatedNode>? others = null) => scenario.RunUntil(
        () => (others ?? scenario.Cluster.Nodes).All(node => node.Engine!.Membership.Current is { Ring.IsChanging: false } view
            && view.Members[dead.NodeId] is { State: MemberState.Left, IsRemoved: true }),
        $"{dead.NodeId} is removed");

    /// <summary>Writes each key to all three replicas, so that one copy survives two failures.</summary>
    private static void WriteAll(Scenario scenario) => ManyKeys.WriteAll(scenario, Keys, quorum: 3);

    private static void ReadAll(Scenario scenario, string value = "1")
    {
        foreach (var node in scenario.Cluster.Nodes)
        {
            Assert.All(Keys, key => Assert.Equal([value], Scenario.ValuesOf(scenario.Execute(node, new ReadKey(key, null)).Versions)));
        }
    }
}
