using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Listing;

/// <summary>The index that serves a query's filter, and the terms of which each matching value has one.</summary>
internal sealed record IndexScan(IndexDefinition Index, ImmutableArray<long> Terms)
{
    /// <summary>Chooses the complete index that needs the fewest terms.</summary>
    /// <returns>Null if none serves the query.</returns>
    public static IndexScan? Choose(KeyScanQuery query, IEnumerable<IndexDefinition> complete) => complete
        .Where(index => query.Filter is not null && index.Covers(query.Range))
        .Select(index => new IndexScan(index, query.Filter!.RequiredTerms(index.Path)))
        .Where(static scan => !scan.Terms.IsEmpty)
        .MinBy(static scan => scan.Terms.Length);

    /// <summary>Enumerates the keys that have any of the terms lazily, in the order of the query.</summary>
    /// <param name="read">
    /// Returns the keys of a term in a range: at least the first <see cref="KeyScanQuery.Limit"/>, in any order, and possibly repeated.
    /// </param>
    public IEnumerable<Key> Enumerate(KeyScanQuery query, Func<long, ScanRange, IEnumerable<Key>> read)
    {
        var range = query.Range;
        while (true)
        {
            List<Key> batch = [.. Terms.SelectMany(term => read(term, range)).Distinct().Order(range).Take(query.Limit)];
            foreach (var key in batch)
            {
                yield return key;
            }

            if (batch.Count < query.Limit)
            {
                yield break;
            }

            range = range.ContinueAfter(batch[^1]);
        }
    }
}
