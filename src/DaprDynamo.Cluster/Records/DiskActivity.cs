namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Counts one kind of store call to detect a stall. A stall is a lack of progress, not high latency: a disk that works through a long
/// queue is not stalled.
/// </summary>
internal sealed class DiskActivity
{
    private int _inFlight;
    private long _completedOperationCount;
    private long _completedAtLastSample;
    private int _samplesWithoutProgress;

    internal void RecordCallStarted() => Interlocked.Increment(ref _inFlight);

    /// <summary>Records that a store call has ended.</summary>
    /// <param name="hasReachedDisk">False for a call that was cancelled or rejected, which is no sign of progress.</param>
    internal void RecordCallEnded(bool hasReachedDisk)
    {
        if (hasReachedDisk)
        {
            Interlocked.Increment(ref _completedOperationCount);
        }

        Interlocked.Decrement(ref _inFlight);
    }

    /// <summary>
    /// Checks whether any store call has completed since the previous sample, to detect a stalled disk. Only one caller may take samples.
    /// </summary>
    /// <param name="completedMaintenanceSteps">The number of maintenance steps that the store has completed. An increase also counts as
    /// progress, because store calls may be waiting for that work.</param>
    /// <returns>How many consecutive samples, this one included, found calls in flight but no progress.</returns>
    internal int SampleConsecutiveStalls(long completedMaintenanceSteps = 0)
    {
        var completed = Interlocked.Read(ref _completedOperationCount) + completedMaintenanceSteps;
        var isStuck = Volatile.Read(ref _inFlight) > 0 && completed == _completedAtLastSample;
        _completedAtLastSample = completed;
        _samplesWithoutProgress = isStuck ? _samplesWithoutProgress + 1 : 0;
        return _samplesWithoutProgress;
    }
}
