using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>Tests what the engine reports about transactions.</summary>
public sealed class TransactionTraceTests
{
    private static readonly StorageNodeOptions Engine = new() { ExchangeIntervalMs = 3_600_000 };

    private readonly Recorder _recorder = new();

    [Fact]
    public void Each_proposer_of_a_round_has_its_own_duration()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(3);
        var (coordinator, free, blocked) = (scenario.ReplicasOf(keys[0])[0], keys[1], keys[2]);
        Observe(scenario, coordinator);

        // The intent of an abandoned transaction delays one key until its proposer has asked the anchor.
        scenario.Lock(blocked, "0", anchor: keys[0], attemptId: 77);
        Assert.True(scenario.Transact(coordinator, new([.. keys.Select(key => Put(key, "1"))])).IsSuccess);

        var intents = Assert.Single(_recorder.Transactions).Calls!.Current.Where(call => call.Step == TransactionPhase.Intent).ToList();
        Assert.Equal(
            [scenario.ReplicasOf(free)[0].NodeId, scenario.ReplicasOf(blocked)[0].NodeId],
            intents.OrderBy(call => call.Duration).Select(call => call.NodeId));
        Assert.Distinct(intents.Select(call => call.Duration));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(4, true)]
    public void Key_is_contended_only_if_several_clients_wait_for_its_lock(int clientCount, bool isContended)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var hot = Key.FromText("hot");
        var proposer = scenario.ReplicasOf(hot)[0];
        Observe(scenario, proposer);

        var clients = ManyKeys.Of(clientCount).Select(own => scenario.RepeatTransaction(proposer, () => [Put(own, "1"), Put(hot, "1")]))
            .ToList();
        scenario.RunUntil(() => clients.TrueForAll(results => results.Count >= 10), "ten transactions of each client");

        Assert.Equal(isContended ? [hot] : [], _recorder.Contended);
    }

    private void Observe(Scenario scenario, SimulatedNode node)
    {
        node.Observer = _recorder;
        node.Contention = _recorder;
        node.Crash();
        node.Start();
        scenario.Run(TimeSpan.FromSeconds(30));
    }

    private sealed class Recorder : IOperationObserver, IContentionObserver
    {
        internal List<OperationTrace> Transactions { get; } = [];

        internal HashSet<Key> Contended { get; } = [];

        public bool ShouldRecordCalls() => true;

        public void OnCompleted(OperationTrace trace)
        {
            if (trace.IsTransaction)
            {
                Transactions.Add(trace);
            }
        }

        public void OnContended(Key key) => Contended.Add(key);
    }
}
