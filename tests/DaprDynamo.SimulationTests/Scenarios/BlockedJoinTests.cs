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
    public void Replacement_does_not_wait_for_a_join_that_cannot_start()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var dead = scenario.Cluster.Nodes[3];
        scenario.Destroy(dead);
        var blocked = scenario.Join();
        scenario.Cluster.Network.Conditions.Block(
            (from, _, request) => from == blocked.NodeId && request is PrepareChange, isUnreachable: true);
        scenario.RunUntil(() => scenario.Cluster.View.Members.ContainsKey(blocked.NodeId), "the others know the blocked node");

        var replacement = scenario.Join(replaces: dead.NodeId);

        scenario.RunUntil(() => IsReady(scenario, replacement), "the replacement has joined");
        Assert.Equal(MemberState.New, scenario.Cluster.View.Members[blocked.NodeId].State);
    }

    [Fact]
    public void Replacement_names_the_setting_for_which_it_waits()
    {
        using var scenario = Scenario.Start(Engine with { DownAfterMs = 10_000 }, nodes: 3);
        var dead = scenario.Cluster.Nodes[2];
        scenario.Destroy(dead);

        var replacement = scenario.Join(replaces: dead.NodeId);

        scenario.RunUntil(() => IsReady(scenario, replacement) || IsCopyDelayed(), "the replacement waits or has joined");
        Assert.Contains(dead.NodeId, replacement.Engine!.Admin.RingChangeWaitReason, StringComparison.Ordinal);
        scenario.RunUntil(() => IsReady(scenario, replacement), "the replacement has joined");

        bool IsCopyDelayed() => scenario.Cluster.View.Members.GetValueOrDefault(replacement.NodeId)?.State == MemberState.Pending
            && replacement.Engine?.Admin.RingChangeWaitReason?.Contains("Dynamo:DownAfterSeconds", StringComparison.Ordinal) == true;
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

    [Fact]
    public void Waiting_node_with_a_lower_ID_joins_first()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        Send(scenario, new SyncMembers(ClusterId: "given", Versions: [], Records: [RecordOf("node-8", MemberState.New)]));

        var joining = RecordOf("node-9", MemberState.Pending);
        var response = Send(scenario, new PrepareChange(joining, "", IsForced: false) { Ring = scenario.Cluster.View.RingStep });

        Assert.Contains("node-8 must join first", Assert.IsType<ChangePrepared>(response).Reason, StringComparison.Ordinal);
    }

    private static PeerResponse Send(Scenario scenario, PeerRequest request) =>
        scenario.Invoke(scenario.Cluster.Nodes[0], node => node.Engine!.HandleAsync(request, Deadline.Never, CancellationToken.None));

    private static MemberRecord RecordOf(string nodeId, MemberState state) =>
        new(nodeId, new Uri($"http://{nodeId}"), "default", state, Incarnation: 1, Version: 1, Tokens: [])
        {
            NewestSupportedFeature = Feature.Release9,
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
