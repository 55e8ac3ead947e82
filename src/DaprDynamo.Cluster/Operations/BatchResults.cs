using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Collects the results of a batch. As each result arrives, drops the values that exceed the response's size limit; earlier operations take
/// precedence. The first result that has values always keeps them, so that a client that resends the remaining operations makes progress.
/// Thread-safe.
/// </summary>
/// <param name="operations">The batch.</param>
/// <param name="maxSizeBytes">The size limit of the response's values.</param>
/// <param name="response">The memory for the response; null if the caller has reserved it already.</param>
/// <param name="deadline">When the client stops waiting.</param>
internal sealed class BatchResults(IReadOnlyList<KeyOperation> operations, long maxSizeBytes, MemoryLease? response, Deadline deadline)
{
    private readonly Lock _lock = new();
    private readonly OperationResult[] _results = new OperationResult[operations.Count];
    private long _sizeBytes;
    private long _writtenSizeBytes;
    private long[]? _expectedSizesBytes;
    private Task<bool>? _reservation;

    // Completes when the next result arrives; null while no operation waits for that.
    private TaskCompletionSource? _nextResult;

    // The index of the first operation whose values do not fit in the batch's response. Read operations with a higher index are skipped.
    private volatile int _firstOverflowingIndex = int.MaxValue;

    internal IReadOnlyList<KeyOperation> Operations => operations;

    /// <summary>Receives the index of each operation that gets its result.</summary>
    internal Action<int>? OnEnded { get; init; }

    internal bool Has(int index) => Find(index) is not null;

    /// <returns>Null if the operation has no result yet.</returns>
    internal OperationResult? Find(int index) => Volatile.Read(ref _results[index]);

    /// <summary>Whether an operation is a read whose result would be dropped, because earlier ones already fill the response.</summary>
    internal bool IsLeftOut(int index) => index > _firstOverflowingIndex && operations[index] is ReadKey;

    /// <summary>
    /// Reserves memory for the response before an operation loads a large record. The batch reserves only once, and for its largest
    /// possible response, because it must not wait for more memory while it holds values. A read also waits while earlier ones are expected
    /// to fill the response. Only their results can leave it out, because a size may be a guess, or that of an expired value.
    /// </summary>
    /// <returns>False if there is no memory, or if the operation is left out.</returns>
    internal async ValueTask<bool> ReserveForAsync(int index, long recordSizeBytes)
    {
        while (FindResultToAwait(index, recordSizeBytes) is { } nextResult)
        {
            await nextResult;
        }

        return !IsLeftOut(index) && await ReserveForExpectedValuesAsync();
    }

    /// <summary>
    /// Returns the results, in the order of the operations, after all have ended. Many small records can also add up to a large response.
    /// If there is no memory for it, the values are dropped, so that slow clients cannot hold them.
    /// </summary>
    internal async ValueTask<IReadOnlyList<OperationResult>> CompleteAsync()
    {
        var isReserved = await ReserveOnceAsync(_sizeBytes, _sizeBytes);
        return isReserved ? _results : [.. operations.Zip(_results, WithoutMemory)];
    }

    internal void Set(int index, OperationResult result)
    {
        TaskCompletionSource? awaited;
        lock (_lock)
        {
            (awaited, _nextResult) = (_nextResult, null);

            // The response to a successful write needs no values, so they are kept only while all of them together fit the size limit.
            var writtenSizeBytes = _writtenSizeBytes + (IsSuccessfulPutOrCreate(result) ? result.Versions.ValuesSizeBytes : 0);
            var isOversizedWrite = writtenSizeBytes > maxSizeBytes;
            _writtenSizeBytes = isOversizedWrite ? _writtenSizeBytes : writtenSizeBytes;
            _results[index] = isOversizedWrite ? result with { Versions = result.Versions.WithoutValues() } : result;
            _sizeBytes += ResponseValuesSizeBytes(result);
            if (_sizeBytes > maxSizeBytes)
            {
                OmitExcessValues();
            }
        }

        OnEnded?.Invoke(index);
        awaited?.SetResult();
    }

