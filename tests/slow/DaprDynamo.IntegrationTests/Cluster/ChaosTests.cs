using System.Globalization;
using System.Text.Json;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Kills and restarts nodes one at a time while clients write continuously.</summary>
/// <remarks>
/// Set <c>DYNAMO_TEST_KILLS</c> to change the number of kills, and <c>DYNAMO_TEST_SEED</c> to change which nodes are picked.
/// </remarks>
public sealed class ChaosTests(ITestOutputHelper output)
{
    private static readonly int Kills = int.Parse(
        Environment.GetEnvironmentVariable("DYNAMO_TEST_KILLS") ?? "4", CultureInfo.InvariantCulture);

    [Fact]
    public async Task No_acknowledged_write_is_lost_when_nodes_are_killed_and_one_loses_its_disk()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            Nodes = 5,
            Storage = "sqlite",
            // Hedges and timeouts make writes race with the kills in more ways.
            UsesProductTimeouts = true,
            MoreArguments = ["--Dynamo:ExchangeIntervalMs=3000"],
        });
        try
        {
            var writers = new SteadyWriters(cluster, clients: 4, keysPerClient: 25);
            using var stop = new CancellationTokenSource();
            var writing = writers.RunAsync(stop.Token);
            output.WriteLine($"{Kills} kills, seed {TestSeed.Value}");
            await KillAndRestartNodesAsync(cluster, writers, writing);
            await stop.CancelAsync();
            await writing;
            output.WriteLine(writers.Summary);

            await WaitForConvergenceAsync(cluster);
            Assert.Empty(await FindViolationsAsync(cluster, writers));
            var repairs = await CountReadRepairsAsync(cluster);
            await ReadAllAsync(cluster, writers.Keys);
            await ReadAllAsync(cluster, writers.Keys);
            Assert.Equal(repairs, await CountReadRepairsAsync(cluster));
        }
        finally
        {
            output.WriteLine(cluster.Output(linesOfEach: 40));
        }
    }

    /// <summary>Repeatedly kills and restarts a random node. Halfway through, one node restarts with an empty disk.</summary>
    private static async Task KillAndRestartNodesAsync(NodeCluster cluster, SteadyWriters writers, Task writing)
    {
        var random = new Random(TestSeed.Value);
        for (var kill = 1; kill <= Kills; kill++)
        {
            var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            var losesDisk = kill == (Kills + 1) / 2;
            if (losesDisk)
            {
                // Wait until all hints are delivered before erasing the disk. A write whose only copies are on this disk and in undelivered
                // hints could otherwise be lost.
                await WaitForHintDeliveryAsync(cluster);
            }

            await node.KillAsync();
            await WaitForWritesAsync(writers, writing, random.Next(1, 60));
            await node.RestartAsync(withEmptyDisk: losesDisk);
            await WaitForWritesAsync(writers, writing, random.Next(1, 60));
        }
    }

    /// <summary>Waits until <paramref name="count"/> more writes have been acknowledged.</summary>
    private static Task WaitForWritesAsync(SteadyWriters writers, Task writing, int count)
    {
        var enough = writers.Acknowledged + count;
        return Poll.UntilAsync(
            () =>
            {
                Assert.False(writing.IsCompleted, "The clients stopped.");
                return writers.Acknowledged >= enough;
            },
            () => $"Too few writes were acknowledged: {writers.Summary}",
            progress: () => writers.Acknowledged);
    }

    /// <summary>
    /// Waits until all hints are delivered and each node's latest anti-entropy exchange with every peer found no difference.
    /// </summary>
    private static async Task WaitForConvergenceAsync(NodeCluster cluster)
    {
        await WaitForHintDeliveryAsync(cluster);
        foreach (var node in cluster.Nodes)
        {
            var since = DateTimeOffset.UtcNow;
            await Poll.ForValueAsync(
                async () => (await StatsAsync(cluster, node)).GetProperty("antiEntropy").GetProperty("latest"),
                exchanges => exchanges.GetArrayLength() == 4 && exchanges.EnumerateArray().All(exchange =>
                    exchange.GetProperty("endedAt").GetDateTimeOffset() > since
                    && exchange.GetProperty("compared").GetInt32() > 0
                    && exchange.GetProperty("different").GetInt32() == 0),
                $"The replicas of {node.Id} still differ.");
        }
    }

    private static Task WaitForHintDeliveryAsync(NodeCluster cluster) => Poll.UntilAsync(
        async () =>
        {
            var pending = await Task.WhenAll(cluster.Nodes.Select(node => StatsAsync(cluster, node)));
            return pending.All(stats => !stats.GetProperty("hints").GetProperty("pending").EnumerateObject().Any());
        },
        () => $"Some hints were not delivered.\n{cluster.Output(20)}");

    /// <summary>Compares each replica's local record with the acknowledged writes, and describes every mismatch.</summary>
    private static async Task<List<string>> FindViolationsAsync(NodeCluster cluster, SteadyWriters writers)
    {
        var violations = new List<string>();
        foreach (var key in writers.Keys)
        {
            var replicas = 0;
            foreach (var node in cluster.Nodes)
            {
                var api = new KeyApi(cluster.Http, node.Address);
                var replica =
                    (await api.SendAsync(HttpMethod.Get, $"/admin/replica?key={Uri.EscapeDataString(key)}")).ShouldBeJson(200).Json;
                if (!replica.GetProperty("isReplica").GetBoolean())
                {
                    continue;
                }

                replicas++;
                List<JsonElement> values = replica.GetProperty("record") is { ValueKind: JsonValueKind.Object } record
                    ? [.. record.GetProperty("values").EnumerateArray()]
                    : [];
                if (writers.FindViolation(key, values) is { } violation)
                {
                    violations.Add($"{node.Id}: {violation}");
                }
            }

            Assert.Equal(3, replicas);
        }

        return violations;
    }

    private static Task ReadAllAsync(NodeCluster cluster, IReadOnlyCollection<string> keys) => Parallel.ForEachAsync(
        keys,
        new ParallelOptions { MaxDegreeOfParallelism = 8 },
        async (key, _) =>
        {
            foreach (var node in cluster.Nodes)
            {
                (await new KeyApi(cluster.Http, node.Address).GetAsync(key, "?quorum=3")).ShouldBeJson(200);
            }
        });

    private static async Task<long> CountReadRepairsAsync(NodeCluster cluster)
    {
        var stats = await Task.WhenAll(cluster.Nodes.Select(node => StatsAsync(cluster, node)));
        return stats.Sum(node => node.GetProperty("replication").GetProperty("repairs").GetProperty("read").GetInt64());
    }

    private static async Task<JsonElement> StatsAsync(NodeCluster cluster, NodeProcess node) =>
        (await new KeyApi(cluster.Http, node.Address).SendAsync(HttpMethod.Get, "/admin/stats")).ShouldBeJson(200).Json;
}
