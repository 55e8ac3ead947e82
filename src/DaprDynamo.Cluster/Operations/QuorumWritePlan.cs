using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Computes what a client's quorum write does to the coordinator's record. It has no side effects, because the store may run the
/// computation more than once.
/// </summary>
/// <param name="read">The result of the quorum read that checked its condition; null if it has no condition.</param>
/// <param name="seen">The causal context of the values that the write replaces.</param>
/// <param name="now">The cluster time, which determines the expired values.</param>
/// <param name="limits">How many siblings the record may have.</param>
internal sealed class QuorumWritePlan(
    WriteKey write, DottedVersionVectorSet? read, VersionVector seen, TimeReading now, RecordLimits limits)
{
    /// <summary>
    /// Returns whether the write's condition holds for the local record merged with the result of the preceding quorum read.
    /// </summary>
    internal bool IsConditionMetBy(DottedVersionVectorSet stored) => write.Expected.IsMetBy(MergeWithReadAndDropExpired(stored));

    /// <inheritdoc cref="VersionsChange"/>
    internal ChangedVersions? Apply(DottedVersionVectorSet stored, Func<Actor> actor)
    {
        // Reject the write if a value has a TTL and the cluster time is unknown, because that value may or may not have expired. Check the
        // local record too: it may hold such a value even if the quorum read returned none.
        if (read is not null && !now.CanDetermineExpiry(read.Merge(stored)))
        {
            return null;
        }

        // A delete removes only the values in its causal context. Other values stay even if they have expired, because another replica may
        // have extended their TTL; TombstoneReaper removes them later.
        if (write.Value is not { } value)
        {
            return new(stored.Delete(seen), seen);
        }

        // Check the condition again on the local record, so that the second of two concurrent creates on this node fails.
        var current = MergeWithReadAndDropExpired(stored);
        if (!write.Expected.IsMetBy(current))
        {
            return null;
        }

        var expiresAtMs = write.KeepsExpiry ? current.ExpiryOfSeenSiblings(seen) : write.ExpiresAtMs;
        var writer = actor();
        var written = stored.Write(seen, writer, value, out var seenAfter, expiresAtMs);

        // Expired siblings are dropped early only if the record would otherwise exceed its limits.
        if (!limits.Allows(written) && now.WithoutExpired(stored) is var unexpired && !ReferenceEquals(unexpired, stored))
        {
            written = unexpired.Write(seen, writer, value, out seenAfter, expiresAtMs);
        }

        return limits.Allows(written) ? new(written, seenAfter) : null;
    }

    /// <summary>
    /// Merges the local record with the result of the quorum read, and then drops the expired values. The merge comes first, because a
    /// value that has expired on one replica may have had its TTL extended on another.
    /// </summary>
    private DottedVersionVectorSet MergeWithReadAndDropExpired(DottedVersionVectorSet stored) =>
        now.WithoutExpired((read ?? DottedVersionVectorSet.Empty).Merge(stored));
}
