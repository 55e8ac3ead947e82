using System.Collections.Immutable;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Watches;

/// <summary>How many of a key's replicas responded to a read. Fallbacks do not count.</summary>
internal enum ReplicaCoverage
{
    Minority,
    Majority,
    All,
}

/// <summary>
/// A key's state, as read from its replicas after a change log reported a change. All watch streams that waited for the read share this
/// object.
/// </summary>
/// <param name="record">The merged record, including expired values, but without the bytes of any value.</param>
/// <param name="digest">The digest of the merged record.</param>
/// <param name="responders">The members whose records were merged.</param>
/// <param name="coverage">How many of the key's replicas are among the responders.</param>
/// <param name="time">When the read began. Expiry is evaluated at this time, because a value may have been renewed since.</param>
internal sealed class WatchedKey(
    DottedVersionVectorSet record, ulong digest, ImmutableArray<string> responders, ReplicaCoverage coverage, TimeReading time)
{
    internal DottedVersionVectorSet Record { get; } = record;

    internal ulong Digest => digest;

    internal ImmutableArray<string> Responders => responders;

    internal ReplicaCoverage Coverage => coverage;

    internal TimeReading ExpiryEvaluatedAt { get; } = time;

    /// <summary>The ETag of the values that have not expired; null if there are none.</summary>
    internal RecordTag? Tag { get; } = RecordTag.Of(record.WithoutExpired(time.UnixTimeMs));

    internal bool HasExpiredValues => !ReferenceEquals(Record.WithoutExpired(ExpiryEvaluatedAt.UnixTimeMs), Record);

    /// <summary>Returns whether a value that expires at exactly this time is already missing from <see cref="Tag"/>.</summary>
    internal bool IncludesExpiryAt(long expiresAtMs) =>
        expiresAtMs <= ExpiryEvaluatedAt.UnixTimeMs && Record.Siblings.Any(sibling => sibling.ExpiresAtMs == expiresAtMs);

    /// <summary>Returns this state as confirmed by a later read that found nothing newer: at its time, with the wider coverage.</summary>
    internal WatchedKey ConfirmedBy(WatchedKey later) =>
        new(Record, digest, responders, later.Coverage > coverage ? later.Coverage : coverage, later.ExpiryEvaluatedAt);
}
