using System.Collections.Concurrent;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Many callers of one client that combines requests increment and read a few counters while nodes fail.</summary>
[Trait("Tier", "Release")]
public sealed class CombinedRequestsTests(ITestOutputHelper output)
{
    private const int Callers = 48;
    private const int IncrementsPerPhase = 500;

    private readonly Counter[] _counters = [.. Enumerable.Range(0, 24).Select(static number => new Counter($"counters/{number}"))];

    private int AcknowledgedCount => _counters.Sum(static counter => counter.Numbers.Count);

    [Fact]
    public async Task Counters_stay_exact_and_linearizable_while_nodes_are_killed_and_frozen()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = 3, UsesProductTimeouts = true });
        List<string> nodes = [.. cluster.Nodes.Select(static node => node.Address.GetLeftPart(UriPartial.Authority))];
        var client = new DaprDynamoClient(cluster.Http, new() { Nodes = nodes, TimeoutMs = 60_000, CombineRequests = true });
        using var stop = new CancellationTokenSource();
        var running = Task.WhenAll(Enumerable.Range(0, Callers).Select(number => CallRepeatedlyAsync(client, number, stop.Token)));
        try
        {
            foreach (var node in cluster.Nodes)
            {
                await WaitForProgressAsync(running);
                await node.KillAsync();
                await WaitForProgressAsync(running);
                await node.RestartAsync();
                await WaitForProgressAsync(running);
                node.Freeze();
                await WaitForProgressAsync(running);
                node.Thaw();
            }
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }

        output.WriteLine($"{AcknowledgedCount} increments, and {_counters.Sum(static each => each.Unknown.Count)} with unknown outcomes.");
        foreach (var counter in _counters)
        {
            Assert.Distinct(counter.Numbers);
            var stored = await client.GetAsync<long>(counter.Key, ReadConsistency.Strong);
            Assert.InRange(stored.Value, counter.Numbers.Count, counter.Numbers.Count + counter.Unknown.Count);
        }
    }

    private Task WaitForProgressAsync(Task running)
    {
        var target = AcknowledgedCount + IncrementsPerPhase;
        return Poll.UntilAsync(
            () => running.IsCompleted || AcknowledgedCount >= target, () => "The increments stall.", progress: () => AcknowledgedCount);
    }

    /// <summary>No call may return an older number than one that any call had returned before it began.</summary>
    private async Task CallRepeatedlyAsync(DaprDynamoClient client, int caller, CancellationToken stop)
    {
        for (var turn = caller; !stop.IsCancellationRequested; turn++)
        {
            var counter = _counters[turn % _counters.Length];
            var isRead = (turn / _counters.Length) % 2 == 1;
            var before = counter.Highest;
            try
            {
                var number = isRead
                    ? (await client.GetAsync<long>(counter.Key, ReadConsistency.Strong, null, CancellationToken.None)).Siblings.Sum()
                    : (await client.IncrementAsync(counter.Key, cancellationToken: CancellationToken.None)).GetInt64();
                Assert.InRange(number, isRead ? before : before + 1, long.MaxValue);
                counter.Record(number, isRead);
            }
            catch (DaprDynamoException failure) when (failure.Outcome != OperationOutcome.NotApplied)
            {
                counter.Unknown.Add(failure);
            }
            catch (DaprDynamoException rejection)
            {
                output.WriteLine(rejection.Message);
            }
        }
    }

    private sealed class Counter(string key)
    {
        private readonly Lock _lock = new();
        private long _highest;

        internal string Key => key;

        /// <summary>The results of the acknowledged increments.</summary>
        internal ConcurrentBag<long> Numbers { get; } = [];

        internal ConcurrentBag<DaprDynamoException> Unknown { get; } = [];

        internal long Highest => Volatile.Read(ref _highest);

        internal void Record(long number, bool isRead)
        {
            if (!isRead)
            {
                Numbers.Add(number);
            }

            lock (_lock)
            {
                _highest = Math.Max(_highest, number);
            }
        }
    }
}
