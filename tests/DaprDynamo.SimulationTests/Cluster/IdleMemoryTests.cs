using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Only a running operation may hold a value, because only its memory is reserved.</summary>
public class IdleMemoryTests
{
    private static readonly StorageNodeOptions Engine = new() { MessageLifetimeMs = 20_000 };

    // Larger than the results that a node keeps for duplicate requests, which have their own limit.
    private static readonly string Text = new('v', new CapacityLimits().MaxDeduplicationValuesSizeBytes + 1);
    private static readonly byte[] Value = Encoding.UTF8.GetBytes(Text);

    private static readonly Dictionary<string, Action<Scenario, SimulatedNode>> FaultsOfNode = new()
    {
        ["none"] = static (_, _) => { },
        ["crashed"] = static (_, node) => node.Crash(),
        ["frozen"] = static (_, node) => node.Process!.Pause(),
        ["disk full"] = static (_, node) => node.Disk.IsFull = true,
        ["disk failing"] = static (_, node) => node.Disk.AreWritesFailing = true,
        ["disk stalled"] = static (_, node) => node.Disk.IsStalled = true,
        ["prepares lost"] = Lose<PrepareRequest>,
        ["accepts lost"] = Lose<AcceptRequest>,
        ["commits lost"] = static (scenario, node) =>
        {
            Lose<CommitRequest>(scenario, node);
            Lose<CommitByIdRequest>(scenario, node);
        },
        ["merges lost"] = Lose<MergeReplica>,
        ["forwards lost"] = Lose<CoordinateOperation>,
    };

    public static IEnumerable<object[]> Faults => FaultsOfNode.Keys.SelectMany(static fault => (object[][])[[fault, 3], [fault, 5]]);

    /// <summary>With three nodes, every key loses its majority. With five, some do, and transactions span both kinds.</summary>
    [Theory]
    [MemberData(nameof(Faults))]
    [Trait("Tier", "CI")]
    public void Idle_node_holds_no_value_after_two_of_its_peers_have_failed(string fault, int nodeCount)
    {
        using var scenario = Scenario.Start(Engine, nodeCount);
        var healthy = scenario.Cluster.Nodes.SkipLast(2).ToList();
        var keys = ManyKeys.Of(24);
        scenario.ExecuteAll(keys.Select(key => (healthy[0], (KeyOperation)Overwrite(key))));

        // The coordinator of these intents never decides.
        foreach (var key in keys.Take(4))
        {
            scenario.Lock(key, Text, anchor: keys[^1], attemptId: 1);
        }

        scenario.Cluster.Nodes.TakeLast(2).ToList().ForEach(node => FaultsOfNode[fault](scenario, node));
        SendEveryKindOfRequest(scenario, healthy[0], [.. keys.Skip(4)]);
        scenario.Run(TimeSpan.FromSeconds(40));

        AssertNoValueIsRetained(scenario, healthy);
    }

    [Fact]
    public void Decided_transaction_drops_its_values_while_it_is_stuck_and_still_takes_effect()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var keys = scenario.SpreadKeys(3);
        var heal = scenario.Cluster.Network.Conditions.Block(static (_, _, request) =>
            request.Unbundle().Any(static part => part is CoordinateOperation { Operation: Resolve or AskOutcome }));
        scenario.Transact([.. keys.Select(static key => Put(key, Text))]);

        scenario.Run(TimeSpan.FromSeconds(40));
        Assert.True(scenario.IsAnyLocked(keys));
        AssertNoValueIsRetained(scenario, scenario.Cluster.Nodes);

        heal();
        scenario.RunUntil(() => !scenario.IsAnyLocked(keys), "the transaction has ended");
        Assert.Equal([Text, Text, Text], scenario.ReadAll(keys));
    }

    [Fact]
    public void Search_finds_the_value_of_a_running_operation()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var proposer = scenario.PreferenceList[0];
        scenario.PreferenceList.Skip(1).ToList().ForEach(node => Lose<AcceptRequest>(scenario, node));

        _ = scenario.Invoke(
            proposer, node => Task.FromResult(node.Engine!.Keys.ExecuteAsync(Overwrite(Scenario.SomeKey), Deadline.Never, default)));
        scenario.Run(TimeSpan.FromMilliseconds(100));

        Assert.NotEmpty(RetainedValues.Find(proposer.Engine!, Value));
    }

    private static void AssertNoValueIsRetained(Scenario scenario, IReadOnlyList<SimulatedNode> nodes)
    {
        // Recovery and repair keep retrying, so a running operation shows as a busy key, or as a path that comes and goes.
        var retained = FindValues();
        for (var sample = 0; sample < 20 && retained.Count > 0; sample++)
        {
            scenario.Run(TimeSpan.FromMilliseconds(730));
            retained.IntersectWith(FindValues());
        }

        Assert.True(retained.Count == 0, string.Join('\n', retained));

        HashSet<string> FindValues() =>
        [
            .. nodes.SelectMany(static node => RetainedValues.Find(node.Engine!, Value))
                .Where(static path => !path.Contains("._wakeTimesOfBusy.", StringComparison.Ordinal)),
        ];
    }

    private static void SendEveryKindOfRequest(Scenario scenario, SimulatedNode at, Key[] keys)
    {
        Func<Key, KeyOperation>[] kinds =
        [
            Overwrite,
            static key => new ReadKey(key, null) { IsLinearizable = true },
            static key => WriteKey.Linearizable(key, null, "small"u8.ToArray(), Condition.AnyValue),
            static key => new ReadKey(key, null),
            static key => WriteKey.Put(key, null, Value, VersionVector.Empty),
        ];
        foreach (var pair in keys.Chunk(2).Take(5))
        {
            scenario.Transact(at, new([Put(pair[0], Text), Put(pair[1], Text)]));
            scenario.Transact(at, new([Get(pair[0]), Get(pair[1])]));
        }

        foreach (var kind in kinds)
        {
            scenario.ExecuteAll(keys.Select(key => (at, kind(key))));
        }
    }

    private static WriteKey Overwrite(Key key) => WriteKey.Linearizable(key, quorum: null, Value, Condition.None);

    private static void Lose<TRequest>(Scenario scenario, SimulatedNode node) => scenario.Cluster.Network.Conditions.Block(
        (_, to, request) => to == node.NodeId && request.Unbundle().Any(static part => part is TRequest));
}
