using System.Collections.Concurrent;
using System.Diagnostics;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Scale;

/// <summary>Measures the time from a value's expiry to its event at a watcher.</summary>
internal static class ExpiryEventPhase
{
    private const string Prefix = "expiring/";
    private const int Values = 200;
    private const int TtlSeconds = 3;

    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(25);

    public static async Task<string> RunAsync(NodeCluster cluster)
    {
        var client = new DaprDynamoClient(cluster.Http, new DaprDynamoClientOptions { BaseAddress = cluster.Nodes[0].Address });
        var position = await client.GetWatchPositionAsync();
        var writtenAt = new ConcurrentDictionary<string, long>(StringComparer.Ordinal);
        var writing = WriteAsync(cluster.Nodes[1].Address, writtenAt);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var delays = await client.WatchAsync(Prefix, position, timeout.Token)
            .Where(static change => change.Kind == KeyChangeKind.Expired)
            .Select(change => (change.Key, Seconds: Stopwatch.GetElapsedTime(writtenAt[change.Key]).TotalSeconds - TtlSeconds))
            .DistinctBy(static delay => delay.Key)
            .Take(Values)
            .Select(static delay => delay.Seconds)
            .Order()
            .ToListAsync(timeout.Token);
        await writing;
        return Invariant($"Events followed the expiry after {delays[Values / 2]:0.00} s at the median, {delays[^1]:0.00} s at most");
    }

    private static async Task WriteAsync(Uri node, ConcurrentDictionary<string, long> writtenAt)
    {
        using var writer = new KeyClient([node], 0);
        foreach (var key in Enumerable.Range(0, Values).Select(static number => Invariant($"{Prefix}{number}")))
        {
            writtenAt[key] = Stopwatch.GetTimestamp();
            await writer.RequireSuccessAsync(WireRequest.ForKey("POST", key, """{"value":1}""", query: Invariant($"?ttl={TtlSeconds}")));
            await Task.Delay(WriteInterval);
        }
    }
}
