using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Paces the sweeps over due records. A sweep takes small steps and yields to clients, until it is still running when the next one is due.
/// Records then become due faster than that pace removes them, so it takes large steps without pauses, as long as they achieve
/// something. Not thread-safe.
/// </summary>
internal sealed class SweepPace(TimeProvider time, StorageNodeOptions options)
{
    /// <summary>Keeps sweeps that may achieve nothing to a tenth of the time, however large their backlog grows.</summary>
    private const int RestPerSweepTime = 9;

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(10);

    private readonly BackgroundThrottle _throttle = new(time);
    private Deadline _nextSweep = Deadline.After(TimeSpan.Zero, time);
    private long _startedAt;

    /// <summary>A tenth of the configured grace period, within limits.</summary>
    internal TimeSpan Interval { get; } = IntervalOf(options.TombstoneGraceMs);

    internal bool IsSweepDue => _nextSweep.HasPassed(time);

    private int KeysPerStep => IsSweepDue ? options.Capacity.MaxTombstonesPerMessageWhenBehind : options.Capacity.MaxTombstonesPerMessage;

    internal Task WaitUntilSweepIsDueAsync(CancellationToken stopping) => Task.Delay(_nextSweep.Remaining(time), time, stopping);

    /// <param name="graceMs">This sweep's grace period, which sets the pace if it is shorter than the configured one.</param>
    internal void StartSweep(long graceMs = long.MaxValue)
    {
        _startedAt = time.GetTimestamp();
        _nextSweep = Deadline.After(IntervalOf(Math.Min(graceMs, options.TombstoneGraceMs)), time);
    }

    /// <summary>Brings the next sweep forward.</summary>
    internal void RetryWithin(TimeSpan delay) => _nextSweep = _nextSweep.Min(Deadline.After(Clamp(delay), time));

    /// <summary>Postpones the next sweep in proportion to the duration of the last one.</summary>
    internal void Rest()
    {
        var rest = time.GetElapsedTime(_startedAt) * RestPerSweepTime;
        _nextSweep = rest > _nextSweep.Remaining(time) ? Deadline.After(Clamp(rest), time) : _nextSweep;
    }

    /// <param name="stepStartedAt">The timestamp at which the step began.</param>
    /// <param name="hasProgressed">Whether the step has reduced the backlog.</param>
    internal Task PauseAfterStepAsync(long stepStartedAt, bool hasProgressed, CancellationToken stopping) =>
        IsSweepDue && hasProgressed ? Task.CompletedTask : _throttle.PauseAfterStepAsync(stepStartedAt, stopping);

    /// <summary>Groups keys into steps of the size that is current when each is complete.</summary>
    internal async IAsyncEnumerable<List<T>> SplitIntoStepsAsync<T>(IAsyncEnumerable<T> keys)
    {
        var step = new List<T>();
        await foreach (var key in keys)
        {
            step.Add(key);
            if (step.Count >= KeysPerStep)
            {
                yield return step;
                step = [];
            }
        }

        if (step.Count > 0)
        {
            yield return step;
        }
    }

    private static TimeSpan IntervalOf(long graceMs) => Clamp(TimeSpan.FromMilliseconds(graceMs / 10));

    private static TimeSpan Clamp(TimeSpan interval) => new(Math.Clamp(interval.Ticks, MinInterval.Ticks, MaxInterval.Ticks));
}
