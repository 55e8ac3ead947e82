using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>The known writes and deletes of one key.</summary>
internal sealed class KeyHistory
{
    private readonly Dictionary<Dot, KnownWrite> _writes = [];

    private readonly List<KnownWrite> _newestFirst = [];

    /// <summary>The key's writes, newest first, so that a search for a superseding write usually ends early.</summary>
    internal IReadOnlyList<KnownWrite> Writes => _newestFirst;

    internal List<IssuedDelete> Deletes { get; } = [];

    internal void Add(KnownWrite write)
    {
        if (_writes.TryAdd(write.Dot, write))
        {
            var place = _newestFirst.FindIndex(other => other.Entry.Number < write.Entry.Number);
            _newestFirst.Insert(place < 0 ? _newestFirst.Count : place, write);
        }
    }

    internal KnownWrite? Find(Dot dot) => _writes.GetValueOrDefault(dot);

    /// <summary>Whether a delete or an expiry may eventually remove the key's record entirely.</summary>
    internal bool MayBeRemoved => Deletes.Count > 0 || _newestFirst.Exists(static write => write.MayExpire);

    /// <summary>Whether a write's value may have been deleted or have expired.</summary>
    /// <param name="nowMs">The time at which to evaluate expiry, in milliseconds since 1970.</param>
    internal bool IsDeleted(KnownWrite write, long nowMs = long.MaxValue) =>
        write.MayHaveExpiredBy(nowMs) || Deletes.Exists(delete => delete.Covers(write));

    /// <summary>
    /// Whether a write's value may legitimately be missing: it was deleted, has expired, or was superseded by a write that is present or
    /// may itself legitimately be missing.
    /// </summary>
    internal bool MayBeMissing(KnownWrite write, Func<Dot, bool> isPresent) => MayBeMissing(write, isPresent, []);

    private bool MayBeMissing(KnownWrite write, Func<Dot, bool> isPresent, HashSet<Dot> visited)
    {
        // Check each write only once. The recursion ends as soon as one write may be missing, so a write that was checked before is known
        // to be required.
        if (!visited.Add(write.Dot))
        {
            return false;
        }

        // The value may be missing if it was deleted or superseded. Look first for a superseding write whose value is present, which is the
        // usual case. Only if there is none, check recursively whether a superseding write may itself be missing.
        return IsDeleted(write)
            || _newestFirst.Exists(other => isPresent(other.Dot) && other.ReplacesObservedWrite(write.Dot))
            || _newestFirst.Exists(other => other.ReplacesObservedWrite(write.Dot) && MayBeMissing(other, isPresent, visited));
    }
}
