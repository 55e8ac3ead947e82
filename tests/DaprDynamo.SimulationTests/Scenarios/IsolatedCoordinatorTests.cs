using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// Tests a key whose first replica receives requests but cannot send any of its own, as after a restart of its sidecar. Operations that
/// clients send to the other nodes must still succeed.
/// </summary>
public class IsolatedCoordinatorTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Operations_go_to_the_next_replica_when_the_first_cannot_reach_a_quorum(bool isSloppy)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { SloppyQuorum = isSloppy });
        var isolated = scenario.PreferenceList[0];
        var forwarder = scenario.PreferenceList[4];
        scenario.Cluster.Network.Conditions.NodeWithoutOutboundLinks = isolated.NodeId;
        scenario.Run(TimeSpan.FromSeconds(1));

        var written = scenario.Put(forwarder, "unconditional", VersionVector.Empty);

        Assert.Equal(OperationStatus.Written, written.Status);
        Assert.Equal(OperationStatus.Written, Overwrite(scenario, forwarder).Status);
        Assert.Equal(
            OperationStatus.Found, scenario.Execute(forwarder, new ReadKey(Scenario.SomeKey, null) { IsLinearizable = true }).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Write_fails_over_to_the_next_replica_before_the_first_knows_it_is_isolated(bool isConditional)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { HeartbeatIntervalMs = 20_000 });
        var isolated = scenario.PreferenceList[0];
        var forwarder = scenario.PreferenceList[4];
        scenario.Cluster.Network.Conditions.NodeWithoutOutboundLinks = isolated.NodeId;

        var result = isConditional
            ? Overwrite(scenario, forwarder)
            : scenario.Execute(forwarder, WriteKey.Create(Scenario.SomeKey, null, "1"u8.ToArray()));

        Assert.True(result.HasWritten, $"{result.Status}");
        Assert.Equal(scenario.PreferenceList[1].NodeId, result.Coordinator);
    }

    private static OperationResult Overwrite(Scenario scenario, SimulatedNode at) =>
        scenario.Execute(at, WriteKey.Linearizable(Scenario.SomeKey, null, "1"u8.ToArray(), Condition.None));
}
