using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>What no client is told of decided writes: what each was to replace, and which deletes replicas have forgotten since.</summary>
internal sealed class RegisterLog
{
    private readonly Dictionary<(Key Key, Dot Dot), VersionVector> _replaced = [];
    private readonly Dictionary<Key, List<VersionVector>> _deletes = [];
    private readonly Dictionary<Key, List<(TimeSpan At, VersionVector Context)>> _forgotten = [];

    /// <summary>Whether nothing was taken down, as in a history that was made by hand.</summary>
    internal bool IsEmpty => _replaced.Count == 0;

    /// <summary>Takes down a change that a replica has accepted, or taken into its record.</summary>
    internal void AddProposed(Key key, DottedVersionVectorSet change)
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
            _replaced.TryAdd((key, sibling.Dot), change.Context.Without(sibling.Dot));
        }
    }

    /// <summary>Takes down that a replica has removed the tombstone of a key.</summary>
    internal void AddForgotten(Key key, TimeSpan at, VersionVector context)
    {
        if (!_forgotten.TryGetValue(key, out var all))
        {
            _forgotten[key] = all = [];
        }

        all.Add((at, context));
    }

    /// <summary>All that was known when a write was proposed; null when nobody saw it proposed.</summary>
    internal VersionVector? KnownTo(Key key, Dot dot) => _replaced.GetValueOrDefault((key, dot));

    /// <summary>Whether a delete was proposed that was to delete just this.</summary>
    internal bool HasDeleted(Key key, VersionVector context) => _deletes.GetValueOrDefault(key)?.Contains(context) == true;

    /// <summary>What replicas may know no more at some time, as all of it was deleted.</summary>
    internal VersionVector ForgottenBy(Key key, TimeSpan at) => !_forgotten.TryGetValue(key, out var all)
        ? VersionVector.Empty
        : all.Where(removal => removal.At <= at).Aggregate(VersionVector.Empty, (known, removal) => known.Merge(removal.Context));

    /// <returns>The context of the first proposed delete that knows of some writes; null if there is none.</returns>
    internal VersionVector? FirstDeleteCovering(Key key, VersionVector writes) =>
        _deletes.GetValueOrDefault(key)?.Find(context => context.Descends(writes));
}
