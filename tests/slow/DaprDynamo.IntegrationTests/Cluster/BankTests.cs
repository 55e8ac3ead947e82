using System.Text.RegularExpressions;
using DaprDynamo.Client;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Moves money between accounts in transactions while nodes are killed and frozen.</summary>
[Trait("Tier", "Release")]
public sealed partial class BankTests(ITestOutputHelper output)
{
    [Fact]
    public Task Money_is_conserved_while_a_node_is_killed_and_another_frozen() => RunAsync(nodeCount: 3, faultCount: 2);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public Task Money_is_conserved_through_many_kills_and_freezes(int nodeCount) => RunAsync(nodeCount, faultCount: 20);

    private async Task RunAsync(int nodeCount, int faultCount)
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = nodeCount, UsesProductTimeouts = true });
        List<string> nodes = [.. cluster.Nodes.Select(static node => node.Address.GetLeftPart(UriPartial.Authority))];
        var client = new DaprDynamoClient(cluster.Http, new DaprDynamoClientOptions { Nodes = nodes, TimeoutMs = 60_000 });
        var load = new BankLoad(client, output);
        try
        {
            await load.RunDuringAsync(() => InjectFaultsAsync(cluster, faultCount, load));
        }
        finally
        {
            output.WriteLine(cluster.Output(20));
        }

        // Wait first, because a read would itself remove the intents that it meets.
        await WaitUntilIdleAsync(cluster);
        await load.AssertBalancesMatchLedgerAsync();
    }

    private static async Task InjectFaultsAsync(NodeCluster cluster, int count, BankLoad load)
    {
        var random = new Random(TestSeed.Value);
        for (var fault = 0; fault < count; fault++)
        {
            await load.WaitForProgressAsync();
            var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            if (fault % 2 == 0)
            {
                await node.KillAsync();
                await load.WaitForProgressAsync();
                await node.RestartAsync();
            }
            else
            {
                node.Freeze();
                await load.WaitForProgressAsync();
                node.Thaw();
            }
        }

        await load.WaitForProgressAsync();
    }

    /// <summary>Waits until no node writes to its disk during a long poll of one second, and none has an intent.</summary>
    private static Task WaitUntilIdleAsync(NodeCluster cluster)
    {
        return Poll.UntilAsync(IsIdleAsync, () => $"The cluster has intents, or keeps writing.\n{cluster.Output(20)}");

        async ValueTask<bool> IsIdleAsync()
        {
            var before = LastWriteTime();
            using var poll = await cluster.Http.GetAsync(new Uri(cluster.Nodes[0].Address, "/v1/absent?wait=1"));
            var metrics = await Task.WhenAll(cluster.Nodes.Select(node => cluster.Http.GetStringAsync(new Uri(node.Address, "/metrics"))));
            return LastWriteTime() == before && Array.TrueForAll(metrics, NoIntents().IsMatch);
        }

        DateTime LastWriteTime() =>
            cluster.Nodes.SelectMany(static node => Directory.GetFiles(node.DataDirectory)).Max(File.GetLastWriteTimeUtc);
    }

    [GeneratedRegex(@"^dynamo_transactions_intents\{[^}]*\} 0\b", RegexOptions.Multiline)]
    private static partial Regex NoIntents();
}
