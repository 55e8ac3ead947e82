using System.Globalization;
using DaprDynamo.Benchmarks.Load;

namespace DaprDynamo.Benchmarks.Compare;

/// <summary>One system in the comparison, with its processes, its clients and its results.</summary>
/// <param name="name">The system's name in the result table.</param>
/// <param name="load">The clients that generate its load.</param>
/// <param name="readConsumptionAsync">Reads the CPU time and allocations of its processes since they started.</param>
/// <param name="processes">The processes and folders to dispose with it.</param>
internal sealed class ComparedSystem(
    string name, StoreLoad load, Func<Task<ResourceUsage>> readConsumptionAsync,
    IReadOnlyList<IAsyncDisposable> processes) : IAsyncDisposable
{
    private static readonly TimeSpan PrecompiledWarmUp = TimeSpan.FromSeconds(1);

    private readonly Dictionary<Workload, WorkloadRounds> _rounds = Enum.GetValues<Workload>()
        .ToDictionary(requests => requests, _ => new WorkloadRounds());

    /// <summary>Whether the system supports writes. It is false for the baseline, an HTTP endpoint without storage.</summary>
    public bool SupportsWrites { get; init; } = true;

    /// <summary>Whether the system is compiled ahead of time, and so needs hardly any warm-up.</summary>
    public bool IsPrecompiled { get; init; }

    /// <summary>Creates the keys that the workloads need, then warms up the system with unmeasured requests of each workload.</summary>
    public async Task PrepareAsync(IReadOnlyList<Workload> workloads, TimeSpan warmUp)
    {
        var supported = workloads.Where(Supports).ToList();
        if (SupportsWrites && supported.Exists(static workload => workload != Workload.Creates && !UsesSessionKeys(workload)))
        {
            await load.CreateKeysAsync();
        }

        if (supported.Exists(UsesSessionKeys))
        {
            await load.CreateSessionsAsync();
        }

        foreach (var workload in supported)
        {
            await SendAsync(workload, IsPrecompiled ? PrecompiledWarmUp : warmUp);
        }
    }

    /// <summary>Measures one round of a workload.</summary>
    /// <returns>A description of the round; null if the system does not support the workload.</returns>
    public async Task<string?> MeasureAsync(Workload requests, TimeSpan duration)
    {
        if (!Supports(requests))
        {
            return null;
        }

        var before = await readConsumptionAsync();
        var tally = await SendAsync(requests, duration);
        var used = await readConsumptionAsync() - before;
        _rounds[requests].Add(tally, used);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{requests}, {name}: {tally.Requests} requests, {tally.RequestsPerSecond:N0}/s, "
            + $"{used.ProcessorTime.TotalMicroseconds / tally.Requests:N0} µs CPU, p99 {tally.LatencyMs(0.99):0.0} ms");
    }

    /// <summary>Returns the results of a workload, or null if it was not measured.</summary>
    public BenchmarkResult? GetResult(Workload requests, int connections) => _rounds[requests].Summarize(
        name,
        requests,
        requests == Workload.OneKey ? Math.Min(connections, StoreLoad.MaxContendingClients) : connections,
        IsBatch(requests) ? load.BatchSize!.Value : 1);

    private bool Supports(Workload requests) => requests switch
    {
        Workload.Gets => true,
        Workload.Puts or Workload.Mixed => SupportsWrites,
        Workload.BatchPuts or Workload.BatchGets => SupportsWrites && load.BatchSize is not null,
        Workload.Conditional or Workload.OneKey => SupportsWrites && load.SupportsConditionalWrites,
        Workload.Renewals or Workload.HotRenewals => SupportsWrites && load.SupportsRenewals,
        _ => SupportsWrites && load.SupportsSessions,
    };

    private Task<RequestStatistics> SendAsync(Workload requests, TimeSpan duration) => requests switch
    {
        Workload.Creates => load.MeasureSessionsAsync(duration, static client => client.CreateNewKeyAsync()),
        Workload.Puts => load.MeasurePutsAsync(duration),
        Workload.Gets => load.MeasureGetsAsync(duration),
        Workload.BatchPuts => load.MeasureBatchPutsAsync(duration),
        Workload.BatchGets => load.MeasureBatchGetsAsync(duration),
        Workload.Mixed => load.MeasureReadWriteMixAsync(duration),
        Workload.Conditional => load.MeasureUncontendedCasAsync(duration),
        Workload.OneKey => load.MeasureContendedCasAsync(duration),
        Workload.Overwrites => load.MeasureSessionsAsync(duration, static client => client.OverwriteAsync(usesSharedKey: false)),
        Workload.StrongGets => load.MeasureSessionsAsync(duration, static client => client.GetStrongAsync(usesSharedKey: false)),
        Workload.Renewals => load.MeasureSessionsAsync(duration, static client => client.RenewAsync(usesSharedKey: false)),
        Workload.HotOverwrites => load.MeasureSessionsAsync(duration, static client => client.OverwriteAsync(usesSharedKey: true)),
        Workload.HotStrongGets => load.MeasureSessionsAsync(duration, static client => client.GetStrongAsync(usesSharedKey: true)),
        Workload.HotRenewals => load.MeasureSessionsAsync(duration, static client => client.RenewAsync(usesSharedKey: true)),
        _ => throw new ArgumentOutOfRangeException(nameof(requests)),
    };

    private static bool UsesSessionKeys(Workload requests) => requests is Workload.Overwrites or Workload.StrongGets or Workload.Renewals
        or Workload.HotOverwrites or Workload.HotStrongGets or Workload.HotRenewals;

    private static bool IsBatch(Workload requests) => requests is Workload.BatchPuts or Workload.BatchGets;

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
