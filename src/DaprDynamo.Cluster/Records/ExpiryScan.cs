using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// One scan of a ring partition's stored records, which adds their expiry times to an <see cref="ExpiryQueue"/> that lacks them. If the
/// scan is disposed of before <see cref="Complete"/> is called, the partition must be scanned again.
/// </summary>
internal sealed class ExpiryScan(ExpiryQueue queue, int partition, long fromMs) : IDisposable
{
    private bool _isComplete;

    internal int Partition => partition;

    /// <summary>The earliest expiry that may be missing from the queue, in milliseconds since 1970.</summary>
    internal long EarliestMissingExpiryMs => fromMs;

    /// <summary>
    /// Adds the expiry times of a record's values to the expiry queue. Skips times before <see cref="EarliestMissingExpiryMs"/>, because
    /// the queue is not missing any of those.
    /// </summary>
    internal void EnqueueExpiriesOf(Key key, DottedVersionVectorSet record)
    {
        foreach (var sibling in record.Siblings)
        {
            if (sibling.ExpiresAtMs != 0 && sibling.ExpiresAtMs >= fromMs)
            {
                queue.AddScannedExpiry(new(key, sibling));
            }
        }
    }

    /// <summary>Marks the scan as complete, after it has loaded the expiry times of all of the partition's records.</summary>
    internal void Complete() => _isComplete = true;

    public void Dispose() => queue.EndScan(this, _isComplete);
}
