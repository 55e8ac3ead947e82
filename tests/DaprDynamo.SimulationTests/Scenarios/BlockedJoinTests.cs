using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A new node that cannot join must not block other ring changes.</summary>
public class BlockedJoinTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    [Fact]
    public void Member_replacement_that_cannot_start_does_not_block_other_ring_changes()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var stuck = StartImpossibleReplacement(scenario);

        var other = scenario.Join();

        scenario.RunUntil(() => IsReady(scenario, other), "the other has joined");
        Assert.Equal(MemberState.New, scenario.Cluster.View.Members[stuck.NodeId].State);
    }

    [Fact]
    public void Dead_joining_nodes_do_not_block_a_leave()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        foreach (var newcomer in Enumerable.Range(0, 5).Select(_ => StartImpossibleReplacement(scenario)).ToList())
        {
            scenario.Destroy(newcomer);
        }

        var leaver = scenario.Cluster.Nodes[3];
        scenario.Leave(leaver);

        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the member has left");
    }

    [Theory]
    [InlineData(Feature.Expiry, false)]
    [InlineData(MemberRecord.NewestFeatureOfThisRelease, true)]
    public void Waiting_node_joins_first_unless_its_release_is_too_old(Feature supportedFeature, bool joinsFirst)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        AnnounceWaitingNode(scenario, "node-8", supportedFeature);

        var reason = ProposeJoin(scenario, "node-9", MemberRecord.NewestFeatureOfThisRelease) ?? "";

        Assert.Equal(joinsFirst, reason.Contains("node-8 must join first", StringComparison.Ordinal));
    }

    [Fact]
    public void Two_nodes_of_an_older_release_do_not_admit_each_other()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        AnnounceWaitingNode(scenario, "node-9", Feature.Expiry);

        var reason = ProposeJoin(scenario, "node-8", Feature.Expiry);

        Assert.Contains("node-8 runs an older release", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Join_starts_without_the_vote_of_a_waiting_node_whose_release_is_too_old()
    {
        // The waiting node never responds and is never considered down, so a join that needs its vote cannot start.
        using var scenario = Scenario.Start(Engine with { DownAfterMs = int.MaxValue }, nodes: 3);
        var old = StartImpossibleReplacement(scenario);
        var record = scenario.Cluster.View.Members[old.NodeId].WithNextVersion() with { NewestSupportedFeature = Feature.Expiry };
        scenario.Destroy(old);
        Send(scenario, new SyncMembers(ClusterId: "given", Versions: [], Records: [record]));

        var joiner = scenario.Join();

        scenario.RunUntil(
            () => scenario.Cluster.View.Members.GetValueOrDefault(joiner.NodeId) is { State: MemberState.Pending }, "the join has started");
    }

    private static void AnnounceWaitingNode(Scenario scenario, string nodeId, Feature supportedFeature) =>
        Send(scenario, new SyncMembers(ClusterId: "given", Versions: [], Records: [RecordOf(nodeId, MemberState.New, supportedFeature)]));

    /// <summary>Asks the first node to approve a join, and returns the reason for its rejection.</summary>
    private static string? ProposeJoin(Scenario scenario, string nodeId, Feature supportedFeature)
    {
        var joining = RecordOf(nodeId, MemberState.Pending, supportedFeature);
        var response = Send(scenario, new PrepareChange(joining, "", IsForced: false) { RingEpoch = scenario.Cluster.View.RingEpoch });
        return Assert.IsType<ChangePrepared>(response).Reason;
    }

    private static PeerResponse Send(Scenario scenario, PeerRequest request) =>
        scenario.Invoke(scenario.Cluster.Nodes[0], node => node.Engine!.HandleAsync(request, Deadline.Never, CancellationToken.None));

    private static MemberRecord RecordOf(string nodeId, MemberState state, Feature supportedFeature) =>
        new(nodeId, new Uri($"http://{nodeId}"), "default", state, Incarnation: 1, Version: 1, Tokens: [])
        {
            NewestSupportedFeature = supportedFeature,
        };

    private static SimulatedNode StartImpossibleReplacement(Scenario scenario)
    {
        var stuck = scenario.Join(replaces: "node-1");
        scenario.RunUntil(
            () => scenario.Cluster.View.Members.GetValueOrDefault(stuck.NodeId) is { State: MemberState.New }, "the others know it");
        return stuck;
    }

    private static bool IsReady(Scenario scenario, SimulatedNode node) =>
        scenario.Cluster.View.Members.GetValueOrDefault(node.NodeId) is { State: MemberState.Ready, RingChangePhase: ChangePhase.None };
}
