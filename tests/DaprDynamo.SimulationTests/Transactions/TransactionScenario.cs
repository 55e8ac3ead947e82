using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Paxos;
using DaprDynamo.SimulationTests.Scenarios;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>Runs transactions, or single steps as a coordinator would, in a <see cref="Scenario"/>.</summary>
internal static class TransactionScenario
{
    internal static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(5);

    internal static TransactionOperation Put(Key key, string value, Condition? expected = null) =>
        new(key, TransactionVerb.Put, expected ?? Condition.None) { Value = Encoding.UTF8.GetBytes(value) };

    internal static TransactionOperation Get(Key key) => new(key, TransactionVerb.Get, Condition.None);

    internal static TransactionOperation Delete(Key key) => new(key, TransactionVerb.Delete, Condition.None);

    internal static TransactionOperation Check(Key key, Condition expected) => new(key, TransactionVerb.Check, expected);

    internal static Task<TransactionResult> TransactAsync(SimulatedNode at, Transaction transaction) =>
        at.Engine!.Keys.TransactAsync(transaction, response: null, Deadline.After(ClientTimeout, at.Clock!));

    internal static TransactionResult Transact(this Scenario scenario, SimulatedNode at, Transaction transaction) =>
        scenario.Invoke(at, node => TransactAsync(node, transaction));

    internal static TransactionResult Transact(this Scenario scenario, params TransactionOperation[] operations) =>
        scenario.Transact(scenario.AnyNode(), new Transaction([.. operations]));

    internal static StepReply Step(this Scenario scenario, TransactionStep step, SimulatedNode? at = null) => scenario.Invoke(
        at ?? scenario.AnyNode(), node => node.Engine!.Keys.ExecuteAsync(step, Deadline.After(ClientTimeout, node.Clock!), default)).Step
        ?? throw new InvalidOperationException($"{step} failed.");

    /// <summary>Locks a key with the intent to put a value.</summary>
    /// <returns>The intent's ID.</returns>
    internal static ulong Lock(this Scenario scenario, Key key, string value, Key anchor, ulong attemptId) =>
        scenario.Lock(new(key, attemptId, StartOrder: 1, [Put(key, value)], anchor));

    internal static ulong Lock(this Scenario scenario, WriteIntent step) => ((IntentWritten)scenario.Step(step)).IntentId;

    /// <returns>The attempt's ID.</returns>
    internal static ulong Begin(this Scenario scenario, Key anchor) => ((AttemptBegun)scenario.Step(new BeginAttempt(anchor))).AttemptId;

    /// <summary>Reads keys atomically, and returns each one's value, or "" if it has none.</summary>
    internal static string[] ReadAll(this Scenario scenario, params Key[] keys)
    {
        var records = scenario.Transact([.. keys.Select(Get)]).Records;
        return [.. keys.Select(key => string.Join('+', Scenario.ValuesOf(records[key])))];
    }

    /// <summary>Starts a client that sends one request after another, until the scenario ends.</summary>
    /// <returns>The growing list of its results.</returns>
    internal static List<OperationResult> Repeat(this Scenario scenario, SimulatedNode at, Func<SimulatedNode, Task<OperationResult>> send)
    {
        var results = new List<OperationResult>();
        _ = scenario.Invoke(at, node => Task.FromResult(LoopAsync(node)));
        return results;

        async Task LoopAsync(SimulatedNode node)
        {
            while (true)
            {
                results.Add(await send(node));
                await Task.Delay(TimeSpan.FromMilliseconds(1), node.Clock!);
            }
        }
    }

    /// <inheritdoc cref="Repeat"/>
    internal static List<OperationResult> RepeatTransaction(
        this Scenario scenario, SimulatedNode at, Func<IEnumerable<TransactionOperation>> next) =>
        scenario.Repeat(at, async node => (await TransactAsync(node, new([.. next()]))).Outcome);

    internal static int CountRegisterChanges(this Scenario scenario, Action run, Key? onlyOf = null)
    {
        var count = 0;
        foreach (var node in scenario.Cluster.Nodes)
        {
            node.Disk.RegisterChanged += (key, _, _) => count += onlyOf is null || key == onlyOf ? 1 : 0;
        }

        run();
        return count;
    }

    internal static SimulatedNode AnyNode(this Scenario scenario) => scenario.Cluster.Nodes.First(node => node.IsUp);

    internal static SimulatedNode[] ReplicasOf(this Scenario scenario, Key key) =>
        [.. scenario.Cluster.View.PreferenceListOf(key).ReplicaIds.Select(scenario.NodeOf)];

    /// <summary>Returns keys whose proposers all differ.</summary>
    internal static Key[] SpreadKeys(this Scenario scenario, int count) =>
        [.. ManyKeys.Of(100).DistinctBy(key => scenario.ReplicasOf(key)[0]).Take(count)];

    internal static bool IsAnyLocked(this Scenario scenario, IEnumerable<Key> keys) => keys.Any(key =>
        scenario.ReplicasOf(key).Any(node => node.IsUp && StoredRegisters.RegisterAt(node, key)?.Accepted?.Role is not null));
}
