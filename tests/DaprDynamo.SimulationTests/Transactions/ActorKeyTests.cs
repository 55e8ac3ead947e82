using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>The keys of one Dapr actor prefer one proposer.</summary>
public class ActorKeyTests
{
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 20).Select(number => Key.FromText($"shop||cart||17||item-{number}"))];

    [Fact]
    public void Transaction_on_an_actor_has_one_proposer()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var proposerIds = new HashSet<string>();
        scenario.Cluster.Network.OnRequestSending = (from, _, request) =>
        {
            if (request is IAcceptorRequest or RequestBundle { Requests: [IAcceptorRequest, ..] })
            {
                proposerIds.Add(from);
            }
        };

        var result = scenario.Transact(scenario.AnyNode(), new Transaction([.. Keys.Select(key => Put(key, "1"))]));

        Assert.True(result.IsSuccess);
        Assert.Single(proposerIds);
    }

    [Fact]
    public void Actor_stays_writable_while_its_proposer_is_down()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 5);
        Assert.True(scenario.Transact([.. Keys.Select(key => Put(key, "1"))]).IsSuccess);

        scenario.ReplicasOf(Key.FromText("shop||cart||17"))[0].Crash();

        Assert.True(scenario.Transact([.. Keys.Select(key => Put(key, "2"))]).IsSuccess);
        Assert.Equal(["2"], scenario.ReadAll(Keys).Distinct());
    }
}
