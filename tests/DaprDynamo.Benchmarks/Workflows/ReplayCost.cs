using System.Diagnostics;
using DaprDynamo.Benchmarks.StateStore;

namespace DaprDynamo.Benchmarks.Workflows;

/// <summary>
/// Sums the CPU time of one variant for one workload. The nodes' database writers count all the time, because they flush long after a
/// write. Other threads count only in the variant's own turns, because heartbeats during the long pauses would hide a cheap request.
/// </summary>
internal sealed class ReplayCost(DynamoServers servers)
{
    // The slowest replica and the cleanup of a transaction finish after the response.
    private static readonly TimeSpan TrailingWorkDuration = TimeSpan.FromMilliseconds(30);

    private readonly TimeSpan _flushesAtStart = ReadFlushes(servers);

    public TimeSpan Duration { get; private set; }

    public TimeSpan Nodes { get; private set; }

    public TimeSpan StateStore { get; private set; }

    public TimeSpan Flushes => ReadFlushes(servers) - _flushesAtStart;

    public TimeSpan Total => Nodes + StateStore + Flushes;

    public static TimeSpan ReadFlushes(DynamoServers servers) => servers.NodeClocks.Read("database writer");

    public async Task AddTurnAsync(Func<Task> sendAsync)
    {
        var (nodes, stateStore, startedAt) = (ReadNodes(), servers.StateStoreClocks.Read(), Stopwatch.GetTimestamp());
        await sendAsync();
        Duration += Stopwatch.GetElapsedTime(startedAt);
        await Task.Delay(TrailingWorkDuration);
        Nodes += ReadNodes() - nodes;
        StateStore += servers.StateStoreClocks.Read() - stateStore;
    }

    private TimeSpan ReadNodes() => servers.NodeClocks.Read() - ReadFlushes(servers);
}