    private static bool IsSuccessfulPutOrCreate(OperationResult result) =>
        result.Status is OperationStatus.Created or OperationStatus.Written;

    private static long ResponseValuesSizeBytes(OperationResult? result) =>
        result is null || IsSuccessfulPutOrCreate(result) ? 0 : result.Versions.ValuesSizeBytes;

    /// <summary>
    /// Strips the values from a result that does not fit in the batch's response. A read gets the status LeftOut, so that the client sends
    /// it again. A write keeps its outcome, and the version metadata from which its ETag is computed.
    /// </summary>
    private static OperationResult WithoutValues(KeyOperation operation, OperationResult result) => operation is ReadKey
        ? result with { Status = OperationStatus.LeftOut, Versions = DottedVersionVectorSet.Empty }
        : result with { Versions = result.Versions.WithoutValues(), AreValuesOmitted = true };

    /// <summary>Reports a read as overloaded unless it may have extended an expiry, because that status promises no effect.</summary>
    private static OperationResult WithoutMemory(KeyOperation operation, OperationResult result)
    {
        if (ResponseValuesSizeBytes(result) == 0)
        {
            return result;
        }

        return operation.IsRead
            ? OperationResult.NotExecuted(OperationStatus.Overloaded, result.Coordinator)
            : WithoutValues(operation, result);
    }

    private ValueTask<bool> ReserveOnceAsync(long expectedSizeBytes, long sizeBytesToReserve)
    {
        if (response is null || response.Budget.IsExempt(expectedSizeBytes))
        {
            return new(true);
        }

        if (!response.Budget.IsExempt(_sizeBytes))
        {
            // Only the permit bounds how many batches wait with values that no reservation covers.
            response.PermitToReleaseOnWait = null;
        }

        _reservation ??= response.GrowToAsync(sizeBytesToReserve, deadline).AsTask();
        return new(_reservation);
    }

    private void OmitExcessValues()
    {
        _sizeBytes = 0;
        for (var i = 0; i < _results.Length; i++)
        {
            var sizeBytes = ResponseValuesSizeBytes(_results[i]);
            if (sizeBytes == 0 || _sizeBytes == 0 || _sizeBytes + sizeBytes <= maxSizeBytes)
            {
                _sizeBytes += sizeBytes;
                continue;
            }

            _results[i] = WithoutValues(operations[i], _results[i]);
            _firstOverflowingIndex = Math.Min(_firstOverflowingIndex, i);
        }
    }

    /// <returns>Null if the operation need not wait. It waits only for earlier ones, which end by the deadline.</returns>
    private Task? FindResultToAwait(int index, long recordSizeBytes)
    {
        lock (_lock)
        {
            _expectedSizesBytes ??= new long[_results.Length];
            _expectedSizesBytes[index] = recordSizeBytes;

            // A pending write must not delay reads, because it returns no values if it succeeds.
            var earlier = Enumerable.Range(0, index).Where(i => _results[i] is not null || operations[i] is ReadKey);
            var mustWait = operations[index] is ReadKey && !IsLeftOut(index)
                && earlier.Sum(ExpectedSizeBytesOf) + recordSizeBytes > maxSizeBytes
                && earlier.Any(i => _results[i] is null && _expectedSizesBytes[i] > 0);
            if (!mustWait)
            {
                return null;
            }

            _nextResult ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _nextResult.Task;
        }
    }

    private ValueTask<bool> ReserveForExpectedValuesAsync()
    {
        lock (_lock)
        {
            var largestSizeBytes = Math.Min(maxSizeBytes, (long)operations.Count * OperationGate.AssumedRecordSizeBytes);
            return ReserveOnceAsync(Enumerable.Range(0, _results.Length).Sum(ExpectedSizeBytesOf), largestSizeBytes);
        }
    }

    private long ExpectedSizeBytesOf(int index) =>
        _results[index] is null ? _expectedSizesBytes![index] : ResponseValuesSizeBytes(_results[index]);
}
