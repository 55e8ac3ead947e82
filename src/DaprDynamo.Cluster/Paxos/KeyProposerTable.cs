using System.Runtime.InteropServices;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The <see cref="KeyProposer"/> of each of a driver's keys. A proposer that becomes idle usually knows at most its ballot. That goes to
/// <see cref="IdleBallots"/>, so that the proposer is collected young. Any other idle one is retained. At the capacity, each newly retained
/// one evicts an old one (second-chance eviction).
/// </summary>
internal sealed class KeyProposerTable(IProposerHost host, int capacity, IdleBallots idleBallots)
{
    // How many old entries a new one checks. Only the first checks spare a recently reused entry, so that the limit holds even if all
    // entries are being reused.
    private const int MaxEvictionChecks = 16;
    private const int MaxSecondChances = 8;

    private readonly Dictionary<Key, Entry> _entries = [];
    private readonly Queue<Key> _retainedKeys = new();

    internal int Count => _entries.Count;

    internal IEnumerable<KeyProposer> All => _entries.Values.Select(static entry => entry.Proposer);

    internal KeyProposer? Find(Key key) => _entries.GetValueOrDefault(key).Proposer;

    internal KeyProposer GetOrCreate(Key key)
    {
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_entries, key, out var exists);
        if (exists)
        {
            entry.WasReused = true;
            return entry.Proposer;
        }

        entry = new(new KeyProposer(key, host));
        if (idleBallots.Take(key) is { } leadership)
        {
            entry.Proposer.State.OnPrepared(leadership);
        }

        return entry.Proposer;
    }

    /// <summary>Removes or retains a proposer that has no work left.</summary>
    internal void OnIdle(KeyProposer proposer)
    {
        var key = proposer.Key;
        var entry = _entries.GetValueOrDefault(key);

        // The driver may still step a proposer that was removed earlier in its pass.
        if (entry.IsRetained || entry.Proposer != proposer)
        {
            return;
        }

        if (proposer.State.IsBlank || TrySaveBallotOf(proposer))
        {
            _entries.Remove(key);
            return;
        }

        for (var check = 0; check < MaxEvictionChecks && _retainedKeys.Count >= Math.Max(capacity, 1); check++)
        {
            EvictOldest(maySpare: check < MaxSecondChances);
        }

        Retain(proposer);
    }

    private bool TrySaveBallotOf(KeyProposer proposer) =>
        proposer.State is { HasSupersededEarlierProposals: true, Attempts: null, Leadership: { } leadership }
        && idleBallots.TryAdd(proposer.Key, leadership);

    private void Retain(KeyProposer proposer)
    {
        _entries[proposer.Key] = new(proposer) { IsRetained = true };
        _retainedKeys.Enqueue(proposer.Key);
    }

    private void EvictOldest(bool maySpare)
    {
        var entry = _entries[_retainedKeys.Dequeue()];
        var oldest = entry.Proposer;
        if ((entry.WasReused && maySpare) || !oldest.MayBeEvicted)
        {
            Retain(oldest);
            return;
        }

        // A later step of the same ballot would replace a proposal that readers may have seen.
        if (oldest.State.MayHaveProposalInProgress)
        {
            host.Ids.RetireAll();
        }

        _ = TrySaveBallotOf(oldest);
        _entries.Remove(oldest.Key);
    }

    private record struct Entry(KeyProposer Proposer)
    {
        internal bool IsRetained { get; init; }

        internal bool WasReused { get; set; }
    }
}
