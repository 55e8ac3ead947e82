using System.Diagnostics;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.ServiceDefaults.Guard;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.Diagnostics;

/// <summary>
/// Measures the pauses and the resource usage of this process. It uses the system's clock and a dedicated thread, because a timer on the
/// thread pool would also be late while the pool is busy. Memory and file descriptors are read only on request.
/// </summary>
internal sealed class ProcessMonitor : BackgroundService, IPeriodicService
{
    private const string DescriptorFolder = "/proc/self/fd";

    // The Linux error number EMFILE, which .NET reports as the HResult of an IOException.
    private const int TooManyOpenFiles = 24;

    private static readonly TimeSpan CpuSampleInterval = TimeSpan.FromSeconds(10);
    private static readonly int MaxCpuSamples = (int)(RecentDurations.Window / CpuSampleInterval);

    // The number of running monitors, which equals the number of nodes in this process.
    private static int _runningCount;

    private readonly ControlGroup _controlGroup = new();
    private readonly PauseLog _pauses = new(TimeProvider.System);

    // The CPU counters of the last minute, oldest first. The monitor's thread replaces the array and never modifies it.
    private volatile CpuSample[] _cpuSamples;

    public ProcessMonitor() => _cpuSamples = [TakeCpuSample()];

    public string LoopName => "process-monitor";

    public Action? OnPassCompleted { get; set; }

    internal ProcessDiagnostics Read()
    {
        var oldest = _cpuSamples[0];
        var latest = TakeCpuSample();
        var elapsed = Stopwatch.GetElapsedTime(oldest.Timestamp, latest.Timestamp);
        return new ProcessDiagnostics
        {
            NodeCount = Volatile.Read(ref _runningCount),
            CpuCores = new(
                elapsed > TimeSpan.Zero ? (latest.CpuTime - oldest.CpuTime) / elapsed : null,
                Math.Min(latest.Quota?.Cores ?? double.MaxValue, Environment.ProcessorCount)),
            CpuThrottledShare = ThrottledShareBetween(oldest.Quota, latest.Quota),
            HostCpuShare = latest.Host?.BusyShareSince(oldest.Host),
            MemoryBytes = new(Environment.WorkingSet, _controlGroup.ReadMemoryLimitBytes() ?? ProcessLimits.MemorySizeBytes),
            HeapBytes = new(ReadHeapSizeBytes(), ProcessLimits.MemorySizeBytes),
            FileDescriptors = new(CountFileDescriptors(), ProcessLimits.MaxOpenFiles),
            GcPauses = _pauses.GcPauses,
            ProcessPauses = _pauses.ProcessPauses,
            LatestLongPause = _pauses.LatestLongPause,
        };
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.Factory.StartNew(() => Run(stoppingToken), stoppingToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static double? ThrottledShareBetween(CpuQuota? earlier, CpuQuota? later)
    {
        var periods = later?.PeriodCount - earlier?.PeriodCount;
        var throttledPeriods = later?.ThrottledPeriodCount - earlier?.ThrottledPeriodCount;
        return periods == 0 ? 0 : throttledPeriods / periods;
    }

    /// <summary>Returns the size of the objects that survived the latest collection. Newer garbage says nothing about a shortage.</summary>
    private static long ReadHeapSizeBytes() => GC.GetGCMemoryInfo() is { Index: > 0 } collection
        ? collection.HeapSizeBytes - collection.FragmentedBytes
        : GC.GetTotalMemory(forceFullCollection: false);

    private static int? CountFileDescriptors()
    {
        try
        {
            return Directory.Exists(DescriptorFolder) ? Directory.EnumerateFileSystemEntries(DescriptorFolder).Count() : null;
        }
        catch (IOException error) when (error.HResult == TooManyOpenFiles)
        {
            // Listing the folder needs a descriptor too, and the process has none left.
            return ProcessLimits.MaxOpenFiles;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private void Run(CancellationToken stopping)
    {
        Interlocked.Increment(ref _runningCount);
        var previousTickAt = Stopwatch.GetTimestamp();
        var previousGcTotal = GC.GetTotalPauseDuration();
        while (!stopping.WaitHandle.WaitOne(PauseLog.TickInterval))
        {
            var tickAt = Stopwatch.GetTimestamp();
            var gcTotal = GC.GetTotalPauseDuration();
            _pauses.RecordTick(Stopwatch.GetElapsedTime(previousTickAt, tickAt), gcTotal - previousGcTotal);
            previousTickAt = tickAt;
            previousGcTotal = gcTotal;
            if (Stopwatch.GetElapsedTime(_cpuSamples[^1].Timestamp, tickAt) >= CpuSampleInterval)
            {
                _cpuSamples = [.. _cpuSamples.TakeLast(MaxCpuSamples - 1), TakeCpuSample()];
            }

            OnPassCompleted?.Invoke();
        }

        Interlocked.Decrement(ref _runningCount);
    }

    private CpuSample TakeCpuSample() =>
        new(Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime, _controlGroup.ReadCpuQuota(), _controlGroup.ReadHostCpuTicks());

    private sealed record CpuSample(long Timestamp, TimeSpan CpuTime, CpuQuota? Quota, HostCpuTicks? Host);
}
