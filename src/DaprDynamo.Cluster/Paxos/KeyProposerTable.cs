using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The <see cref="KeyProposer"/> of each of a driver's keys. Idle ones are kept, so that the next operation on the key can reuse the
/// prepared ballot. At the capacity, each new one evicts an old one (second-chance eviction), whose ballot then goes to
/// <see cref="IdleBallots"/>.
/// </summary>
internal sealed class KeyProposerTable(IProposerHost host, int capacity, IdleBallots idleBallots)
{
    // How many old entries a new one checks. Only the first checks spare a recently reused entry, so that the limit holds even if all
    // entries are being reused.
    private const int MaxEvictionChecks = 16;
    private const int MaxSecondChances = 8;

    private readonly Dictionary<Key, (KeyProposer Proposer, bool WasReused)> _entries = [];
    private readonly Queue<Key> _evictionOrder = new();

    internal int Count => _entries.Count;

    internal IEnumerable<KeyProposer> All => _entries.Values.Select(static entry => entry.Proposer);

    internal KeyProposer? Find(Key key) => _entries.GetValueOrDefault(key).Proposer;

    internal KeyProposer GetOrCreate(Key key)
    {
        if (Find(key) is { } existing)
        {
            _entries[key] = (existing, WasReused: true);
            return existing;
        }

        for (var check = 0; check < MaxEvictionChecks && Count >= Math.Max(capacity, 1); check++)
        {
            EvictOldest(maySpare: check < MaxSecondChances);
        }

        var created = new KeyProposer(key, host);
        if (idleBallots.Take(key) is { } leadership)
        {
            created.State.OnPrepared(leadership);
        }

        _entries.Add(key, (created, WasReused: false));
        _evictionOrder.Enqueue(key);
        return created;
    }

    private void EvictOldest(bool maySpare)
    {
        var key = _evictionOrder.Dequeue();
        var (oldest, wasReused) = _entries[key];
        if ((wasReused && maySpare) || !oldest.MayBeEvicted)
        {
            _entries[key] = (oldest, WasReused: false);
            _evictionOrder.Enqueue(key);
            return;
        }

        // A later step of the same ballot would replace a proposal that readers may have seen.
        if (oldest.State.MayHaveProposalInProgress)
        {
            host.Ids.RetireAll();
        }

        if (oldest.State is { HasSupersededEarlierProposals: true, Attempts: null, Leadership: { } leadership })
        {
            idleBallots.Add(key, leadership);
        }

        _entries.Remove(key);
    }
}
