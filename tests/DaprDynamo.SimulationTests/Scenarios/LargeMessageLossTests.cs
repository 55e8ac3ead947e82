using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A node that passes heartbeats but loses large messages must leave its keys to the other replicas.</summary>
public sealed class LargeMessageLossTests : IDisposable
{
    private static readonly byte[] LargeValue = new byte[50_000];
    private static readonly WriteKey Overwrite = WriteKey.Linearizable(Scenario.SomeKey, quorum: null, LargeValue, Condition.None);

    private readonly Scenario _scenario = Scenario.Start(new(), nodes: 4);

    private SimulatedNode Proposer => _scenario.NodeOf(_scenario.Cluster.View.ProposerOrderOf(Scenario.SomeKey)[0]);

    private SimulatedNode NonReplica => _scenario.PreferenceList[3];

    public void Dispose() => _scenario.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Proposer_that_loses_large_messages_is_replaced_until_they_pass_again(bool isOutbound)
    {
        var lossyId = Proposer.NodeId;
        _scenario.Cluster.Network.Conditions.LoseLargeMessages((from, to) => (isOutbound ? from : to) == lossyId);

        Assert.True(FailAndRetry(Overwrite).HasWritten);
        _scenario.Run(TimeSpan.FromSeconds(40));
        Assert.Equal([lossyId], FindNodesWithBrokenLinks());

        _scenario.Cluster.Network.Conditions.Heal();
        _scenario.Run(TimeSpan.FromSeconds(35));
        Assert.Equal(lossyId, _scenario.Execute(NonReplica, Overwrite).Coordinator);
    }

    [Fact]
    public void Strong_read_avoids_a_proposer_whose_large_responses_are_lost()
    {
        var lossyId = _scenario.Execute(NonReplica, Overwrite).Coordinator;
        _scenario.Cluster.Network.Conditions.LoseLargeMessages((from, _) => from == lossyId);

        Assert.Equal(OperationStatus.Found, FailAndRetry(new ReadKey(Scenario.SomeKey, Quorum: null) { IsLinearizable = true }).Status);
    }

    [Fact]
    public void Quorum_write_avoids_a_coordinator_that_loses_large_messages()
    {
        var lossyId = _scenario.PreferenceList[0].NodeId;
        _scenario.Cluster.Network.Conditions.LoseLargeMessages((_, to) => to == lossyId);

        Assert.True(FailAndRetry(WriteKey.Put(Scenario.SomeKey, null, LargeValue, VersionVector.Empty)).HasWritten);
    }

    [Fact]
    public void Large_write_that_times_out_on_stalled_disks_reports_no_broken_link()
    {
        foreach (var node in _scenario.Cluster.Nodes)
        {
            node.Disk.IsStalled = true;
        }

        FailAndRetry(Overwrite);

        Assert.Empty(FindNodesWithBrokenLinks());
    }

    [Fact]
    public void Node_with_only_one_peer_does_not_blame_itself()
    {
        _scenario.PreferenceList[1].Crash();
        _scenario.PreferenceList[2].Crash();
        var lossy = _scenario.PreferenceList[0];
        _scenario.Run(TimeSpan.FromSeconds(10));
        _scenario.Cluster.Network.Conditions.LoseLargeMessages((_, to) => to == lossy.NodeId);

        FailAndRetry(WriteKey.Put(Scenario.SomeKey, null, LargeValue, VersionVector.Empty));

        Assert.False(NonReplica.Engine!.Admin.GetHealth(NonReplica.NodeId)!.HasBrokenLink);
    }

    private OperationResult FailAndRetry(KeyOperation operation)
    {
        Assert.False(_scenario.Execute(NonReplica, operation).IsFinal);
        _scenario.Run(TimeSpan.FromSeconds(6));
        return _scenario.Execute(NonReplica, operation);
    }

    private IEnumerable<string> FindNodesWithBrokenLinks() =>
        _scenario.Cluster.View.MemberIds.Where(nodeId => NonReplica.Engine!.Admin.GetHealth(nodeId)!.HasBrokenLink);
}
