using System.Collections.Concurrent;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Decides whether an incoming record is recent enough to be stored. Until the upgrade is final, reaping rounds have no cutoff, because
/// release 0.4.0 knows none. A member may then have sent a deleted value at any time up to the end of the round, so each key gets a fence
/// that rejects such records. A quiet period later, the clock's one limit for all keys replaces it. Thread-safe.
/// </summary>
internal sealed class TombstoneFences(NodeClock clock, StorageNodeOptions options)
{
    /// <summary>The time, on each member's own clock, within which all must approve a round without a cutoff.</summary>
    internal const long MaxRoundMs = 5_000;

    private const long MaxClockErrorMs = 1_000;

    private readonly ConcurrentDictionary<ulong, Fence> _fences = new();
    private readonly Lock _lock = new();
    private volatile int _count;

    /// <param name="readAt">A reading of this node's clock from before the sender read the record.</param>
    internal bool Admits(Key key, ClockEcho readAt, bool isHint = false)
    {
        // The clock comes second, because a fence is dropped only after the clock has taken over its limit.
        var fence = _count == 0 ? null : _fences.GetValueOrDefault(key.RingPosition);
        return (fence is null || readAt.ClockMs > (isHint ? fence.HintsUpToMs : fence.RecordsUpToMs)) && clock.IsFresh(readAt);
    }

    /// <summary>Call it before checking tombstones. A replica's record needs no fence yet, because it is the tombstone.</summary>
    /// <returns>False if there are too many fences.</returns>
    internal bool TryRaiseForRound(IEnumerable<Key> keys, Func<Key, bool> isReplica)
    {
        if (_count >= options.Capacity.MaxTombstoneFences)
        {
            return false;
        }

        var nowMs = clock.Now.ClockMs;
        var roundEndMs = nowMs + MaxRoundMs + MaxClockErrorMs;
        foreach (var key in keys)
        {
            Raise(key, new(RecordsUpToMs: isReplica(key) ? nowMs : roundEndMs, HintsUpToMs: roundEndMs));
        }

        return true;
    }

    /// <summary>Call it before deleting a tombstone. Its round has ended, so a write that is sent from now on passes.</summary>
    internal void RaiseForRemoval(Key key)
    {
        var nowMs = clock.Now.ClockMs;
        Raise(key, new(nowMs, nowMs));
    }

    internal void DropExpired()
    {
        if (_count == 0)
        {
            return;
        }

        var upToMs = clock.Now.ClockMs - (long)options.QuietPeriod.TotalMilliseconds;
        lock (_lock)
        {
            foreach (var (position, fence) in _fences.Where(pair => pair.Value.HintsUpToMs <= upToMs))
            {
                clock.RejectRecordsReadUpTo(fence.HintsUpToMs);
                _fences.TryRemove(position, out _);
                _count--;
            }
        }
    }

    private void Raise(Key key, Fence fence)
    {
        lock (_lock)
        {
            var old = _fences.GetValueOrDefault(key.RingPosition);
            _fences[key.RingPosition] =
                old is null ? fence : new(Math.Max(old.RecordsUpToMs, fence.RecordsUpToMs), Math.Max(old.HintsUpToMs, fence.HintsUpToMs));
            _count += old is null ? 1 : 0;
        }
    }

    /// <summary>The latest readings of this node's clock that are rejected. The one for hints is never the earlier.</summary>
    private sealed record Fence(long RecordsUpToMs, long HintsUpToMs);
}
