using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Collects the results of a batch. As each result arrives, drops the values that exceed the response's size limit; earlier operations take
/// precedence. Unless a strict limit is set, the first result that has values always keeps them, so that a client that resends the
/// remaining operations makes progress. Thread-safe.
/// </summary>
internal sealed class BatchResults(IReadOnlyList<KeyOperation> operations, BatchLimits limits)
{
    private readonly Lock _lock = new();
    private readonly OperationResult[] _results = new OperationResult[operations.Count];
    private readonly long _maxSizeBytes = limits.HardLimitSizeBytes ?? limits.MaxSizeBytes;
    private long _sizeBytes;
    private long[]? _expectedSizesBytes;

    // The index of the first operation whose values do not fit, or are not expected to fit, in the batch's response. Read operations with a
    // higher index are skipped.
    private volatile int _firstOverflowingIndex = int.MaxValue;

    /// <summary>The results, in the order of the operations. Complete only after every operation has ended.</summary>
    internal IReadOnlyList<OperationResult> All => _results;

    internal IResponseSlot CreateResponseSlot(int index) => new Slot(this, index);

    internal void Set(int index, OperationResult result)
    {
        // To save memory, drop the values from the result of a successful put or create if they exceed this operation's share of the
        // batch's size limit. Nothing is lost, because the response to such a write does not include its values.
        var isOversizedWrite = IsSuccessfulPutOrCreate(result) && result.Versions.ValuesSizeBytes > _maxSizeBytes / _results.Length;
        lock (_lock)
        {
            _results[index] = isOversizedWrite ? result with { Versions = result.Versions.WithoutValues() } : result;
            _sizeBytes += ResponseValuesSizeBytes(result);
            if (_sizeBytes > _maxSizeBytes)
            {
                OmitExcessValues();
            }
        }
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

    private bool FitsInResponse(
        OperationResult result, long sizeBytes) => limits.HardLimitSizeBytes is { } strictSizeBytes && !result.HasWritten
        ? _sizeBytes + sizeBytes <= strictSizeBytes
        : _sizeBytes == 0 || _sizeBytes + sizeBytes <= limits.MaxSizeBytes;

    private void OmitExcessValues()
    {
        _sizeBytes = 0;
        for (var i = 0; i < _results.Length; i++)
        {
            var sizeBytes = ResponseValuesSizeBytes(_results[i]);
            if (sizeBytes == 0 || FitsInResponse(_results[i], sizeBytes))
            {
                _sizeBytes += sizeBytes;
                continue;
            }

            _results[i] = WithoutValues(operations[i], _results[i]);
            _firstOverflowingIndex = Math.Min(_firstOverflowingIndex, i);
        }
    }

    private void RecordExpectedSize(int index, long sizeBytes)
    {
        lock (_lock)
        {
            _expectedSizesBytes ??= new long[_results.Length];
            _expectedSizesBytes[index] = sizeBytes;
            var totalBytes = 0L;
            for (var i = 0; i < _results.Length && i < _firstOverflowingIndex; i++)
            {
                totalBytes += _results[i] is null ? _expectedSizesBytes[i] : ResponseValuesSizeBytes(_results[i]);
                if (totalBytes > _maxSizeBytes)
                {
                    _firstOverflowingIndex = i;
                }
            }
        }
    }

    private sealed class Slot(BatchResults results, int index) : IResponseSlot
    {
        public bool IsBeyondResponseLimit => index > results._firstOverflowingIndex;

        public void ReportExpectedSize(long sizeBytes) => results.RecordExpectedSize(index, sizeBytes);
    }
}
