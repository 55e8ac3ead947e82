using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Node.Diagnostics;

/// <summary>
/// Derives the pauses of a process from a timer that ticks regularly. If a tick is late by more than the garbage collector paused the
/// process, something outside the process kept it from running. Thread-safe.
/// </summary>
internal sealed class PauseLog(TimeProvider time)
{
    /// <summary>The expected time between two ticks.</summary>
    internal static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    // A shorter delay is ordinary scheduling on a busy machine.
    private static readonly TimeSpan MinProcessPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MinLongPause = TimeSpan.FromSeconds(1);

    private readonly RecentDurations _gcPauses = new(time, minSpacing: TimeSpan.Zero);
    private readonly RecentDurations _processPauses = new(time, minSpacing: TimeSpan.Zero);
    private volatile ProcessPause? _latestLongPause;

    internal PauseSummary GcPauses => Summarize(_gcPauses);

    internal PauseSummary ProcessPauses => Summarize(_processPauses);

    internal ProcessPause? LatestLongPause => _latestLongPause;

    /// <summary>Records a tick of the timer.</summary>
    /// <param name="elapsed">The time since the previous tick.</param>
    /// <param name="gcPause">How much of that time the garbage collector paused the process.</param>
    internal void RecordTick(TimeSpan elapsed, TimeSpan gcPause)
    {
        if (gcPause > TimeSpan.Zero)
        {
            _gcPauses.Record(gcPause);
        }

        var unexplainedDelay = elapsed - TickInterval - gcPause;
        if (unexplainedDelay >= MinProcessPause)
        {
            _processPauses.Record(unexplainedDelay);
        }

        if (unexplainedDelay >= MinLongPause)
        {
            _latestLongPause = new ProcessPause(time.GetUtcNow(), unexplainedDelay.TotalMilliseconds);
        }
    }

    private static PauseSummary Summarize(RecentDurations pauses)
    {
        var sorted = pauses.ReadSorted();
        return new PauseSummary(sorted.Sum(pause => pause.TotalMilliseconds), sorted is [.., var longest] ? longest.TotalMilliseconds : 0);
    }
}
