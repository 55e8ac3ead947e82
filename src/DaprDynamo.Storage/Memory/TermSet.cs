using System.Runtime.InteropServices;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Storage.Memory;

/// <summary>An index of values in memory: the keys of each term, in order. Not thread-safe.</summary>
internal sealed class TermSet(IndexDefinition index)
{
    private readonly Dictionary<long, SortedKeys> _keysByTerm = [];

    /// <summary>Adds or removes the terms of a record, if the index covers its key.</summary>
    public void Set(Key key, DottedVersionVectorSet? record, bool isMember)
    {
        if (!index.Covers(key))
        {
            return;
        }

        foreach (var term in index.TermsOf(record))
        {
            var keys = CollectionsMarshal.GetValueRefOrAddDefault(_keysByTerm, term, out _) ??= new();
            keys.Set(key, isMember);
            if (keys.IsEmpty)
            {
                _keysByTerm.Remove(term);
            }
        }
    }

    /// <summary>Returns the first keys of a range that have a term.</summary>
    public List<Key> Read(long term, ScanRange range, int limit) =>
        [.. _keysByTerm.GetValueOrDefault(term)?.Enumerate(range).Take(limit) ?? []];
}
