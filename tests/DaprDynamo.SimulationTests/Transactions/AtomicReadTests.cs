using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Simulation.Time;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>A transaction without writes locks nothing, unless its keys keep changing.</summary>
public sealed class AtomicReadTests
{
    private static readonly StorageNodeOptions Engine = new();

    [Fact]
    public void Read_of_settled_and_absent_keys_writes_nothing_whoever_responds()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        Key[] keys = [.. ManyKeys.Of(40)];
        scenario.Transact([.. keys[..20].Select(key => Put(key, "1"))]);
        scenario.Run(TimeSpan.FromSeconds(1));

        // The second pass must ask another majority than the first.
        scenario.Cluster.Network.OnRequestSending = (_, _, request) =>
        {
            if (request.Unbundle().Any(part => part is CoordinateOperation { Operation: Observe { Operations.IsEmpty: false } }))
            {
                scenario.Cluster.Network.Conditions.Cut(new HashSet<string> { "node-2" }, new HashSet<string> { "node-3" });
            }
        };
        string[] values = [];
        var changes = scenario.CountRegisterChanges(() => values = scenario.ReadAll(keys));

        Assert.Equal([.. Enumerable.Repeat("1", 20), .. Enumerable.Repeat("", 20)], values);
        Assert.Equal(0, changes);
    }

    [Fact]
    public void Keys_that_expire_during_the_read_are_judged_at_one_moment()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        Key[] keys = [.. ManyKeys.Of(400)];
        var firstExpiryMs = SimulatedClock.UnixMsAt(scenario.Now) + 2_000;
        scenario.Transact([.. keys.Select((key, index) => Put(key, "1") with { ExpiresAtMs = firstExpiryMs + index })]);
        scenario.Run(TimeSpan.FromMilliseconds(firstExpiryMs + 100 - SimulatedClock.UnixMsAt(scenario.Now)));

        string[] values = [];
        var changes = scenario.CountRegisterChanges(() => values = scenario.ReadAll(keys));

        // Each expired key needs one proposal, so that no later read returns its value.
        var expiredCount = values.Count(value => value.Length == 0);
        Assert.InRange(expiredCount, 100, keys.Length - 1);
        Assert.Equal(values.Order(StringComparer.Ordinal), values);
        Assert.InRange(changes, 0, expiredCount * 2 * scenario.Cluster.Nodes.Count);
    }

    [Fact]
    public void Read_of_keys_that_keep_changing_succeeds_and_is_never_torn()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(3);
        var number = 0;
        foreach (var node in scenario.Cluster.Nodes)
        {
            scenario.RepeatTransaction(node, () =>
            {
                number++;
                return [.. keys.Select(key => Put(key, $"{number}"))];
            });
        }

        var reads = Enumerable.Range(0, 20).Select(_ => scenario.ReadAll(keys)).ToList();

        Assert.All(reads, values => Assert.Single(values.Distinct()));
        Assert.NotEqual(reads[0], reads[^1]);
    }
}
