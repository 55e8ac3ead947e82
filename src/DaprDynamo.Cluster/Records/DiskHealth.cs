using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// The state of the node's own disk. <see cref="MonitoredStore"/> records errors and progress here; the node's disk monitor declares stalls
/// and recoveries. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle, and callers may hold its token.")]
internal sealed class DiskHealth(TimeProvider time)
{
    /// <summary>How long a disk counts as full after a write or a check found no space.</summary>
    private static readonly TimeSpan DiskFullStateDuration = TimeSpan.FromSeconds(6);

    /// <summary>A transaction may wait for a dozen of its proposers' writes in sequence, so this latency risks a timeout.</summary>
    private static readonly TimeSpan SlowProbeDuration = TimeSpan.FromMilliseconds(250);

    private volatile CancellationTokenSource _stallTokenSource = new();
    private Error? _failure;
    private volatile Error? _lastDiskFullError;
    private int _faultCount;
    private volatile int _consecutiveSlowProbes;

    // The progress of writes to stored records, for detecting a stalled disk. It is tracked apart from other writes and from reads, because
    // a store may serve each kind on its own thread, and one kind may stall alone.
    internal DiskActivity RecordWriteActivity { get; } = new();

    internal DiskActivity NonRecordWriteActivity { get; } = new();

    internal DiskActivity ReadActivity { get; } = new();

    /// <summary>Cancelled when the disk stalls, and replaced when it recovers.</summary>
    internal CancellationToken CancelledOnStall => _stallTokenSource.Token;

    internal bool IsStalled => _stallTokenSource.IsCancellationRequested;

    /// <summary>Whether the disk is stalled or failing.</summary>
    internal bool IsFaulty => IsStalled || Failure is not null;

    /// <summary>Whether the latest probes were slow. One is not enough, because it may have waited for a checkpoint.</summary>
    internal bool IsSlow => _consecutiveSlowProbes >= 2;

    /// <summary>
    /// A counter that increases with every stall and I/O error. A caller that polls it notices even a fault that has already ended.
    /// </summary>
    internal int FaultCount => Volatile.Read(ref _faultCount);

    /// <summary>The latest I/O error; null if there was none since the disk last recovered.</summary>
    internal Error? Failure => Volatile.Read(ref _failure);

    internal DiskState State
    {
        get
        {
            if (IsStalled)
            {
                return DiskState.Stalled;
            }

            if (Failure is not null)
            {
                return DiskState.Failing;
            }

            var wasRecentlyFull = _lastDiskFullError is { } full && time.GetElapsedTime(full.At) < DiskFullStateDuration;
            return wasRecentlyFull ? DiskState.Full : DiskState.Healthy;
        }
    }

    /// <summary>Describes the fault for an operator; null unless the disk is stalled or failing.</summary>
    internal string? FaultDescription
    {
        get
        {
            if (IsStalled)
            {
                return "The disk is stalled: reads or writes have not completed for several seconds. Check the disk or its volume.";
            }

            return Failure is { } failure ? $"The disk is failing. {failure.Message}" : null;
        }
    }

    internal void RecordFailure(string message)
    {
        Volatile.Write(ref _failure, new Error(message, time.GetTimestamp()));
        Interlocked.Increment(ref _faultCount);
    }

    /// <summary>Must not be called concurrently.</summary>
    internal void RecordProbe(TimeSpan duration) => _consecutiveSlowProbes = duration < SlowProbeDuration ? 0 : _consecutiveSlowProbes + 1;

    internal void RecordDiskFull() => _lastDiskFullError = new Error("The disk is full.", time.GetTimestamp());

    /// <summary>
    /// Clears the given disk failure, so that the disk no longer counts as failing. Does nothing if a newer failure has been recorded.
    /// </summary>
    internal void ClearFailure(Error failure) => Interlocked.CompareExchange(ref _failure, null, failure);

    /// <summary>Marks the disk as stalled, or as no longer stalled. Must not be called concurrently.</summary>
    internal void SetStalled(bool isStalled)
    {
        if (isStalled)
        {
            Interlocked.Increment(ref _faultCount);
            _stallTokenSource.Cancel();
        }
        else if (IsStalled)
        {
            _stallTokenSource = new();
        }
    }

    /// <summary>An error of the store.</summary>
    /// <param name="At">When it occurred, as a timestamp.</param>
    internal sealed record Error(string Message, long At);
}
