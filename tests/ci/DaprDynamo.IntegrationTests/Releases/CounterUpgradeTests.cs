using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Tests conditional writes under load while the cluster moves from per-key ballots to those of whole partitions.</summary>
[Trait("Check", "Release")]
public sealed class CounterUpgradeTests
{
    private const int Counters = 6;
    private const int Clients = 12;
    private const int IncrementsPerStage = 400;

    private readonly int[] _acknowledged = new int[Counters];
    private readonly int[] _unknown = new int[Counters];
    private int _total;

    [Fact]
    public async Task Counters_stay_exact_through_a_rolling_upgrade_under_load()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            Program = await ReleasedNode.GetAsync(Release.Of("0.3.0")),
        });
        List<string> nodes = [.. cluster.Nodes.Select(static node => node.Address.GetLeftPart(UriPartial.Authority))];
        var client = new DaprDynamoClient(cluster.Http, new DaprDynamoClientOptions { Nodes = nodes, TimeoutMs = 60_000 });
        for (var counter = 0; counter < Counters; counter++)
        {
            await client.OverwriteAsync(KeyOf(counter), 0);
        }

        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, Clients).Select(number => IncrementAsync(client, number % Counters, stop.Token)));
        try
        {
            foreach (var node in cluster.Nodes)
            {
                await WaitForIncrementsAsync(load);
                await node.StopAsync();
                node.Program = NodeClusterOptions.CurrentNodeProgram;
                await node.RestartAsync();
                await cluster.WaitForStableRingAsync();
            }

            await WaitForIncrementsAsync(load);
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }

        for (var counter = 0; counter < Counters; counter++)
        {
            var stored = await client.GetAsync<int>(KeyOf(counter), ReadConsistency.Strong);
            Assert.InRange(stored.Value, _acknowledged[counter], _acknowledged[counter] + _unknown[counter]);
        }
    }

    private static string KeyOf(int counter) => $"counter-{counter}";

    private Task WaitForIncrementsAsync(Task load)
    {
        var target = Volatile.Read(ref _total) + IncrementsPerStage;
        return Poll.UntilAsync(() => load.IsCompleted || Volatile.Read(ref _total) >= target, () => "The load has stalled.");
    }

    private async Task IncrementAsync(DaprDynamoClient client, int counter, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var isWriting = false;
            try
            {
                var current = await client.GetAsync<int>(KeyOf(counter), cancellationToken: CancellationToken.None);
                isWriting = true;
                var result = await client.TryReplaceAsync(
                    KeyOf(counter), current.Value + 1, current.ETag!, cancellationToken: CancellationToken.None);
                Interlocked.Add(ref _acknowledged[counter], result.Replaced ? 1 : 0);
                Interlocked.Add(ref _total, result.Replaced ? 1 : 0);
            }
            catch (DaprDynamoException)
            {
                Interlocked.Add(ref _unknown[counter], isWriting ? 1 : 0);
            }
        }
    }
}
