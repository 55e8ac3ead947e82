using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// Decides which event, if any, a key's change causes in a watch stream. Every replica logs the same change, so this class remembers the
/// state that it last emitted for each key, and suppresses duplicates. An evicted state leaves a summary, which still does that. Forgetting
/// the summary too can repeat an event, but never loses one. The class does no I/O.
/// </summary>
/// <param name="minKeys">
/// The minimum number of recent keys to remember, unless <see cref="Trim"/> drops them. The maximum is twice this number.
/// </param>
internal sealed class EmittedStates(int minKeys)
{
    private Dictionary<Key, WatchedKey> _recentStates = [];
    private Dictionary<Key, WatchedKey> _olderStates = [];

    /// <summary>The summaries of evicted states. The caller limits their number.</summary>
    internal StateSummaries Summaries { get; } = new();

    /// <summary>
    /// Returns whether a read of a key includes the change that the change logs reported, as far as the key's replicas have it. If not,
    /// the key must be read again later.
    /// </summary>
    /// <param name="change">The key's entries in the change logs.</param>
    /// <param name="state">The state that was read after those entries.</param>
    /// <param name="isRetry">
    /// Whether an earlier read failed or was inconclusive. A read from any majority then suffices, because the members that logged the
    /// change may be unreachable.
    /// </param>
    internal static bool DoesReadIncludeChange(PendingChange change, WatchedKey state, bool isRetry)
    {
        var responded = change.Reporters.Count(state.Responders.Contains);
        var includesChange = state.Coverage switch
        {
            // A retry would ask the same nodes, so it could not reach a reporter that is no replica, such as a former owner.
            ReplicaCoverage.All => true,
            ReplicaCoverage.Majority => responded > 0 || isRetry,
            _ => responded == change.Reporters.Length,
        };

        // Check whether a value that another member has logged as expired is still unexpired by this node's clock, which can be slightly
        // behind. If so, the read does not reflect that expiry yet, and is inconclusive.
        var isExpiryAhead = state.Record.Siblings.Any(
            sibling => sibling.ExpiresAtMs > state.ExpiryEvaluatedAt.UnixTimeMs && sibling.ExpiresAtMs <= change.ExpiredAtMs);
        return includesChange && !isExpiryAhead && state.ExpiryEvaluatedAt.CanDetermineExpiry(state.Record);
    }

    /// <summary>Returns whether a key that appeared in a change log must be read, to decide which watch event to emit.</summary>
    /// <returns>False if the change only extends a TTL, or results in the state that was last emitted.</returns>
    internal bool MustReadChangedKey(Key key, PendingChange change) => change.Reason switch
    {
        ChangeReason.Renewal => false,
        _ when Find(key) is null => Summaries.Find(key)?.Includes(change) != true,
        ChangeReason.Expiry => Find(key) is not { Coverage: ReplicaCoverage.All } last || !IncludesExpiry(last, change),
        _ => change.RecordDigest == 0 || Find(key)?.Digest != change.RecordDigest,
    };

    /// <summary>
    /// Returns the watch event to send for a key's newly read state, and remembers that state as the last one sent to the client. The read
    /// must have passed <see cref="DoesReadIncludeChange"/>.
    /// </summary>
    /// <returns>Null if no event is needed, because the client already knows this state.</returns>
    internal KeyChange? CreateEventIfChanged(Key key, PendingChange change, WatchedKey state)
    {
        var last = Find(key);
        var next = last is not null && IsOlder(state.Record, last.Record) ? last.ConfirmedBy(state) : state;

        // Emit no event if both the ETag and the causal context equal those of the last event. An equal ETag alone is not enough: the key
        // may have changed and changed back, and a client that read the value in between needs an event.
        var isRepeated = last is null
            ? Summaries.Find(key) is { } summary && summary.Digest == StateSummary.Of(key, next).Digest
            : last.Tag == next.Tag && last.Record.Context.Equals(next.Record.Context);
        if (isRepeated)
        {
            Remember(key, next);
            return null;
        }

        var kind = next.Tag is null ? GetEventKindIfKeyHasNoValue(change, next) : GetEventKindIfKeyHasValue(change, last, next);
        if (kind is null)
        {
            return null;
        }

        Remember(key, next);
        return new(key, kind.Value, next.Tag);
    }

    /// <summary>
    /// Limits the memory used for remembering each key's last emitted state. The states are kept in two sets, recent and older. If there
    /// are more than <paramref name="maxKeys"/> in total, this summarizes the older set, and the recent set becomes the older one.
    /// </summary>
    internal void Trim(int maxKeys)
    {
        if (_recentStates.Count + _olderStates.Count > maxKeys)
        {
            EvictOlderStates();
        }
    }

    /// <summary>A late write that has already expired is logged as a full expiry, and may have replaced the remaining values.</summary>
    private static bool IncludesExpiry(WatchedKey last, PendingChange expiry) => expiry.IsPartialExpiry
        ? last.IncludesExpiryAt(expiry.ExpiredAtMs)
        : last.Tag is null && last.Record.ExpiresAtMs == expiry.ExpiredAtMs;

    private static ChangeKind? GetEventKindIfKeyHasValue(PendingChange change, WatchedKey? last, WatchedKey next)
    {
        if (last is not null)
        {
            // Report Created instead of Updated if the value in the key's last event had expired before this write. The expiry time in that
            // event does not prove this, because the TTL may have been extended since. So also require the change log to say that the key
            // had no value before the write.
            var hasExpired = !change.HadValueBeforeChange && !last.Record.WithoutExpired(next.ExpiryEvaluatedAt.UnixTimeMs).IsLive;
            return last.Tag is null || hasExpired ? ChangeKind.Created : ChangeKind.Updated;
        }

        // Emit no event if the change log reported only an expiry, but the read found no expired value. The replica that logged the expiry
        // had missed a TTL extension, so the key has not really changed.
        if (change.Reason != ChangeReason.Write && !next.HasExpiredValues)
        {
            return null;
        }

        return change.HadValueBeforeChange ? ChangeKind.Updated : ChangeKind.Created;
    }

    private static ChangeKind? GetEventKindIfKeyHasNoValue(PendingChange change, WatchedKey next)
    {
        // The read found no value, but no log entry reports a removal: either the read missed a new value, or the removal's entry is still
        // to come. Emit nothing until that entry arrives, because a tombstone does not show whether the value was deleted or expired.
        if (!change.MayHaveRemovedValue)
        {
            return null;
        }

        return next.HasExpiredValues || change.ExpiredAtMs != 0 ? ChangeKind.Expired : ChangeKind.Deleted;
    }

    /// <summary>
    /// Returns whether <paramref name="other"/> already includes every write and delete of <paramref name="record"/>. Returns false for an
    /// empty record, which may be the newer state after the key's tombstone was reaped.
    /// </summary>
    private static bool IsOlder(DottedVersionVectorSet record, DottedVersionVectorSet other) =>
        !record.IsEmpty && other.Merge(record).Equals(other);

    private WatchedKey? Find(Key key) => _recentStates.GetValueOrDefault(key) ?? _olderStates.GetValueOrDefault(key);

    private void Remember(Key key, WatchedKey state)
    {
        if (_recentStates.Count >= minKeys && !_recentStates.ContainsKey(key))
        {
            EvictOlderStates();
        }

        _recentStates[key] = state;
    }

    private void EvictOlderStates()
    {
        foreach (var (key, state) in _olderStates)
        {
            Summaries.Add(key, state);
        }

        _olderStates = _recentStates;
        _recentStates = [];
    }
}
