using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Prevents a delayed message from resurrecting a deleted value while its tombstone is reaped (purged). Before this node agrees that a
/// tombstone may be reaped, it keeps an in-memory copy of the tombstone, called a fence. Every incoming record of that key is first merged
/// with the fence, which removes the deleted values from it.
/// <para>
/// All members must agree to the reaping within <see cref="MaxReapingRoundDuration"/>. After that, the deleted value can exist only in
/// messages whose sender read it earlier. The fence stays until those messages should have arrived. Once it is dropped, the node rejects
/// every record, of any key, that its sender read before the reaping. Fences need not be persisted, because a restarted node rejects all
/// messages from before its start.
/// </para>
/// </summary>
internal sealed class TombstoneFences(NodeClock clock, TimeSpan messageLifetime, int maxFences)
{
    /// <summary>
    /// The time within which all members must agree that a tombstone may be reaped. The elapsed time is checked on every member's own
    /// clock.
    /// </summary>
    internal static readonly TimeSpan MaxReapingRoundDuration = TimeSpan.FromSeconds(5);

    // The time limit of a tombstone reaping round in milliseconds, plus one second for differences between clocks.
    private static readonly long MaxReapingRoundPlusSkewMs = (long)MaxReapingRoundDuration.TotalMilliseconds + 1_000;

    // How long a tombstone that is being reaped is kept in memory (as a "fence") to block delayed older versions of its key. That is the
    // duration of the reaping round, plus a quarter of the maximum message lifetime. A quarter suffices, because most messages arrive
    // within milliseconds, and background requests time out after 10 s.
    private readonly long _fenceLifetimeMs = MaxReapingRoundPlusSkewMs + ((long)messageLifetime.TotalMilliseconds / 4);

    // The fences, indexed by the 64-bit hash of their key. A fence is an in-memory copy of a tombstone that is being reaped, and stops
    // delayed messages from resurrecting the deleted values. A hash collision is harmless: a tombstone deletes only the write IDs (dots)
    // that it lists, and different keys never share a dot.
    private readonly ConcurrentDictionary<ulong, Fence> _fences = new();

    // Maintained separately, because ConcurrentDictionary.Count takes all of the dictionary's locks.
    private int _fenceCount;
    private long _oldestAcceptedReadTimeMs;
    private long _nextSweepMs;

    /// <summary>The number of keys whose tombstone is held in memory to block delayed older records.</summary>
    internal int Count => Volatile.Read(ref _fenceCount);

    internal bool IsFull => Count >= maxFences;

    internal TimeSpan Lifetime => TimeSpan.FromMilliseconds(_fenceLifetimeMs);

    /// <summary>
    /// Keeps an in-memory copy of a tombstone (a fence), which filters the deleted values out of incoming records of its key. If the key
    /// already has a fence, merges the tombstone into it and restarts its lifetime.
    /// </summary>
    /// <returns>False if the maximum number of fences is reached.</returns>
    internal bool TryAddFence(Tombstone tombstone)
    {
        if (IsFull)
        {
            return false;
        }

        var fresh = new Fence(EncodeTombstone(tombstone), clock.Now.ClockMs, IsReaped: false);
        var position = tombstone.Key.RingPosition;

        // Retry if another thread adds, changes or drops the key's fence concurrently.
        while (true)
        {
            var isAdded = _fences.TryAdd(position, fresh);
            if (isAdded)
            {
                Interlocked.Increment(ref _fenceCount);
                return true;
            }

            if (!_fences.TryGetValue(position, out var old))
            {
                continue;
            }

            var isUpdated = _fences.TryUpdate(position, MergeFences(old, fresh), old);
            if (isUpdated)
            {
                return true;
            }
        }
    }

    /// <summary>
    /// Records that all members have agreed to reap a tombstone. From now on, incoming copies of the tombstone itself are dropped too, so
    /// that it is not stored again.
    /// </summary>
    internal void MarkReaped(Tombstone tombstone)
    {
        if (_fences.TryGetValue(tombstone.Key.RingPosition, out var fence)
            && fence.Record.AsSpan().SequenceEqual(EncodeTombstone(tombstone)))
        {
            _fences.TryUpdate(tombstone.Key.RingPosition, fence with { IsReaped = true }, fence);
        }
    }

