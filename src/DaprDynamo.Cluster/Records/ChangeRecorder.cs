using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Adds an entry to the <see cref="ChangeLog"/>, which watches read, for each update of this node's records and hints, whether a client, a
/// hint or a repair caused it. Only updates that no client can observe are left out: copying a record to a new owner, dropping a copy, and
/// removing or dropping a value whose expiry was already logged.
/// </summary>
internal sealed class ChangeRecorder
{
    /// <summary>
    /// A TTL extension that arrives within this time of the old expiry is logged as a write, not as a renewal. Another node, whose clock is
    /// slightly ahead, may already have reported the value as expired.
    /// </summary>
    private const long MaxClockSkewMs = ClusterTime.ToleranceMs / 2;

    private readonly ClusterTime _clusterTime;

    internal ChangeRecorder(
        PartitionSpace space, TimeProvider time, ClusterTime clusterTime, WatchLimits limits,
        Func<DueQuery, CancellationToken, IAsyncEnumerable<DuePage>> readDueKeys)
    {
        _clusterTime = clusterTime;
        Log = new(time, limits);
        Expiries = new(space, Log, readDueKeys);
    }

    internal ChangeLog Log { get; }

    internal ExpiryLogger Expiries { get; }

    /// <summary>Logs a durable change of a key's stored record.</summary>
    /// <param name="before">The record before the change; null for none.</param>
    /// <param name="after">The record after the change; null if it was removed.</param>
    /// <param name="cause">Why the record changed.</param>
    /// <param name="loggedUpToMs">The time up to which the key's expiries had been logged before the change began.</param>
    internal void OnRecordChanged(Key key, StoredRecord? before, StoredRecord? after, MergeCause cause, long loggedUpToMs)
    {
        Expiries.OnRecordStored(key, after);
        var isCopy = cause == MergeCause.Transfer && before is null;
        if (!isCopy && !DropsOnlyLoggedValues(VersionsOf(before), VersionsOf(after), loggedUpToMs))
        {
            Append(key, VersionsOf(before), VersionsOf(after), RecordDigest.Of(key, VersionsOf(after)), loggedUpToMs);
        }
    }

    /// <summary>
    /// Logs an update that failed with an unknown outcome. The new record may have been stored, so watches must read the key again.
    /// </summary>
    internal void OnWriteOutcomeUnknown(Key key, StoredRecord? before, StoredRecord? after)
    {
        Expiries.OnRecordStored(key, after);

        // Log the possible change, but no expiries of the old record's values: passing long.MaxValue makes Append treat those expiries as
        // already logged. If the values are still stored, the expiry logger finds them when they are due.
        Append(key, VersionsOf(before), VersionsOf(after), digest: 0, loggedUpToMs: long.MaxValue);
    }

    /// <summary>
    /// Adds a change log entry for a stored hint. A hint counts towards a write's quorum, so watches must learn of it like any other copy
    /// of the write.
    /// </summary>
    internal void OnHintStored(Key key, DottedVersionVectorSet hint)
    {
        // Determine whether the hint is the key's first write, in which case its causal context contains only its own dot. For any other
        // hint, the change log entry assumes that the key already had a value, because this node is a fallback and does not know the key's
        // earlier state.
        var isFirstWrite = hint.Siblings is [var only] && hint.Context.Equals(VersionVector.Empty.With(only.Dot));
        Log.Add(key, RecordDigest.Of(key, hint), FlagIf(!isFirstWrite, ChangeTraits.WasLive) | FlagIf(hint.IsLive, ChangeTraits.HasValue));
    }

    private void Append(Key key, DottedVersionVectorSet before, DottedVersionVectorSet after, ulong digest, long loggedUpToMs)
    {
        var mayExpire = before.EarliestExpiresAtMs != 0 || after.EarliestExpiresAtMs != 0;
        var now = mayExpire ? _clusterTime.Read() : default;
        var nowMs = now.IsKnown ? now.UnixTimeMs : 0;
        var previous = before.WithoutExpired(nowMs);
        var hasNewWrites = !after.IsEmpty && !after.Context.Equals(before.Context);
        if (after.WithoutExpired(nowMs).IsLive)
        {
            var hasSameValues = !hasNewWrites && before.Siblings.Length == after.Siblings.Length;
            var isRenewal = hasSameValues && now.IsKnown && before.EarliestExpiresAtMs > now.LatestMs + MaxClockSkewMs;
            var traits = ChangeTraits.HasValue | FlagIf(previous.IsLive, ChangeTraits.WasLive) | FlagIf(isRenewal, ChangeTraits.IsRenewal);
            Log.Add(key, digest, traits);
        }
        else if (hasNewWrites && after.IsLive)
        {
            // Log an expiry, because the new value had already expired when it reached this replica. After the record is purged, this log
            // entry is the only evidence that the value expired rather than being deleted.
            Log.Add(key, (ulong)after.ExpiresAtMs, ChangeTraits.WasLive | ChangeTraits.IsExpiry);
        }
        else if (hasNewWrites || (previous.IsLive && !after.IsEmpty))
        {
            // The key has no value now. Log that it had one, even if this node never stored that value, because a client may have read it
            // from another replica.
            Log.Add(key, digest, ChangeTraits.WasLive);
        }
        else if (!previous.IsLive && before.WithoutExpired(loggedUpToMs).IsLive)
        {
            // Add the value's expiry to the change log here, because the expired value is being removed before the expiry logger has
            // found it.
            Log.Add(key, (ulong)before.ExpiresAtMs, ChangeTraits.WasLive | ChangeTraits.IsExpiry);
        }
    }

    private static bool DropsOnlyLoggedValues(DottedVersionVectorSet before, DottedVersionVectorSet after, long loggedUpToMs) =>
        after.Equals(before) && after.WithoutExpired(loggedUpToMs).Equals(before.WithoutExpired(loggedUpToMs));

    private static DottedVersionVectorSet VersionsOf(StoredRecord? record) => record?.Versions ?? DottedVersionVectorSet.Empty;

    private static ChangeTraits FlagIf(bool condition, ChangeTraits trait) => condition ? trait : ChangeTraits.None;
}
