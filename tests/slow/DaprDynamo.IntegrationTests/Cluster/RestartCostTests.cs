using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Limits the bytes that real nodes read for a restart and its repairs, which must not follow the size of the store.</summary>
[Trait("Tier", "Release")]
public sealed class RestartCostTests
{
    private const int StoredMiB = 48;
    private const int ValuesPerMiB = 8;
    private const int MissedWrites = 200;

    // Each node's check for corruption after its start, and the index pages of the missed writes.
    private const int BudgetMiB = 24;

    [Fact]
    public async Task Restart_and_repair_do_not_read_the_stored_values()
    {
        Needs.Linux("it reads the I/O counters of a process");
        await using var cluster = await NodeCluster.StartAsync(new() { MoreArguments = ["--Dynamo:Partitions=16"] });
        var whileEmpty = await MeasureRestartAsync(cluster, "first/");

        await CreateAsync(cluster, "large/", StoredMiB * ValuesPerMiB, new string('v', (1 << 20) / ValuesPerMiB), quorum: 3);

        // Empty the write-ahead logs, so that no flush falls into the measurement.
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        await cluster.StartAllAsync();
        var whileFull = await MeasureRestartAsync(cluster, "second/");

        Assert.InRange(whileFull, 1, whileEmpty + ((long)BudgetMiB << 20));
    }

    private static async Task<long> MeasureRestartAsync(NodeCluster cluster, string prefix)
    {
        var restarted = cluster.Nodes[^1];
        await restarted.KillAsync();
        await CreateAsync(cluster, prefix, MissedWrites, "small", quorum: 2);
        var before = cluster.Nodes.Sum(node => node.ReadSizeBytes);
        await restarted.RestartAsync();
        return cluster.Nodes.Sum(node => node.ReadSizeBytes) - before;
    }

    private static async Task CreateAsync(NodeCluster cluster, string prefix, int count, string value, int quorum)
    {
        foreach (var number in Enumerable.Range(0, count))
        {
            var address = new Uri(cluster.Nodes[0].Address, $"/v1/{prefix}{number}?quorum={quorum}");
            using var response = await cluster.Http.PostAsJsonAsync(address, new { value });
            response.EnsureSuccessStatusCode();
        }
    }
}
