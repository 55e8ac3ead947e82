using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// Reads the tables behind <see cref="IRecordIndex"/>, and applies the changes that are still in the memtables. Create it before the
/// database is read, or a concurrent flush could hide a key.
/// </summary>
internal sealed class IndexOverlay(ReadSession database, WriteAheadLog log)
{
    private readonly MemTable[] _newestFirst = log.MemTables;

    /// <summary>Reads a partition's totals. The memtables must not change during the call.</summary>
    public PartitionTotals ReadTotals(int partition)
    {
        // A concurrent flush must not come between the totals and the summaries that they include.
        using var snapshot = database.Snapshot.Hold();
        var totals = database.Totals.Find(partition);
        if (totals is null && database.Summaries.HasRowsIn(partition))
        {
            throw new InvalidDataException("The hash tree of a partition is missing.");
        }

        totals ??= new();
        foreach (var (key, state) in SelectRecords(partition, static _ => true))
        {
            totals.Apply(key, database.Summaries.Find(key), state.SummaryFor(key));
        }

        return totals;
    }

    /// <summary>Implements <see cref="IRecordIndex.ReadDigestsAsync"/>.</summary>
    public List<KeyDigest> ReadDigests(int partition, ulong leaves, Key? after, int limit)
    {
        var newer = SelectRecords(partition, key => HashTree.Includes(leaves, HashTree.LeafIndexOf(key)) && key > after);
        var stored = database.Summaries.Enumerate(partition, leaves, after).Where(row => !newer.ContainsKey(row.Key)).Take(limit);
        var written = newer.Select(static pair => (pair.Key, Summary: pair.Value.SummaryFor(pair.Key)))
            .Where(static row => row.Summary != RecordSummary.None);
        var page = newer.Count == 0 ? stored : stored.Concat(written).OrderBy(static row => row.Key).Take(limit);
        return [.. page.Select(static row => new KeyDigest(row.Key, row.Summary.Digest))];
    }

    /// <summary>Implements <see cref="IRecordIndex.ReadDueKeysAsync"/>.</summary>
    public DuePage ReadDueKeys(DueQuery query)
    {
        // Read the memtables last. An entry that a concurrent write moves there is then found twice instead of never.
        var page = new DuePageBuilder(query);
        page.AddOrdered(database.DueKeys.EnumerateFrom(query), due => query.Kind != DueKind.Register && HasRecordIn(_newestFirst, due.Key));
        for (var i = 0; i < _newestFirst.Length; i++)
        {
            var newer = _newestFirst[..i];
            _newestFirst[i].ForEachInPartition(query.Partition, (key, state) =>
            {
                foreach (var time in state.ListDueTimes(query.Kind))
                {
                    if (time.Kind == DueKind.Register || (time.Kind == query.Kind && !HasRecordIn(newer, key)))
                    {
                        page.Add(time.For(key));
                    }
                }
            });
        }

        return page.Build();
    }

    private static bool HasRecordIn(MemTable[] tables, Key key) => tables.Any(table => table.Find(key).IsRecordCached);

    private Dictionary<Key, CachedKeyState> SelectRecords(int partition, Func<Key, bool> isSelected)
    {
        var records = new Dictionary<Key, CachedKeyState>();
        foreach (var table in _newestFirst)
        {
            table.ForEachInPartition(partition, (key, state) =>
            {
                if (state.IsRecordCached && isSelected(key))
                {
                    records.TryAdd(key, state);
                }
            });
        }

        return records;
    }
}
