using System.Collections.Concurrent;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Tracks the ID of each key's newest accepted but uncommitted proposal, so that recovery needs no scan of the registers. Thread-safe.
/// </summary>
internal sealed class InProgressProposalTable
{
    private readonly ConcurrentDictionary<Key, ProposalId> _idByKey = new();

    /// <summary>
    /// Updates a key's entry from its register. IDs are compared because a key's updates can complete out of order, and an older update
    /// must not overwrite or remove a newer entry.
    /// </summary>
    internal void Update(Key key, Register register)
    {
        if (register.Accepted is { Id: var id })
        {
            _idByKey.AddOrUpdate(key, static (_, id) => id, static (_, tracked, id) => tracked > id ? tracked : id, id);
        }
        else if (_idByKey.TryGetValue(key, out var tracked) && tracked <= register.LastCommittedProposalId)
        {
            _idByKey.TryRemove(KeyValuePair.Create(key, tracked));
        }
    }

    internal bool Contains(Key key, ProposalId id) => _idByKey.TryGetValue(key, out var tracked) && tracked == id;

    internal KeyValuePair<Key, ProposalId>[] ToArray() => _idByKey.IsEmpty ? [] : _idByKey.ToArray();
}
