using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Builds, maintains and deletes the indexes of values within a <see cref="WriteSession"/>. They are part of the key index: flushes write
/// them together, and corruption in either has both rebuilt. Not thread-safe.
/// </summary>
/// <remarks>
/// Writes maintain an index from the transaction that adds it, and the build covers the keys that were there before. A build step may read
/// a record that a flush is about to replace. That is harmless, because the flush writes its terms after all its records.
/// </remarks>
internal sealed class ValueIndexWriter(StoreConnection connection, RecordTable records, KeyIndexHealth health)
{
    private const int MaxKeysPerStep = 1024;
    private const int MaxStepSizeBytes = 2 * 1024 * 1024;

    private readonly ValueIndexTable _indexes = new(connection);
    private readonly TermTable _terms = new(connection);
    private readonly LiveKeyTable _liveKeys = new(connection);

    /// <summary>Updates the terms of those entries that have or remove a record.</summary>
    public void Write(IEnumerable<KeyValuePair<Key, CachedKeyState>> keys) => health.Guard(() =>
    {
        foreach (var index in _indexes.ReadAll().Where(static index => index.State != IndexState.Removed))
        {
            foreach (var (key, state) in keys.Where(pair => pair.Value.IsRecordCached && index.Definition.Covers(pair.Key)))
            {
                _terms.Set(index.Id, key, index.Definition.TermsOf(state.Record?.Versions));
            }
        }
    });

    /// <summary>Implements <see cref="IRecordStore.RunIndexingStepAsync"/>.</summary>
    /// <param name="mayBuild">Whether the list of keys is complete, and the disk has space for more terms.</param>
    public IndexingStep RunStep(ImmutableArray<IndexDefinition> wanted, bool mayBuild)
    {
        List<StoredIndex> stored = [];
        var hasChanged = false;
        health.Guard(() =>
        {
            stored = _indexes.ReadAll();
            hasChanged = TryRemove(stored, wanted) || (mayBuild && TryAdd(stored, wanted));
        });
        if (mayBuild && !hasChanged && stored.Find(static index => index.State == IndexState.Building) is { } building)
        {
            Build(building);
            hasChanged = true;
        }

        return new([.. StoredIndex.SelectComplete(stored).Select(static index => index.Definition)], hasChanged);
    }

    private bool TryRemove(List<StoredIndex> stored, ImmutableArray<IndexDefinition> wanted)
    {
        if (stored.Find(index => index.State == IndexState.Removed || !wanted.Contains(index.Definition)) is not { } unwanted)
        {
            return false;
        }

        var hadTerms = _terms.RemoveSome(unwanted.Id, MaxKeysPerStep);
        if (hadTerms)
        {
            _indexes.Put(unwanted with { State = IndexState.Removed });
        }
        else
        {
            _indexes.Remove(unwanted);
        }

        return true;
    }

    private bool TryAdd(List<StoredIndex> stored, ImmutableArray<IndexDefinition> wanted)
    {
        if (wanted.Except(stored.Select(static index => index.Definition)).FirstOrDefault() is not { } missing)
        {
            return false;
        }

        _indexes.Add(new(stored.Select(static index => index.Id).DefaultIfEmpty().Max() + 1, missing, IndexState.Building));
        return true;
    }

    // Follows the order of the keys and not that of the records, so that a step writes few pages. The records are read outside the
    // guard, because rebuilding the key index would not repair them.
    private void Build(StoredIndex index)
    {
        var range = new ScanRange(index.Definition.Prefix, index.BuiltUpTo);
        List<Key> keys = [];
        health.Guard(() => keys = ReadNextKeys(range));
        var terms = keys.ConvertAll(key => ReadTerms(index, key));
        health.Guard(() =>
        {
            foreach (var (key, termsOfKey) in keys.Zip(terms))
            {
                _terms.Set(index.Id, key, termsOfKey);
            }

            _indexes.Put(keys is [.., var last] ? index with { BuiltUpTo = last } : index with { State = IndexState.Complete });
        });
    }

    private List<Key> ReadNextKeys(ScanRange range)
    {
        List<Key> keys = [];
        var sizeBytes = 0L;
        var listedKeys = _liveKeys.Enumerate(range).TakeWhile(listed => !range.EndsBefore(listed.Key));
        foreach (var listed in listedKeys.Where(listed => range.Contains(listed.Key)).TakeWhile(_ => sizeBytes < MaxStepSizeBytes))
        {
            keys.Add(listed.Key);
            sizeBytes += Math.Max(listed.SizeBytes, MaxStepSizeBytes / MaxKeysPerStep);
        }

        return keys;
    }

    // A missing record has unknown terms too, because a corrupt key in another row can hide it from a search.
    private HashSet<long> ReadTerms(StoredIndex index, Key key) =>
        records.FindIntact(key) is { } record ? index.Definition.TermsOf(record.Versions) : [IndexDefinition.UnknownTerm];
}
