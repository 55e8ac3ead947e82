using System.Threading.RateLimiting;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.ServiceDefaults.Guard;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>
/// Decides whether a single-key operation must wait for a permit and reserve memory, which costs time and allocations. The size of a value
/// is unknown until it is loaded, so the decision relies on recent results. Operations are limited only while so many are in flight that
/// large values could exhaust the heap, and only until enough results have been small. Thread-safe: a race only changes slightly how many
/// small results are needed.
/// </summary>
internal sealed class LargeValueRisk : IDisposable
{
    /// <summary>How many small results at the start of a burst show that the load consists of small values.</summary>
    internal const int SmallResultsToAssumeLowRisk = 128;

    /// <summary>How many further small results each large result requires. A rare large value thus slows only a few operations.</summary>
    internal const int SmallResultsToOffsetLargeResult = 16;

    /// <summary>
    /// The time without high concurrency that separates two bursts of operations. The value sizes that were observed in one burst are not
    /// used to predict those of the next.
    /// </summary>
    internal static readonly TimeSpan MinGapBetweenBursts = TimeSpan.FromSeconds(1);

    // The share of the process's memory that determines how many operations may run without a memory budget: as many as there is room for
    // one maximum-size value each. The share is small because an operation really holds one copy of its value per replica.
    private const double UnbudgetedMemoryFraction = 1 / 16.0;

    private readonly TimeProvider _time;
    private readonly int _maxOperationsThatFitInMemory;
    private readonly ConcurrencyLimiter _permits;
    private long _lastHighConcurrencyAt;
    private volatile int _smallResultsUntilLowRisk = SmallResultsToAssumeLowRisk;

    /// <param name="time">The clock that detects the start of a burst.</param>
    /// <param name="maxSafeOperations">How many operations on the largest values fit in memory; null for a share of the memory.</param>
    public LargeValueRisk(TimeProvider time, int? maxSafeOperations = null)
    {
        _time = time;
        _maxOperationsThatFitInMemory =
            maxSafeOperations ?? (int)(ProcessLimits.ShareOfMemory(UnbudgetedMemoryFraction, long.MaxValue) / KeyApi.MaxValueSizeBytes);

        // The queue needs no limit of its own, because each waiter holds a permit of RequestLimit.
        _permits = new(new() { PermitLimit = Math.Max(1, _maxOperationsThatFitInMemory), QueueLimit = int.MaxValue });
    }

    /// <summary>
    /// Records that an operation starts, and returns whether it must run within the engine's memory budget for large values.
    /// </summary>
    /// <param name="inFlight">How many operations are in flight, including this one.</param>
    internal bool RecordStartAndCheckIfThrottled(int inFlight)
    {
        if (inFlight <= _maxOperationsThatFitInMemory)
        {
            return false;
        }

        var now = _time.GetTimestamp();
        if (_time.GetElapsedTime(Volatile.Read(ref _lastHighConcurrencyAt), now) > MinGapBetweenBursts)
        {
            _smallResultsUntilLowRisk = SmallResultsToAssumeLowRisk;
        }

        Volatile.Write(ref _lastHighConcurrencyAt, now);
        return _smallResultsUntilLowRisk > 0;
    }

    /// <summary>
    /// Waits until fewer than the safe number of operations run within the budget, for at most half of the time until the deadline.
    /// </summary>
    /// <returns>The permit, to be disposed of after the operation; null if the wait timed out.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    internal ValueTask<IDisposable?> AcquirePermitAsync(Deadline deadline, CancellationToken cancellationToken) =>
        _permits.TryAcquireAsync(permitCount: 1, deadline.Remaining(_time) / 2, _time, cancellationToken);

    public void Dispose() => _permits.Dispose();

    /// <summary>Records an operation's status, and the size of the values in its result, in bytes.</summary>
    internal void RecordResultSize(OperationStatus status, long sizeBytes)
    {
        if (sizeBytes > ResponseMemory.MaxSizeBytesWithoutReservation)
        {
            _smallResultsUntilLowRisk = Math.Min(SmallResultsToAssumeLowRisk, _smallResultsUntilLowRisk + SmallResultsToOffsetLargeResult);
        }
        else if (_smallResultsUntilLowRisk > 0 && ResultRevealsValueSize(status))
        {
            Interlocked.Decrement(ref _smallResultsUntilLowRisk);
        }
    }

    /// <summary>The result of a delete or a failed operation has no values, although the operation may have loaded large ones.</summary>
    private static bool ResultRevealsValueSize(OperationStatus status) =>
        status is OperationStatus.Found or OperationStatus.NotFound or OperationStatus.Created or OperationStatus.Written
            or OperationStatus.AlreadyExists or OperationStatus.ConditionFailed;
}
