using System.Text;
using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>The writes of a batch to one key apply in order, whichever node receives the batch, and whatever fails.</summary>
public class BatchOrderTests
{
    private const int WriteCount = 200;

    [Fact]
    public void Appends_apply_in_order_and_share_proposals()
    {
        using var scenario = Scenario.Start(new());
        var responseCount = 0;
        scenario.Cluster.Network.OnResponseSending = (_, request, _) => responseCount += request is AcceptRequest ? 1 : 0;
        var key = ManyKeys.Of(1)[0];

        foreach (var at in scenario.Cluster.Nodes)
        {
            responseCount = 0;
            var results = Execute(scenario, at, [Overwrite(key, "[]"), .. Appends(key).Select(WithoutReceipt)]);

            Assert.All(results, result => Assert.True(result.HasWritten));
            Assert.Equal(Enumerable.Range(0, WriteCount), ReadAppended(scenario, at, key));
            Assert.InRange(responseCount, 1, WriteCount / 4);
        }
    }

    [Fact]
    public void Quorum_writes_and_linearizable_writes_apply_in_order()
    {
        using var scenario = Scenario.Start(new());
        var key = ManyKeys.Of(1)[0];
        KeyOperation[] round = [WriteKey.Create(key, null, "1"u8.ToArray()), Overwrite(key, "2"), WriteKey.Delete(key, null, seen: null)];

        var results = Execute(scenario, scenario.Cluster.Nodes[0], [.. round, .. round]);

        OperationStatus[] statuses = [OperationStatus.Created, OperationStatus.Written, OperationStatus.Deleted];
        Assert.Equal([.. statuses, .. statuses], results.Select(result => result.Status));
    }

    [Fact]
    public void Writes_after_a_failed_one_are_not_started_on_its_key_only()
    {
        using var scenario = Scenario.Start(new());
        var keys = ManyKeys.Of(2);
        var at = scenario.Cluster.Nodes[0];
        var late = Overwrite(keys[0], "[2]") with { NotAfterMs = 1 };

        var results = Execute(scenario, at, [Overwrite(keys[0], "[1]"), late, Overwrite(keys[0], "[3]"), Overwrite(keys[1], "[4]")]);

        Assert.Equal(
            [OperationStatus.Written, OperationStatus.TooLate, OperationStatus.StillQueued, OperationStatus.Written],
            results.Select(result => result.Status));
        Assert.Equal([1], ReadAppended(scenario, at, keys[0]));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public void Retry_after_the_proposer_has_crashed_applies_each_write_once_in_order(int acceptsBefore)
    {
        using var scenario = Scenario.Start(new());
        var key = ManyKeys.Of(1)[0];
        var proposerId = Execute(scenario, scenario.Cluster.Nodes[0], [Overwrite(key, "[]")])[0].Coordinator;
        var proposer = scenario.Cluster.Nodes.Single(node => node.NodeId == proposerId);
        var at = scenario.Cluster.Nodes.First(node => node != proposer);
        scenario.Cluster.Network.OnResponseSending = (_, request, _) =>
        {
            acceptsBefore -= request is AcceptRequest ? 1 : 0;
            if (acceptsBefore == 0 && proposer.IsUp)
            {
                proposer.Crash();
            }
        };

        Execute(scenario, at, Appends(key));
        scenario.Run(TimeSpan.FromSeconds(10));
        var applied = ReadAppended(scenario, at, key);
        Execute(scenario, at, Appends(key));

        Assert.False(proposer.IsUp);
        Assert.Equal(Enumerable.Range(0, applied.Count), applied);
        Assert.Equal(Enumerable.Range(0, WriteCount), ReadAppended(scenario, at, key));
    }

    private static WriteKey Overwrite(Key key, string json) =>
        WriteKey.Linearizable(key, null, Encoding.UTF8.GetBytes(json), Condition.None);

    private static List<KeyOperation> Appends(Key key) => [.. Enumerable.Range(0, WriteCount).Select(i => Append(key, i))];

    private static KeyOperation WithoutReceipt(KeyOperation write) => (WriteKey)write with { IdempotencyIdentity = default };

    private static WriteKey Append(Key key, int number)
    {
        var json = Encoding.UTF8.GetBytes($$"""[{"op":"add","path":"/-","value":{{number}}}]""");
        return Overwrite(key, "0").WithPatch(Patch.Parse(PatchFormat.JsonPatch, json)) with
        {
            IdempotencyIdentity = new((ulong)number + 1, 1),
        };
    }

    private static List<int> ReadAppended(Scenario scenario, SimulatedNode at, Key key)
    {
        var read = Execute(scenario, at, [new ReadKey(key, null) { IsLinearizable = true }])[0];
        return JsonSerializer.Deserialize<List<int>>(read.Versions.Siblings.Single().Value.Span)!;
    }

    private static IReadOnlyList<OperationResult> Execute(Scenario scenario, SimulatedNode at, List<KeyOperation> operations) =>
        scenario.Invoke(at, node => node.Engine!.Keys.ExecuteAllAsync(
            operations, long.MaxValue, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), CancellationToken.None));
}
