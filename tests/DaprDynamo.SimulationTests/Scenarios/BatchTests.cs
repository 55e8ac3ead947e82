using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>During failures and ring changes, each operation in a batch has the same outcome as it would have on its own.</summary>
public class BatchTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        TombstoneGraceMs = 1000,
    };

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(300);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Batch_succeeds_while_one_node_is_down(bool isNoticed)
    {
        using var scenario = Scenario.Start(Engine);
        var down = scenario.Cluster.Nodes[1];
        var at = scenario.Cluster.Nodes[3];
        RequireAll(OperationStatus.Created, Execute(scenario, at, Keys.Take(100).Select(Create)));
        down.Crash();
        scenario.Run(isNoticed ? TimeSpan.FromSeconds(5) : TimeSpan.Zero);

        RequireAll(OperationStatus.Found, Execute(scenario, at, Keys.Take(100).Select(Read)));
        RequireAll(OperationStatus.Created, Execute(scenario, at, Keys.Skip(100).Select(Create)));

        // Restart the crashed node, and check that it receives the writes that it missed.
        down.Start();
        scenario.RunUntil(() => down.IsUp && Keys.All(scenario.IsConverged), "all replicas are equal");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(40)]
    [InlineData(120)]
    public void Replica_crash_during_a_batch_loses_no_acknowledged_write(int responsesBefore)
    {
        using var scenario = Scenario.Start(Engine);
        var dying = scenario.Cluster.Nodes[1];
        var at = scenario.Cluster.Nodes[3];
        scenario.Cluster.Network.OnResponseSending = (nodeId, request, _) =>
        {
            if (nodeId != dying.NodeId || request is not (MergeReplica or CoordinateOperation))
            {
                return;
            }

            responsesBefore--;
            if (responsesBefore == 0)
            {
                // Simulate a crash in two steps: cut the node off from the network now, and kill it after the current simulator event,
                // which may still complete further responses.
                scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { nodeId });
                SynchronizationContext.Current!.Post(_ => dying.Crash(), null);
            }
        };

        var created = Execute(scenario, at, Keys.Select(Create));

        Assert.False(dying.IsUp);
        Assert.All(created, result => Assert.Contains(result.Status, new[] { OperationStatus.Created, OperationStatus.QuorumNotReached }));
        Assert.Contains(created, result => result.Status == OperationStatus.Created);
        var read = Execute(scenario, scenario.Cluster.Nodes[4], Keys.Select(Read));
        Assert.All(
            created.Zip(read),
            pair =>
                Assert.True(pair.First.Status != OperationStatus.Created || Scenario.ValuesOf(pair.Second.Versions).SequenceEqual(["1"])));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Coordinator_crash_during_a_batch_leaves_at_most_one_value_per_key()
    {
        using var scenario = Scenario.Start(Engine);
        var at = scenario.Cluster.Nodes[3];
        var left = 2;
        scenario.Cluster.Network.OnRequestArriving = request =>
        {
            if (request is not RequestBundle { Requests: [MergeReplica, ..] } || request.SenderId != at.NodeId)
            {
                return;
            }

            left--;
            if (left == 0)
            {
                at.Crash();
            }
        };
        Assert.ThrowsAny<Exception>(() => Execute(scenario, at, Keys.Select(Create)));

        at.Start();
        scenario.RunUntil(() => at.IsUp && Keys.All(scenario.IsConverged), "all replicas are equal");

        Assert.All(Execute(scenario, at, Keys.Select(Read)), result => Assert.InRange(result.Versions.Siblings.Length, 0, 1));
    }

    [Fact]
    public void Batch_read_merges_and_repairs_diverged_replicas()
    {
        using var scenario = Scenario.Start(Engine with { SloppyQuorum = false, ExchangeIntervalMs = 600_000 });
        var away = scenario.Cluster.Nodes[1];
        var at = scenario.Cluster.Nodes[3];
        var created = Execute(scenario, at, Keys.Select(Create));
        RequireAll(OperationStatus.Created, created);
        away.Crash();
        RequireAll(
            OperationStatus.Written,
            Execute(scenario, at, Keys.Zip(created, (key, result) => WriteKey.Put(key, null, "2"u8.ToArray(), result.CausalContext))));
        away.Start();
        scenario.RunUntil(() => away.Engine is { NotServingReason: null }, "the node serves");

        var read = Execute(scenario, away, Keys.Select(key => new ReadKey(key, 3)));

        Assert.All(read, result => Assert.Equal(["2"], Scenario.ValuesOf(result.Versions)));
        scenario.RunUntil(() => Keys.All(scenario.IsConverged), "all replicas are equal");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Batches_succeed_during_a_join()
    {
        using var scenario = Scenario.Start(Engine);
        var written = Execute(scenario, scenario.Cluster.Nodes[0], Keys.Select(Create));
        var joining = scenario.Join();
        for (var round = 0; joining.Engine?.NotServingReason is not null || joining.Engine is null || round < 20; round++)
        {
            var at = scenario.Cluster.Nodes[round % 5];
            written = Execute(
                scenario, at,
                Keys.Zip(written, (key, last) => WriteKey.Put(key, null, Encoding.UTF8.GetBytes($"{round}"), last.CausalContext)));
            RequireAll(OperationStatus.Written, written);
            Assert.All(
                Execute(scenario, scenario.Cluster.Nodes[(round + 1) % 5], Keys.Select(Read)),
                result => Assert.Equal([$"{round}"], Scenario.ValuesOf(result.Versions)));
            scenario.Run(TimeSpan.FromMilliseconds(50));
        }
    }

    private static KeyOperation Create(Key key) => WriteKey.Create(key, null, "1"u8.ToArray());

    private static KeyOperation Read(Key key) => new ReadKey(key, null);

    private static void RequireAll(OperationStatus status, IReadOnlyList<OperationResult> results) =>
        Assert.Equal([status], results.Select(result => result.Status).Distinct());

    private static IReadOnlyList<OperationResult> Execute(
        Scenario scenario, SimulatedNode at, IEnumerable<KeyOperation> operations) => scenario.Invoke(at, node =>
        node.Engine!.Keys.ExecuteAllAsync(
            [.. operations], long.MaxValue, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), CancellationToken.None));
}
