using System.Runtime.InteropServices;
using DaprDynamo.Core.Caching;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The prepared ballots of keys whose <see cref="KeyProposer"/> had nothing else to remember. A proposer that gets its ballot back is the
/// same as one that was never removed.
/// </summary>
internal sealed class IdleBallots(long maxSizeBytes)
{
    private PackedCache _entries = new(maxSizeBytes);
    private RingStep _ring = RingStep.None;

    /// <param name="leadership">A ballot that has committed a proposal, and so has no inherited receipts.</param>
    /// <returns>False if the ballot is of an earlier ring, or there is no memory for ballots.</returns>
    internal bool TryAdd(Key key, Leadership leadership)
    {
        if (leadership.Ring != _ring && leadership.Ring.Epoch >= _ring.Epoch)
        {
            // Drop the ballots of the earlier ring, because promises hold only for the ring whose replicas gave them.
            (_entries, _ring) = (new(maxSizeBytes), leadership.Ring);
        }

        var entry = new Entry(leadership.Ballot, leadership.PreparedAt, leadership.MayLackReceipts);
        return leadership.Ring == _ring && _entries.TrySet(key, MemoryMarshal.AsBytes(new ReadOnlySpan<Entry>(in entry)));
    }

    /// <summary>Removes a key's ballot, because from now on only its proposer learns when it is lost.</summary>
    /// <returns>Null if there is none.</returns>
    internal Leadership? Take(Key key)
    {
        if (!_entries.TryGet(key, out var bytes, out _))
        {
            return null;
        }

        var entry = MemoryMarshal.Read<Entry>(bytes);
        _entries.Remove(key);
        return new(_ring, entry.Ballot, entry.PreparedAt) { MayLackReceipts = entry.MayLackReceipts, HasCommitted = true };
    }

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct Entry(Ballot Ballot, long PreparedAt, bool MayLackReceipts);
}
