namespace DaprDynamo.Cluster.Scheduling;

/// <summary>
/// Throttles a background loop, so that it leaves capacity for clients. After each step, the loop pauses for as long as the step took. It
/// pauses longer if two steps in a row were much slower than the fastest recent one, because the disk or the peer is then probably busy
/// with client requests. A single slow step may be only a late message. Not thread-safe: each loop needs its own instance.
/// </summary>
internal sealed class BackgroundThrottle(TimeProvider time)
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    private double _baselineMs = double.MaxValue;
    private double _previousMs;

    /// <summary>Pauses after one step of background work, for a time that depends on how long the step took.</summary>
    /// <param name="stepStartedAt">The timestamp at which the step began.</param>
    /// <param name="slowdown">A factor of 1 or more that lengthens the pause while client latency is high.</param>
    internal Task PauseAfterStepAsync(long stepStartedAt, CancellationToken stopping, double slowdown = 1)
    {
        BackgroundLoop.ReportProgress();
        return Task.Delay(CapPause(ComputePause(time.GetElapsedTime(stepStartedAt)) * slowdown), time, stopping);
    }

    /// <summary>Records the duration of a step, and returns how long to pause after it.</summary>
    internal TimeSpan ComputePause(TimeSpan duration)
    {
        var durationMs = Math.Max(duration.TotalMilliseconds, 0.1);
        // The baseline is the shortest recent step duration. Let it rise slowly, or one unusually fast step would make all later steps look
        // slow.
        _baselineMs = Math.Min(durationMs, _baselineMs * 1.02);
        var slowdown = Math.Clamp(Math.Min(durationMs, _previousMs) / (4 * _baselineMs), 1, 8);
        _previousMs = durationMs;
        return CapPause(TimeSpan.FromMilliseconds(durationMs * slowdown));
    }

    private static TimeSpan CapPause(TimeSpan pause) => pause < MaxPause ? pause : MaxPause;
}