    /// <summary>Restarts the lifetime of a key's fence, if it has one. Messages sent so far then meet the fence, or are too old.</summary>
    internal void Prolong(Key key)
    {
        if (_fences.TryGetValue(key.RingPosition, out var fence))
        {
            _fences.TryUpdate(key.RingPosition, fence with { RaisedAtMs = clock.Now.ClockMs }, fence);
        }
    }

    /// <summary>Removes from an incoming record the values that were deleted by a tombstone that is being reaped.</summary>
    /// <param name="incoming">The record.</param>
    /// <param name="readStartedAt">A reading of this node's clock from before the sender read the record.</param>
    /// <returns>The versions to store, which may be empty; null if the record is too old to accept.</returns>
    internal DottedVersionVectorSet? RemoveDeletedValues(Key key, DottedVersionVectorSet incoming, ClockEcho readStartedAt)
    {
        if (_fences.TryGetValue(key.RingPosition, out var fence))
        {
            var reaped = RecordCodec.Decode(fence.Record);
            var isObsolete = fence.IsReaped && ReferenceEquals(reaped.Merge(incoming), reaped);
            return isObsolete ? DottedVersionVectorSet.Empty : GetTombstoneOfDeletedValues(reaped).Merge(incoming);
        }

        // Reject the incoming record if the sender read it too long ago. Such a record might resurrect a deleted value, because the
        // in-memory tombstone (fence) that would have filtered out that value may already be gone. DropExpired advances the age threshold
        // before it removes a fence, so there is no moment without protection.
        return readStartedAt.ClockMs < Volatile.Read(ref _oldestAcceptedReadTimeMs) ? null : incoming;
    }

    /// <summary>Returns the in-memory copy of the key's tombstone that is being reaped; an empty record if there is none.</summary>
    internal DottedVersionVectorSet TombstoneOf(Key key) =>
        _fences.TryGetValue(key.RingPosition, out var fence)
            ? GetTombstoneOfDeletedValues(RecordCodec.Decode(fence.Record))
            : DottedVersionVectorSet.Empty;

    /// <summary>
    /// Drops the expired fences: the in-memory tombstones that block delayed copies of deleted values. To stay safe without them, this node
    /// from then on rejects every incoming record that is old enough to contain such a value.
    /// </summary>
    internal void DropExpired()
    {
        var nowMs = clock.Now.ClockMs;
        if (_fences.IsEmpty || nowMs < _nextSweepMs)
        {
            return;
        }

        _nextSweepMs = nowMs + (_fenceLifetimeMs / 8);
        foreach (var pair in _fences)
        {
            if (nowMs - pair.Value.RaisedAtMs > _fenceLifetimeMs)
            {
                Volatile.Write(
                    ref _oldestAcceptedReadTimeMs, Math.Max(_oldestAcceptedReadTimeMs, pair.Value.RaisedAtMs + MaxReapingRoundPlusSkewMs));
                var isRemoved = _fences.TryRemove(pair);
                if (isRemoved)
                {
                    Interlocked.Decrement(ref _fenceCount);
                }
            }
        }
    }

    private static Fence MergeFences(Fence old, Fence fresh) => old.Record.AsSpan().SequenceEqual(fresh.Record) ? fresh
        : fresh with { Record = RecordCodec.EncodeToArray(RecordCodec.Decode(old.Record).Merge(RecordCodec.Decode(fresh.Record))) };

    private static byte[] EncodeTombstone(Tombstone tombstone) => RecordCodec.EncodeToArray(tombstone.Versions.WithoutValues());

    /// <summary>
    /// Returns a tombstone that covers a record's deleted values, but not its expired ones. Incoming copies of an expired value must not be
    /// discarded, because another member may have extended its TTL. If the value really has expired, reads hide it anyway.
    /// </summary>
    private static DottedVersionVectorSet GetTombstoneOfDeletedValues(DottedVersionVectorSet reaped) => reaped.IsLive
        ? DottedVersionVectorSet.FromParts(reaped.Context.Without(reaped.Siblings.Select(static sibling => sibling.Dot)), [])
        : reaped;

    private sealed record Fence(byte[] Record, long RaisedAtMs, bool IsReaped);
}
