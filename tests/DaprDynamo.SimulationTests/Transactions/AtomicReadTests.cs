using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Simulation.Time;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>A transaction without writes locks nothing, unless its keys keep changing.</summary>
public sealed class AtomicReadTests
{
    private static readonly StorageNodeOptions Engine = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Read_of_settled_and_absent_keys_writes_nothing_whoever_responds(bool hasOneNodeDroppedRegisters)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var dropped = new KeyStates { HighestDroppedBallotNumber = hasOneNodeDroppedRegisters ? 7UL : 0 };
        Assert.IsType<ReplicaMerged>(scenario.Send(scenario.NodeOf("node-3"), new PushPaxosState(dropped)));
        scenario.Run(TimeSpan.FromSeconds(2));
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
    public void Keys_with_one_expiry_vanish_together_although_the_coordinator_lags()
    {
        foreach (var offsetMs in Enumerable.Range(0, 10).Select(step => step * 50))
        {
            using var scenario = Scenario.Start(Engine, nodes: 3);
            var keys = scenario.SpreadKeys(3);
            var (coordinator, pair) = (scenario.ReplicasOf(keys[0])[0], keys[1..]);
            var expiresAtMs = SimulatedClock.UnixMsAt(scenario.Now) + 3_000 + offsetMs;
            scenario.Transact([.. pair.Select(key => Put(key, "1") with { ExpiresAtMs = expiresAtMs })]);
            scenario.Run(TimeSpan.FromMilliseconds(expiresAtMs - 800 - SimulatedClock.UnixMsAt(scenario.Now)));

            // Each node learns of the correction with its next heartbeats.
            foreach (var node in scenario.Cluster.Nodes.Except([coordinator]))
            {
                node.WallClock.Skew += TimeSpan.FromMilliseconds(900);
            }

            while (ReadLinearizable(scenario, coordinator, pair[0]) is not [])
            {
                scenario.Run(TimeSpan.FromMilliseconds(2));
            }

            var records = scenario.Transact(coordinator, new([.. pair.Select(Get)])).Records;
            Assert.DoesNotContain(records.Values, record => record.IsLive);
        }
    }

    [Fact]
    public void Oversized_read_stops_before_it_has_loaded_all_values()
    {
        using var scenario = Scenario.Start(Engine with { Capacity = new() { ConcurrentBatchOperations = 10 } }, nodes: 3);
        Key[] keys = [.. ManyKeys.Of(100)];
        scenario.Transact([.. keys.Select(key => Put(key, new string('x', 1_000)))]);
        scenario.Run(TimeSpan.FromSeconds(1));
        var sizeBytes = 0L;
        scenario.Cluster.Network.OnResponseSending = (_, _, response) => sizeBytes += ResponseBundle.SizeBytesOf(response);

        var result = scenario.Transact(scenario.AnyNode(), new([.. keys.Select(Get)]) { MaxReadSizeBytes = 15_000 });

        Assert.Equal(OperationStatus.LeftOut, result.Outcome.Status);
        Assert.InRange(sizeBytes, 1, 2 * 20_000);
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
