using System.Globalization;
using DaprDynamo.Benchmarks.Load;

namespace DaprDynamo.Benchmarks.Compare;

/// <summary>One system in the comparison, with its processes, its clients and its results.</summary>
/// <param name="name">The system's name in the result table.</param>
/// <param name="load">The clients that generate its load.</param>
/// <param name="readUsage">Reads the CPU time and memory of its processes.</param>
/// <param name="processes">The processes and folders to dispose with it.</param>
internal sealed class ComparedSystem(string name, StoreLoad load, Func<ResourceUsage> readUsage, IReadOnlyList<IAsyncDisposable> processes)
    : IAsyncDisposable
{
    private const int MaxIdleChecks = 40;

    private static readonly TimeSpan IdleCheckInterval = TimeSpan.FromMilliseconds(50);

    // A process's CPU time advances in ticks of 10 ms.
    private static readonly TimeSpan MaxIdleProcessorTime = TimeSpan.FromMilliseconds(15);

    private readonly Dictionary<Workload, WorkloadRounds> _rounds = Enum.GetValues<Workload>()
        .ToDictionary(requests => requests, _ => new WorkloadRounds());

    /// <summary>Whether the system supports writes. It is false for the baseline, an HTTP endpoint without storage.</summary>
    public bool SupportsWrites { get; init; } = true;

    /// <summary>Reads how many bytes the system has allocated on the managed heap; null if it does not report them.</summary>
    public Func<Task<long>>? ReadAllocatedSizeBytesAsync { get; init; }

    /// <summary>The CPU time that the system's processes have used.</summary>
    public TimeSpan ProcessorTime => readUsage().ProcessorTime;

    /// <summary>Creates the keys that the workloads need.</summary>
    public async Task PrepareAsync(IReadOnlyList<Workload> workloads)
    {
        var supported = workloads.Where(Supports).ToList();
        if (SupportsWrites && supported.Exists(static workload => !UsesSessionKeys(workload) && !CreatesKeys(workload)))
        {
            await load.CreateKeysAsync();
        }

        if (supported.Exists(UsesSessionKeys))
        {
            await load.CreateSessionsAsync();
        }
    }

    /// <summary>Reads the resources that the system has used since it started.</summary>
    public async Task<ResourceUsage> ReadUsageAsync()
    {
        var allocatedSizeBytes = ReadAllocatedSizeBytesAsync is null ? 0 : await ReadAllocatedSizeBytesAsync();
        return readUsage() with { AllocatedSizeBytes = allocatedSizeBytes };
    }

    /// <summary>Adds one round of a workload to the results.</summary>
    /// <returns>A description of the round.</returns>
    public string AddRound(Workload requests, RequestStatistics tally, ResourceUsage used)
    {
        _rounds[requests].Add(tally, used);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{requests}, {name}: {tally.Requests} requests, {tally.RequestsPerSecond:N0}/s, "
            + $"{used.ProcessorTime.TotalMicroseconds / tally.Requests:N0} µs CPU, p99 {tally.LatencyMs(0.99):0.0} ms");
    }

    /// <summary>Returns the results of a supported workload, or null if it was not measured.</summary>
    public BenchmarkResult? GetResult(Workload requests, int connections, int keysPerClient) => _rounds[requests].Summarize(
        name,
        requests,
        requests switch
        {
            Workload.OneKey => Math.Min(connections, StoreLoad.MaxContendingClients),
            Workload.BatchOverwrites => Math.Min(connections, StoreLoad.MaxBatchClients),
            _ => connections,
        },
        IsBatch(requests) ? Math.Min(keysPerClient, ISessionClient.OverwritesPerBatch) : 1);

    /// <summary>Whether the system can execute a workload.</summary>
    public bool Supports(Workload requests) => requests switch
    {
        Workload.Gets => true,
        Workload.Puts or Workload.Mixed => SupportsWrites,
        Workload.BatchPuts or Workload.BatchGets => SupportsWrites && load.BatchSize is not null,
        Workload.Conditional or Workload.OneKey => SupportsWrites && load.SupportsConditionalWrites,
        Workload.Transactions => SupportsWrites && load.SupportsTransactions,
        Workload.Renewals or Workload.HotRenewals => SupportsWrites && load.SupportsRenewals,
        Workload.Increments => load.SupportsIncrements,
        Workload.Counters or Workload.BesideLockedKey => load.UsesTypedClient,
        _ => SupportsWrites && load.SupportsSessions,
    };

    /// <summary>
    /// Sends the requests of a workload, and waits up to two seconds for the work that the system has deferred, which would otherwise slow
    /// the next system down. That work counts as the time that it would take on all cores.
    /// </summary>
    public async Task<RequestStatistics> TakeTurnAsync(Workload requests, TimeSpan duration)
    {
        var tally = await SendAsync(requests, duration);
        var usedAtEnd = ProcessorTime;
        var used = usedAtEnd;
        var isBusy = true;
        for (var checks = 0; isBusy && checks < MaxIdleChecks; checks++)
        {
            await Task.Delay(IdleCheckInterval);
            var usedBefore = used;
            used = ProcessorTime;
            isBusy = used - usedBefore > MaxIdleProcessorTime;
        }

        tally.Extend((used - usedAtEnd) / Environment.ProcessorCount);
        return tally;
    }

    /// <summary>Sends the requests of a workload for the given time.</summary>
    public Task<RequestStatistics> SendAsync(Workload requests, TimeSpan duration) => requests switch
    {
        Workload.Creates => load.MeasureSessionsAsync(duration, static client => client.CreateNewKeyAsync()),
        Workload.Puts => load.MeasurePutsAsync(duration),
        Workload.Gets => load.MeasureGetsAsync(duration),
        Workload.BatchPuts => load.MeasureBatchPutsAsync(duration),
        Workload.BatchGets => load.MeasureBatchGetsAsync(duration),
        Workload.Mixed => load.MeasureReadWriteMixAsync(duration),
        Workload.Conditional => load.MeasureUncontendedCasAsync(duration),
        Workload.OneKey => load.MeasureContendedCasAsync(duration),
        Workload.Transactions => load.MeasureTransactionsAsync(duration),
        Workload.Overwrites => load.MeasureSessionsAsync(duration, static client => client.OverwriteAsync(usesSharedKey: false)),
        Workload.NewKeyOverwrites => load.MeasureSessionsAsync(duration, static client => client.OverwriteNewKeyAsync()),
        Workload.BatchOverwrites => load.MeasureBatchOverwritesAsync(duration),
        Workload.StrongGets => load.MeasureSessionsAsync(duration, static client => client.GetStrongAsync(usesSharedKey: false)),
        Workload.Renewals => load.MeasureSessionsAsync(duration, static client => client.RenewAsync(usesSharedKey: false)),
        Workload.HotOverwrites => load.MeasureSessionsAsync(duration, static client => client.OverwriteAsync(usesSharedKey: true)),
        Workload.HotStrongGets => load.MeasureSessionsAsync(duration, static client => client.GetStrongAsync(usesSharedKey: true)),
        Workload.HotRenewals => load.MeasureSessionsAsync(duration, static client => client.RenewAsync(usesSharedKey: true)),
        Workload.Increments => load.MeasureIncrementsAsync(duration),
        Workload.Counters => load.MeasureSessionsAsync(duration, static client => ((TypedKeyClient)client).IncrementOwnKeyAsync()),
        Workload.BesideLockedKey => load.MeasureBesideLockedKeyAsync(duration),
    };

    private static bool UsesSessionKeys(Workload requests) => requests is Workload.Overwrites or Workload.StrongGets or Workload.Renewals
        or Workload.HotOverwrites or Workload.HotStrongGets or Workload.HotRenewals or Workload.NewKeyOverwrites
        or Workload.BatchOverwrites or Workload.BesideLockedKey;

    private static bool CreatesKeys(Workload requests) => requests is Workload.Creates or Workload.Counters;

    private static bool IsBatch(Workload requests) => requests is Workload.BatchPuts or Workload.BatchGets or Workload.BatchOverwrites;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        load.Dispose();
        foreach (var process in processes)
        {
            await process.DisposeAsync();
        }
    }
}
