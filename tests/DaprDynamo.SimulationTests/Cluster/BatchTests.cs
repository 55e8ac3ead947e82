using System.Globalization;
using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Runs batch operations on real threads, to find race conditions that the single-threaded simulator cannot produce.</summary>
public class BatchTests
{
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 100).Select(number => Key.FromText($"key {number}"))];

    [Fact]
    public async Task Batch_sends_only_a_few_messages_to_each_node()
    {
        await using var cluster = await LinkedCluster.StartAsync();

        // Run one batch as a warm-up. During JIT compilation, the first requests of a batch would be sent before the later ones are ready
        // to share a message with them.
        await ExecuteAsync(cluster, "node-1", [.. Keys.Select(key => Create(Key.FromText($"first {key}"), "1"))]);
        cluster.Sent.Clear();

        var created = await ExecuteAsync(cluster, "node-1", [.. Keys.Select(key => Create(key, "1"))]);
        Assert.All(created, result => Assert.Equal(OperationStatus.Created, result.Status));
        Assert.InRange(CountDataMessages(cluster), 1, 80);

        cluster.Sent.Clear();
        var read = await ExecuteAsync(cluster, "node-2", [.. Keys.Select(key => new ReadKey(key, null))]);
        Assert.All(read, result => Assert.Equal(["1"], LinkedCluster.ValuesOf(result)));
        // Unless requests to the same node were combined, the reads would need more than 100 messages. The limit allows for hedged reads on
        // a busy machine.
        Assert.InRange(CountDataMessages(cluster), 1, 40);
    }

    [Fact]
    public async Task Each_operation_of_a_batch_has_its_own_result()
    {
        await using var cluster = await LinkedCluster.StartAsync(nodes: 3);
        var first = Assert.Single(await ExecuteAsync(cluster, "node-1", [Create(Keys[0], "1")]));

        var results = await ExecuteAsync(
            cluster,
            "node-2",
            [
                new ReadKey(Keys[0], null),
                new ReadKey(Keys[1], null),
                Create(Keys[0], "2"),
                Create(Keys[2], "3"),
                WriteKey.Delete(Keys[3], null, null),
                WriteKey.Linearizable(Keys[4], null, "5"u8.ToArray(), Condition.NoValue),
                WriteKey.Linearizable(Keys[5], null, "6"u8.ToArray(), Condition.AnyValue),
            ]);

        Assert.Equal(
            [
                OperationStatus.Found, OperationStatus.NotFound, OperationStatus.AlreadyExists, OperationStatus.Created,
                OperationStatus.NotFound, OperationStatus.Created,
                OperationStatus.ConditionFailed,
            ],
            results.Select(result => result.Status));
        Assert.Equal(first.CausalContext, results[0].CausalContext);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Concurrent_batches_from_many_clients_lose_no_write()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 16).Select(client => Task.Run(async () =>
        {
            var clocks = new VersionVector?[Keys.Length];
            var nodeId = $"node-{(client % 5) + 1}";
            for (var round = 0; round < 20; round++)
            {
                var results = await ExecuteAsync(
                    cluster,
                    nodeId,
                    [.. Keys.Select((key, i) => WriteKey.Put(Of(key, client), null, Text(round), clocks[i] ?? VersionVector.Empty))]);
                Assert.All(results, result => Assert.Equal(OperationStatus.Written, result.Status));
                clocks = [.. results.Select(result => result.CausalContext)];
            }
        })));

        for (var client = 0; client < 16; client++)
        {
            var read = await ExecuteAsync(cluster, "node-3", [.. Keys.Select(key => new ReadKey(Of(key, client), null))]);
            Assert.All(read, result => Assert.Equal(["19"], LinkedCluster.ValuesOf(result)));
        }

        static Key Of(Key key, int client) => Key.FromText($"{key} of {client}");
    }

    [Fact]
    public async Task Batch_omits_read_results_that_exceed_the_response_size_limit()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var large = new string('v', 100_000);
        await ExecuteAsync(cluster, "node-1", [.. Keys.Select(key => Create(key, large))]);
        var remaining = Keys.ToList();
        for (var batches = 0; remaining.Count > 0; batches++)
        {
            Assert.InRange(batches, 0, 20);
            var results = await ExecuteAsync(
                cluster, "node-2", [.. remaining.Select(key => new ReadKey(key, null))], maxReadSizeBytes: 1_000_000);

            Assert.All(
                results,
                result => Assert.True(result.Status == OperationStatus.LeftOut || LinkedCluster.ValuesOf(result).SequenceEqual([large])));
            Assert.Equal(OperationStatus.Found, results[0].Status);
            remaining = [.. remaining.Where((_, i) => results[i].Status == OperationStatus.LeftOut)];
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Batch_read_succeeds_while_a_member_hangs()
    {
        await using var cluster = await LinkedCluster.StartAsync(options: LinkedCluster.Strict with { HeartbeatTimeoutMs = 500 });
        await ExecuteAsync(cluster, "node-1", [.. Keys.Select(key => Create(key, "1"))]);
        cluster.Hanging.Add("node-3");

        var read = await ExecuteAsync(cluster, "node-2", [.. Keys.Select(key => new ReadKey(key, null))]);

        Assert.All(read, result => Assert.Equal(["1"], LinkedCluster.ValuesOf(result)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Forwarded_reads_of_large_values_are_split_over_several_responses()
    {
        await using var cluster = await LinkedCluster.StartAsync(nodes: 3);
        var large = new string('v', 700_000);
        var keys = Keys.Take(40).ToList();
        await ExecuteAsync(cluster, "node-1", [.. keys.Select(key => Create(key, large))]);
        var largestBytes = 0L;
        cluster.InterceptResponse = response =>
        {
            var sizeBytes = response is ResponseBundle bundle
                ? bundle.Responses.OfType<OperationCoordinated>().Sum(ResponseBundle.SizeBytesOf)
                : 0;
            InterlockedMax(ref largestBytes, sizeBytes);
            return response;
        };

        var read = await ExecuteAsync(cluster, "node-1", [.. keys.Select(key => new ReadKey(key, null) { IsLinearizable = true })]);

        Assert.All(read, result => Assert.Equal([large], LinkedCluster.ValuesOf(result)));
        Assert.InRange(largestBytes, 1, 5_000_000);

        static void InterlockedMax(ref long largest, long size)
        {
            for (var before = Interlocked.Read(ref largest); size > before; before = Interlocked.Read(ref largest))
            {
                Interlocked.CompareExchange(ref largest, size, before);
            }
        }
    }

    private static int CountDataMessages(LinkedCluster cluster) =>
        cluster.Sent.Count(sent => sent.Request is RequestBundle or ReadReplica or MergeReplica or CoordinateOperation);

    private static WriteKey Create(Key key, string value) => WriteKey.Create(key, null, Encoding.UTF8.GetBytes(value));

    private static byte[] Text(int number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    private static Task<IReadOnlyList<OperationResult>> ExecuteAsync(
        LinkedCluster cluster, string nodeId, IReadOnlyList<KeyOperation> operations, long maxReadSizeBytes = long.MaxValue) =>
        cluster[nodeId].Keys.ExecuteAllAsync(
            operations, maxReadSizeBytes, Deadline.After(TestTimeout.Max, TimeProvider.System), CancellationToken.None);
}
