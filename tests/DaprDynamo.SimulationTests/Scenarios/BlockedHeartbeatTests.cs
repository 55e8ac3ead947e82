using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Paxos;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Without heartbeats, a node has no reading of its peers' clocks, and can send them no proposal.</summary>
public sealed class BlockedHeartbeatTests
{
    [Fact]
    public void Recovery_raises_no_ballots_while_its_heartbeats_are_blocked()
    {
        using var scenario = Scenario.Start(new() { MessageLifetimeMs = 4_000 }, nodes: 3);
        var proposer = scenario.NodeOf(scenario.Cluster.View.ProposerOrderOf(Scenario.SomeKey)[0]);
        var conditions = scenario.Cluster.Network.Conditions;
        var passAccepts = conditions.Block(static (_, _, request) => request.Has<AcceptRequest>());
        scenario.Execute(proposer, WriteKey.Linearizable(Scenario.SomeKey, quorum: null, "1"u8.ToArray(), Condition.None));
        var passHeartbeats = conditions.Block((from, _, request) => from == proposer.NodeId && request is Ping, isUnreachable: true);
        scenario.Run(TimeSpan.FromSeconds(5));
        passAccepts();
        var before = StoredRegisters.RegisterAt(proposer, Scenario.SomeKey)!;

        scenario.Run(TimeSpan.FromSeconds(10));

        Assert.NotNull(before.Accepted);
        Assert.Equal(before.PromisedBallot, StoredRegisters.RegisterAt(proposer, Scenario.SomeKey)!.PromisedBallot);
        passHeartbeats();
        scenario.RunUntil(() => StoredRegisters.RegisterAt(proposer, Scenario.SomeKey)?.Accepted is null, "the proposal is recovered");
    }
}
