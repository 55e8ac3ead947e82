using System.Text;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Records what clients cannot observe: the causal context of each Paxos proposal, and which tombstones have been reaped.
/// </summary>
internal sealed class RegisterLog
{
    private readonly Dictionary<(Key Key, Dot Dot), VersionVector> _supersededContexts = [];
    private readonly Dictionary<Key, List<VersionVector>> _deletes = [];
    private readonly Dictionary<Key, List<(TimeSpan At, VersionVector Context)>> _reaped = [];
    private readonly Dictionary<(Key Key, Dot Dot), ObservedSibling> _chosen = [];
    private readonly HashSet<(Key Key, string Value)> _proposedValues = [];

    /// <summary>The values that proposers have announced as chosen, once for each dot.</summary>
    internal IEnumerable<ObservedSibling> ChosenValues => _chosen.Values;

    /// <summary>Whether no proposed value has been recorded, as is the case in a history that a test builds by hand.</summary>
    internal bool IsEmpty => _supersededContexts.Count == 0;

    /// <summary>
    /// Records the values or the delete in a Paxos proposal that a replica has accepted, or has merged into its stored record.
    /// </summary>
    internal void RecordProposal(Key key, DottedVersionVectorSet change)
    {
        if (change.IsTombstone)
        {
            if (!_deletes.TryGetValue(key, out var deletes))
            {
                _deletes[key] = deletes = [];
            }

            if (!deletes.Contains(change.Context))
            {
                deletes.Add(change.Context);
            }
        }

        foreach (var sibling in change.Siblings)
        {
            _supersededContexts.TryAdd((key, sibling.Dot), change.Context.Without(sibling.Dot));
            _proposedValues.Add((key, Encoding.UTF8.GetString(sibling.Value.Span)));
        }
    }

    /// <summary>Records the values of a proposal that its proposer has begun to commit.</summary>
    internal void RecordChosen(Key key, DottedVersionVectorSet change, string where)
    {
        foreach (var sibling in change.Siblings.Where(static sibling => !sibling.IsValueDropped))
        {
            _chosen.TryAdd((key, sibling.Dot), new(key, sibling, where));
        }
    }

    /// <summary>Records that a replica has reaped the tombstone of a key.</summary>
    internal void RecordReapedTombstone(Key key, TimeSpan at, VersionVector context)
    {
        if (!_reaped.TryGetValue(key, out var all))
        {
            _reaped[key] = all = [];
        }

        all.Add((at, context));
    }

    /// <summary>Returns the causal context that a proposed write supersedes; null if no proposal of the write was observed.</summary>
    internal VersionVector? ContextSupersededBy(Key key, Dot dot) => _supersededContexts.GetValueOrDefault((key, dot));

    /// <summary>Whether a replica has accepted or stored a value, so that a recovery could have completed its write.</summary>
    internal bool WasProposed(Key key, ReadOnlyMemory<byte> value) => _proposedValues.Contains((key, Encoding.UTF8.GetString(value.Span)));

    /// <summary>Whether a delete with exactly this causal context was proposed.</summary>
    internal bool WasDeleteProposed(Key key, VersionVector context) => _deletes.GetValueOrDefault(key)?.Contains(context) == true;

    /// <summary>Returns the merged causal contexts of the key's tombstones that had been reaped by the given time.</summary>
    internal VersionVector ContextReapedUntil(Key key, TimeSpan at) => !_reaped.TryGetValue(key, out var all)
        ? VersionVector.Empty
        : all.Where(removal => removal.At <= at).Aggregate(VersionVector.Empty, (known, removal) => known.Merge(removal.Context));

    /// <summary>Finds the proposed delete that removed the given writes.</summary>
    /// <returns>The context of the first proposed delete that covers the given writes; null if there is none.</returns>
    internal VersionVector? FirstDeleteCovering(Key key, VersionVector writes) =>
        _deletes.GetValueOrDefault(key)?.Find(context => context.Descends(writes));
}
