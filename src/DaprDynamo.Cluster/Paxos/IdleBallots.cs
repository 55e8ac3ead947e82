using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The prepared ballots of keys whose <see cref="KeyProposer"/> was evicted with nothing else to remember. A proposer that gets its ballot
/// back is the same as one that was never evicted. Entries have their whole key, because a hash could give one key another's ballot.
/// <para>
/// They form two generations, which need no order of their own. When the newer one fills half of the memory, the older one is dropped.
/// </para>
/// </summary>
internal sealed class IdleBallots(long maxSizeBytes)
{
    // The key's two objects, and a slot of a dictionary that may be half empty.
    private const int EntrySizeBytes = 160;

    private Dictionary<Key, Entry> _newer = [];
    private Dictionary<Key, Entry> _older = [];
    private long _newerSizeBytes;
    private RingStep _ring = RingStep.None;

    /// <param name="leadership">A ballot that has committed a proposal, and so has no inherited receipts.</param>
    internal void Add(Key key, Leadership leadership)
    {
        if (leadership.Ring != _ring && leadership.Ring.Epoch >= _ring.Epoch)
        {
            // Drop the ballots of the earlier ring, because promises hold only for the ring whose replicas gave them.
            (_newer, _older, _newerSizeBytes, _ring) = ([], [], 0, leadership.Ring);
        }

        if (leadership.Ring != _ring || SizeBytesOf(key) > maxSizeBytes / 2)
        {
            return;
        }

        if (_newerSizeBytes + SizeBytesOf(key) > maxSizeBytes / 2)
        {
            (_newer, _older, _newerSizeBytes) = ([], _newer, 0);
        }

        _newer.Add(key, new(leadership.Ballot, leadership.PreparedAt, leadership.MayLackReceipts));
        _newerSizeBytes += SizeBytesOf(key);
    }

    /// <summary>Removes a key's ballot, because from now on only its proposer learns when it is lost.</summary>
    /// <returns>Null if there is none.</returns>
    internal Leadership? Take(Key key)
    {
        var isNewer = _newer.Remove(key, out var entry);
        var isFound = isNewer || _older.Remove(key, out entry);
        _newerSizeBytes -= isNewer ? SizeBytesOf(key) : 0;
        return isFound
            ? new(_ring, entry.Ballot, entry.PreparedAt) { MayLackReceipts = entry.MayLackReceipts, HasCommitted = true }
            : null;
    }

    private static int SizeBytesOf(Key key) => EntrySizeBytes + key.Utf8.Length;

    private readonly record struct Entry(Ballot Ballot, long PreparedAt, bool MayLackReceipts);
}
