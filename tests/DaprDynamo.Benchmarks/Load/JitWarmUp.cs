using System.Diagnostics;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>
/// Brings servers to their full speed. The runtime optimizes frequently called code in several steps, on a background thread that gets
/// little CPU time under full load. Short bursts with pauses therefore finish sooner than a continuous load, and show when they are done.
/// </summary>
internal static class JitWarmUp
{
    /// <summary>How long to send each kind of request in a burst.</summary>
    public static readonly TimeSpan BurstDuration = TimeSpan.FromSeconds(1);

    private const int MinBursts = 4;
    private const int MaxBursts = 12;
    private const double MaxIdleCores = 0.25;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxPauseWhenWarm = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(60);

    /// <summary>Sends bursts until the servers are idle soon after one.</summary>
    /// <param name="sendBurstAsync">Sends every kind of request to every server.</param>
    /// <param name="readProcessorTime">Returns the total CPU time that the servers have used.</param>
    public static async Task RunAsync(Func<Task> sendBurstAsync, Func<TimeSpan> readProcessorTime)
    {
        if (ColdRun.IsRequested)
        {
            return;
        }

        var pause = MaxPause;
        for (var bursts = 0; bursts < MinBursts || (bursts < MaxBursts && pause > MaxPauseWhenWarm); bursts++)
        {
            await sendBurstAsync();
            pause = await WaitUntilIdleAsync(readProcessorTime);
        }
    }

    /// <summary>Waits until the servers are nearly idle, but at most for a minute.</summary>
    /// <returns>The time that this took.</returns>
    public static async Task<TimeSpan> WaitUntilIdleAsync(Func<TimeSpan> readProcessorTime)
    {
        var startedAt = Stopwatch.GetTimestamp();
        TimeSpan before;
        do
        {
            before = readProcessorTime();
            await Task.Delay(PollInterval);
        }
        while (readProcessorTime() - before > PollInterval * MaxIdleCores && Stopwatch.GetElapsedTime(startedAt) < MaxPause);
        return Stopwatch.GetElapsedTime(startedAt);
    }
}
