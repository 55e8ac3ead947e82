using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// Decides which event a change causes, and remembers what a stream has recently emitted, because every replica logs the same change.
/// Forgetting a key can repeat an event, but never suppresses one. Pure.
/// </summary>
/// <param name="minKeys">How many of the latest keys are remembered at least; at most twice as many.</param>
internal sealed class EmittedStates(int minKeys)
{
    private Dictionary<Key, Emitted> _recent = [];
    private Dictionary<Key, Emitted> _older = [];

    /// <summary>Whether a state is good enough to decide on. If not, the key must be read again later.</summary>
    /// <param name="change">The key's log entries.</param>
    /// <param name="state">What was read after them.</param>
    /// <param name="isRetry">Whether an earlier read was not. A majority then suffices, because the reporters may be gone.</param>
    internal static bool IsConclusive(PendingChange change, KeyState state, bool isRetry)
    {
        var responded = change.Reporters.Count(state.Responders.Contains);
        var includesChange = responded == change.Reporters.Length || (state.HasMajority && (responded > 0 || isRetry));

        // This node's clock can be slightly behind the reporter's.
        var isExpiryAhead = state.Record.Siblings.Any(
            sibling => sibling.ExpiresAtMs > state.Time.Ms && sibling.ExpiresAtMs <= change.ExpiredAtMs);
        return includesChange && !isExpiryAhead && state.Time.CanEvaluate(state.Record);
    }

    /// <returns>False if the change cannot cause an event.</returns>
    internal bool NeedsRead(Key key, PendingChange change) =>
        change.Reason != ChangeReason.Renewal && (change.Digest == 0 || Find(key)?.State.Digest != change.Digest);

    /// <summary>Decides on a conclusive state, and remembers the event.</summary>
    /// <returns>Null if the client's view of the key is already right.</returns>
    internal KeyChange? Emit(Key key, PendingChange change, KeyState state)
    {
        var nowMs = state.Time.Ms;
        var last = Find(key);
        if (last is not null && IsOlder(state.Record, last.State.Record))
        {
            state = last.State;
        }

        var live = state.Record.At(nowMs);
        var next = new Emitted(state, RecordTag.Of(live), HadExpiredValues: !ReferenceEquals(live, state.Record));

        // With the same ETag but further writes, the client may have read a value in between, which is gone again.
        if (last is not null && last.Tag == next.Tag && last.State.Record.Context.Equals(state.Record.Context))
        {
            Remember(key, next);
            return null;
        }

        var kind = next.Tag is null ? KindOfRemoval(change, next) : KindOfValue(change, last, next, nowMs);
        if (kind is null)
        {
            return null;
        }

        Remember(key, next);
        return new(key, kind.Value, next.Tag);
    }

    private static ChangeKind? KindOfValue(PendingChange change, Emitted? last, Emitted next, long nowMs)
    {
        if (last is not null)
        {
            // The expiry in the last state may since have been extended, so the log entries must agree that the key was gone.
            var hasExpired = !change.WasLive && !last.State.Record.At(nowMs).IsLive;
            return last.Tag is null || hasExpired ? ChangeKind.Created : ChangeKind.Updated;
        }

        // The replica that reported the expiry had missed a renewal.
        if (change.Reason != ChangeReason.Write && !next.HadExpiredValues)
        {
            return null;
        }

        return change.WasLive ? ChangeKind.Updated : ChangeKind.Created;
    }

    private static ChangeKind? KindOfRemoval(PendingChange change, Emitted next)
    {
        // The read missed a new value, or the removal's own entry is still to come. A tombstone does not show why the value is gone.
        if (!change.MayBeRemoval)
        {
            return null;
        }

        return next.HadExpiredValues || change.ExpiredAtMs != 0 ? ChangeKind.Expired : ChangeKind.Deleted;
    }

    /// <summary>An empty record is not older: the key's tombstone may have been reaped.</summary>
    private static bool IsOlder(DottedVersionVectorSet record, DottedVersionVectorSet other) =>
        !record.IsEmpty && other.Merge(record).Equals(other);

    private Emitted? Find(Key key) => _recent.GetValueOrDefault(key) ?? _older.GetValueOrDefault(key);

    private void Remember(Key key, Emitted emitted)
    {
        if (_recent.Count >= minKeys && !_recent.ContainsKey(key))
        {
            _older = _recent;
            _recent = [];
        }

        _recent[key] = emitted;
    }

    private sealed record Emitted(KeyState State, RecordTag? Tag, bool HadExpiredValues);
}
