using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Scenarios.MemberProgress;

namespace DaprDynamo.SimulationTests.Scenarios;

public class RingConfirmationTests
{
    [Fact]
    public void Members_whose_epoch_has_risen_for_another_reason_do_not_confirm_a_join()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { DownAfterMs = 60_000 }, nodes: 3);
        var (member, conditions) = (scenario.Cluster.Nodes[0], scenario.Cluster.Network.Conditions);
        var joiner = scenario.Join();
        var releaseGossip = conditions.Block((from, to, request) =>
            request is SyncMembers && (from == joiner.NodeId || to == joiner.NodeId)
            && PhaseOf(joiner, at: joiner) == ChangePhase.Copying);
        scenario.RunUntil(() => PhaseOf(joiner, at: joiner) == ChangePhase.Copying, "the join has begun, but is unknown to the members");

        var departed = new MemberRecord("gone", new("http://gone"), "default", MemberState.Left, Incarnation: 1, Version: 0, Tokens: []);
        scenario.Send(member, new SyncMembers(member.Engine!.ClusterId!, [], [departed.WithNextRingChangeStep()]));
        scenario.RunUntil(() => EpochOf(member) == EpochOf(joiner), "the epochs are equal");
        scenario.Run(TimeSpan.FromSeconds(3));

        Assert.Equal(ChangePhase.Copying, PhaseOf(joiner, at: joiner));
        releaseGossip();
        scenario.RunUntil(() => member.Engine!.Membership.Current.ReadPlacement.Members.Length == 4, "the node has joined");
    }

    [Fact]
    public void No_ring_change_starts_while_a_stalled_disk_delays_an_approved_one()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { DownAfterMs = 60_000 }, nodes: 5);
        var (first, second, network) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1], scenario.Cluster.Network);
        network.OnRequestSending = (_, _, request) => first.Disk.IsStalled |= request is PrepareChange;
        scenario.Leave(first);
        scenario.RunUntil(() => first.Disk.IsStalled, "the first leave is proposed");
        network.OnRequestSending = null;
        scenario.Run(TimeSpan.FromSeconds(1));

        scenario.Leave(second);
        scenario.Run(2 * RingChangeLeases.LeaseDuration);

        Assert.Equal(ChangePhase.None, PhaseOf(second, at: second));
        first.Disk.IsStalled = false;
        scenario.RunUntil(() => scenario.Cluster.Nodes[2].Engine!.Membership.Current.MemberIds.Length == 3, "both nodes have left");
    }

    private static ulong EpochOf(SimulatedNode node) => node.Engine!.Membership.Current.RingEpoch;
}
