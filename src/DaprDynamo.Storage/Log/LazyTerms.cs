using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// The indexes of the values in one memtable, which their readers maintain. A writer only appends its key to a list, so commits never
/// parse a value. The terms of replaced values stay, because a surplus entry is harmless and a memtable is short-lived. Thread-safe.
/// </summary>
internal sealed class LazyTerms
{
    private readonly Lock _indexesLock = new();
    private readonly Dictionary<IndexDefinition, (TermSet Terms, int IndexedCount)> _indexes = [];

    /// <summary>Returns the first keys of a range that have, or have had, a term.</summary>
    /// <param name="table">The memtable, which holds the values.</param>
    public List<Key> Read(MemTable table, IndexDefinition index, long term, ScanRange range, int limit)
    {
        lock (_indexesLock)
        {
            var (terms, indexedCount) = _indexes.TryGetValue(index, out var known) ? known : (new(index), 0);
            var written = table.CopyWrittenKeys(skippedCount: indexedCount);
            foreach (var key in written.Where(index.Covers).Distinct())
            {
                terms.Set(key, table.Find(key).Record?.Versions, isMember: true);
            }

            _indexes[index] = (terms, indexedCount + written.Count);
            return terms.Read(term, range, limit);
        }
    }
}
