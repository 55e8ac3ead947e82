using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using DaprDynamo.SimulationTests.Transactions;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Paxos;

public class BulkReadTests
{
    private static readonly StorageNodeOptions Engine = new() { ExchangeIntervalMs = 3_600_000, SloppyQuorum = false };
    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(155);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Each_peer_gets_one_message_and_nothing_is_written_even_after_a_restart(int nodes)
    {
        using var scenario = StartWithValues(nodes);
        var reader = scenario.Cluster.Nodes[0];
        reader.Crash();
        reader.Start();
        scenario.RunUntil(() => reader.Engine is { NotReadyReason: null }, "the node is ready");
        List<string> receiverIds = [];
        scenario.Cluster.Network.OnRequestSending = (_, to, request) =>
            receiverIds.AddRange(request is RequestBundle or IAcceptorRequest or CoordinateOperation ? [to] : []);

        var changeCount = scenario.CountRegisterChanges(() => Assert.Equal(["1"], ReadValues(scenario, reader).Distinct()));

        Assert.Equal(0, changeCount);
        Assert.Equal(scenario.Cluster.Nodes.Skip(1).Select(node => node.NodeId), receiverIds.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Read_finds_a_decided_transaction_that_is_not_committed_yet()
    {
        using var scenario = StartWithValues(nodes: 3);
        var (anchor, locked) = (Keys[0], Keys[1]);
        var attemptId = scenario.Begin(anchor);
        var intentId = scenario.Lock(locked, "2", anchor, attemptId);
        scenario.Step(new Decide(anchor, attemptId, StartOrder: 1, [Put(anchor, "2")]) { Intents = [new(locked, intentId)] });

        Assert.Equal(["2", "2", "1"], ReadValues(scenario, scenario.AnyNode()).Take(3));
    }

    [Fact]
    public void Quorum_reads_ask_one_peer_once()
    {
        using var scenario = StartWithValues(nodes: 3);
        var readCount = 0;
        scenario.Cluster.Network.OnRequestSending = (_, _, request) =>
            readCount += request is RequestBundle bundle ? bundle.Requests.OfType<ReadReplica>().Count() : 0;

        Assert.Equal(["1"], ReadValues(scenario, scenario.AnyNode(), isStrong: false).Distinct());
        Assert.Equal(Keys.Count, readCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replica_that_has_missed_a_write_does_not_return_its_own_value(bool isStrong)
    {
        using var scenario = StartWithValues(nodes: 3);
        var stale = scenario.ReplicasOf(Keys[0])[2];
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { stale.NodeId });
        scenario.Execute(scenario.ReplicasOf(Keys[0])[0], WriteKey.Linearizable(Keys[0], null, "2"u8.ToArray(), Condition.None));
        scenario.Run(TimeSpan.FromSeconds(6));
        scenario.Cluster.Network.Conditions.Isolate(null);
        scenario.Run(TimeSpan.FromSeconds(2));
        Assert.Equal(["1"], Scenario.ValuesOf(StoredPages.RecordOf(stale.Disk.DurableStore, Keys[0])!.Versions));

        Assert.Equal(["2", "1"], ReadValues(scenario, stale, isStrong).Take(2));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Expired_value_is_not_returned(bool isStrong)
    {
        using var scenario = StartWithValues(nodes: 3);
        var expiresAtMs = scenario.AnyNode().Engine!.ClusterTimeMs!.Value + 1000;
        scenario.Transact(Put(Keys[0], "2") with { ExpiresAtMs = expiresAtMs });
        scenario.Run(TimeSpan.FromSeconds(5));

        Assert.Equal(["", "1"], ReadValues(scenario, scenario.AnyNode(), isStrong).Take(2));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Frozen_replica_does_not_fail_the_reads(bool isStrong)
    {
        using var scenario = StartWithValues(nodes: 3);

        scenario.Cluster.Nodes[isStrong ? 2 : 1].Process!.Pause();

        Assert.Equal(["1"], ReadValues(scenario, scenario.Cluster.Nodes[0], isStrong).Distinct());
    }

    private static Scenario StartWithValues(int nodes)
    {
        var scenario = Scenario.Start(Engine, nodes);
        Assert.True(scenario.Transact([.. Keys.Select(key => Put(key, "1"))]).IsSuccess);
        scenario.Run(TimeSpan.FromSeconds(1));
        return scenario;
    }

    /// <returns>Each key's value, or "" if it has none.</returns>
    private static List<string> ReadValues(Scenario scenario, SimulatedNode at, bool isStrong = true)
    {
        KeyOperation[] reads = [.. Keys.Select(key => new ReadKey(key, Quorum: null) { IsLinearizable = isStrong })];
        var results = scenario.Invoke(
            at, node => node.Engine!.Keys.ExecuteAllAsync(reads, long.MaxValue, Deadline.After(ClientTimeout, node.Clock!), default));
        Assert.All(results, result => Assert.True(result.IsFinal, $"{result.Status}"));
        return [.. results.Select(result => string.Join('+', Scenario.ValuesOf(result.Versions)))];
    }
}
