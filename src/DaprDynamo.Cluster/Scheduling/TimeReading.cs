using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Scheduling;

/// <summary>One reading of <see cref="ClusterTime"/>. An operation takes all its decisions about expiry from a single reading.</summary>
/// <param name="UnixTimeMs">
/// The earliest that the time can be, in milliseconds since 1970. Values expire by it. Only an estimate unless <paramref name="IsKnown"/>.
/// </param>
/// <param name="IsKnown">Whether the time may be used to assign and evaluate expiries.</param>
internal readonly record struct TimeReading(long UnixTimeMs, bool IsKnown)
{
    /// <summary>How much later than <see cref="UnixTimeMs"/> the time may be, because the sampled clocks disagree.</summary>
    internal long UncertaintyMs { get; init; }

    /// <summary>The latest that the time can be. TTLs start at it.</summary>
    internal long LatestMs => UnixTimeMs + UncertaintyMs;

    /// <summary>Whether it is certain which of the record's values have expired: the time is known, or none of them has a TTL.</summary>
    internal bool CanDetermineExpiry(DottedVersionVectorSet record) => IsKnown || record.EarliestExpiresAtMs == 0;

    /// <summary>Returns the record without the values that have certainly expired; the same object if there are none.</summary>
    internal DottedVersionVectorSet WithoutExpired(DottedVersionVectorSet record) => record.WithoutExpired(IsKnown ? UnixTimeMs : 0);

    /// <summary>Whether an expiry has certainly passed.</summary>
    /// <param name="expiresAtMs">The expiry, in milliseconds since 1970; 0 for none.</param>
    internal bool HasPassed(long expiresAtMs) => IsKnown && expiresAtMs != 0 && expiresAtMs <= UnixTimeMs;
}
