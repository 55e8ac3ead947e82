using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>A leave starts, and all nodes but one witness are restored to a time before it. Then another leave starts.</summary>
public sealed class ConcurrentRingChangeMonitorTests : IDisposable
{
    private readonly Scenario _scenario = Scenario.Start(new());

    private SimulatedCluster Cluster => _scenario.Cluster;

    private SimulatedNode FirstLeaver => Cluster.Nodes[0];

    private SimulatedNode SecondLeaver => Cluster.Nodes[1];

    private SimulatedNode Witness => Cluster.Nodes[2];

    public void Dispose() => _scenario.Dispose();

    [Theory]
    [InlineData(ChangePhase.Copying, false)]
    [InlineData(ChangePhase.Copying, true)]
    [InlineData(ChangePhase.Switched, false)]
    [InlineData(ChangePhase.Switched, true)]
    public void Restore_excuses_a_second_change_only_if_no_voter_knew_of_the_first(ChangePhase phase, bool isWitnessAsked)
    {
        var monitor = _scenario.MonitorRingChanges();
        var restored = Cluster.Nodes.Except([Witness]).ToList();
        var secondLeave = _scenario.PlanLeave(SecondLeaver);
        StartLeaveAndRestore(restored, phase);

        StartSecondLeaveDespiteVotes(secondLeave, isWitnessAsked ? Cluster.Nodes : restored);
        _scenario.Run(TimeSpan.FromSeconds(1));

        Assert.Equal(2, Witness.Engine!.Membership.Current.ChangingMembers.Length);
        Assert.Equal(isWitnessAsked ? 1 : 0, monitor.Violations.Count);
    }

    private void StartLeaveAndRestore(List<SimulatedNode> nodes, ChangePhase phase)
    {
        var copies = nodes.ConvertAll(node => node.Disk.TakeSnapshot());
        var views = nodes.ConvertAll(node => node.Engine!.Membership.Current);
        _scenario.Leave(FirstLeaver);
        _scenario.RunUntil(() => Witness.RecordOf(FirstLeaver)?.RingChangePhase == phase, "the witness knows of the leave");

        Cluster.Network.Conditions.Block((from, to, _) => from == Witness.NodeId || to == Witness.NodeId);
        foreach (var (node, copy) in nodes.Zip(copies))
        {
            node.RestoreDisk(copy, isDeclared: true);
        }

        Cluster.OnRestored!(nodes, views);
        nodes.ForEach(node => node.Start());
        _scenario.RunUntil(() => Cluster.AllUp, "the restored nodes have started");
    }

    /// <summary>Plays the second leaver's part, because the engine would not proceed after the witness's rejection.</summary>
    private void StartSecondLeaveDespiteVotes(ClusterView planned, IEnumerable<SimulatedNode> voters)
    {
        var leaving = planned.Members[SecondLeaver.NodeId];
        var proposal = new PrepareChange(leaving, planned.Ring.NewRing.Digest, IsForced: false);
        foreach (var voter in voters)
        {
            Cluster.Network.OnRequestSending!(SecondLeaver.NodeId, voter.NodeId, proposal);
        }

        _scenario.Send(Witness, new SyncMembers(Witness.Engine!.ClusterId!, [], [leaving]) { SenderId = SecondLeaver.NodeId });
    }
}
