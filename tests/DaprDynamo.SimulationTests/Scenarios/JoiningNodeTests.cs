using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>The conditions that a joining node waits for.</summary>
public class JoiningNodeTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 1_000,
        HeartbeatTimeoutMs = 500,
        MembershipSyncTimeoutMs = 2_000,
    };

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(40);

    /// <summary>
    /// The join must succeed although the members reject the new node's requests at first, until gossip has told them about it.
    /// </summary>
    [Fact]
    [Trait("Tier", "CI")]
    public void New_node_joins_even_if_the_cluster_is_unreachable_at_first()
    {
        using var scenario = Scenario.Start(Engine);
        ManyKeys.WriteAll(scenario, Keys);
        var others = scenario.Cluster.Nodes.Select(node => node.NodeId).ToHashSet(StringComparer.Ordinal);
        var newcomer = scenario.Join();
        var heal = scenario.Cluster.Network.Conditions.Cut(others, new HashSet<string>(StringComparer.Ordinal) { newcomer.NodeId });
        scenario.Run(TimeSpan.FromMilliseconds(2 * Engine.MembershipSyncTimeoutMs));
        Assert.NotNull(newcomer.Engine!.NotServingReason);

        heal();
        // Add latency, so that it takes a while until all members know the new node.
        scenario.Cluster.Network.Conditions.AddLatency(newcomer.NodeId, TimeSpan.FromMilliseconds(100));
        scenario.RunUntil(() => newcomer.Engine!.NotServingReason is null, "the newcomer serves");

        Assert.All(Keys, key => Assert.Equal(OperationStatus.Found, scenario.Execute(newcomer, new ReadKey(key, null)).Status));
    }

    [Fact]
    public void Join_waits_until_the_members_have_persisted_the_ring_change()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        var member = scenario.Cluster.Nodes[0];
        member.Disk.IsFull = true;
        var newcomer = scenario.Join();
        scenario.Run(TimeSpan.FromSeconds(30));
        Assert.Equal(ChangePhase.Copying, newcomer.Engine!.Membership.Current.Members[newcomer.NodeId].RingChangePhase);
        Assert.Contains("failed to save the ring change", newcomer.Engine!.Admin.RingChangeWaitReason, StringComparison.Ordinal);

        member.Disk.IsFull = false;
        scenario.RunUntil(
            () => newcomer.Engine!.Membership.Current.Members[newcomer.NodeId] is { State: MemberState.Ready, RingChangePhase: ChangePhase.None },
            "the newcomer is ready");
    }
}
