using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage.Listing;

/// <summary>Returns the keys of a term in a range: at least the query's limit of the first ones, in any order, possibly repeated.</summary>
internal delegate IEnumerable<Key> TermReader(IndexDefinition index, long term, ScanRange range);

/// <summary>Reads the keys that may match a query's filter from an index.</summary>
/// <param name="terms">The terms of which each matching value has one.</param>
internal sealed class IndexScan(IndexDefinition index, ImmutableArray<long> terms, int batchSize, TermReader read)
{
    private (ScanRange Range, List<Key> Keys)? _lastBatch;

    /// <summary>Is equal for scans that select the same keys from a range.</summary>
    public string Selection => FormattableString.Invariant($"{string.Join(' ', terms)} {index.Path.Text}");

    /// <summary>Chooses among the complete indexes that serve the query the one whose first keys lie furthest apart.</summary>
    /// <returns>Null if none serves the query.</returns>
    public static IndexScan? Choose(KeyScanQuery query, IEnumerable<IndexDefinition> complete, TermReader read)
    {
        List<IndexScan> scans =
        [
            .. from index in complete
               where query.Filter is not null && index.Covers(query.Range)
               let terms = query.Filter!.RequiredTerms(index.Path)
               where !terms.IsEmpty
               select new IndexScan(index, terms.Add(IndexDefinition.UnknownTerm), query.Limit, read),
        ];
        return scans.Count <= 1
            ? scans.FirstOrDefault()
            : scans.Select(scan => (Scan: scan, Batch: scan.ReadBatch(query.Range)))
                .OrderBy(static sample => sample.Batch.Count)
                .ThenByDescending(static sample => sample.Batch.LastOrDefault()!, query.Range)
                .First().Scan;
    }

    /// <summary>Enumerates the keys of a range that have any of the terms, lazily and in order.</summary>
    public IEnumerable<Key> Enumerate(ScanRange range) => SortedKeys.EnumerateInBatches(range, batchSize, ReadBatch);

    private List<Key> ReadBatch(ScanRange range)
    {
        // The scan usually starts with the batch that was sampled to choose its index.
        if (_lastBatch?.Range != range)
        {
            _lastBatch = (range, [.. terms.SelectMany(term => read(index, term, range)).Distinct().Order(range).Take(batchSize)]);
        }

        return _lastBatch.Value.Keys;
    }
}
