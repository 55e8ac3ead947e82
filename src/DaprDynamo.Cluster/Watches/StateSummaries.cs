using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Watches;

/// <summary>Just enough of a key's emitted state to recognize it again.</summary>
/// <param name="Digest">The digest of the record without its expired values.</param>
/// <param name="ExpiredAtMs">When the last value expired, if all replicas were read; otherwise 0.</param>
internal readonly record struct StateSummary(ulong Digest, long ExpiredAtMs)
{
    internal static StateSummary Of(Key key, WatchedKey state) => new(
        state.HasExpiredValues ? RecordDigest.Of(key, state.Record.WithoutExpired(state.ExpiryEvaluatedAt.UnixTimeMs)) : state.Digest,
        state is { Tag: null, Coverage: ReplicaCoverage.All } ? state.Record.ExpiresAtMs : 0);

    /// <summary>Returns whether the log entries report nothing but this state.</summary>
    internal bool Includes(PendingChange change) => change.Reason == ChangeReason.Expiry
        ? ExpiredAtMs != 0 && ExpiredAtMs == change.ExpiredAtMs
        : change.RecordDigest != 0 && change.RecordDigest == Digest;
}

/// <summary>
/// The summaries of the states that no longer fit into <see cref="EmittedStates"/>. In a burst, such as a mass expiry, a stream meets the
/// replicas' entries for one change many thousands of keys apart, because it reads their logs page by page, and their orders differ.
/// Keys are identified by their 64-bit hash. A collision is harmless, unless both keys also expire in the same millisecond.
/// </summary>
internal sealed class StateSummaries
{
    /// <summary>How many summaries take the memory of one whole state.</summary>
    internal const int CountPerState = 15;

    private Dictionary<ulong, StateSummary> _recent = [];
    private Dictionary<ulong, StateSummary> _older = [];

    internal bool IsEmpty => _recent.Count == 0 && _older.Count == 0;

    internal StateSummary? Find(Key key) =>
        _recent.TryGetValue(key.RingPosition, out var summary) || _older.TryGetValue(key.RingPosition, out summary) ? summary : null;

    internal void Add(Key key, WatchedKey state) => _recent[key.RingPosition] = StateSummary.Of(key, state);

    /// <summary>Forgets the oldest summaries, so that at most about <paramref name="maxCount"/> remain.</summary>
    internal void Trim(int maxCount)
    {
        if (_recent.Count > maxCount / 2)
        {
            (_older, _recent) = (_recent, []);
        }

        if (_older.Count > maxCount)
        {
            _older = [];
        }
    }
}
