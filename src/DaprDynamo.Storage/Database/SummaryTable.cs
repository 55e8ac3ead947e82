using System.Buffers.Binary;
using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Accesses the <see cref="RecordSummary"/> of each record through one connection. The rows are ordered by the leaf of the hash tree, so
/// that anti-entropy reads only the leaves that differ. Not thread-safe.
/// </summary>
internal sealed class SummaryTable(StoreConnection connection, PartitionSpace space)
{
    public const string Name = "summaries";

    public const string CreateSql = $"""
        CREATE TABLE {Name} (
            leaf INTEGER NOT NULL, key BLOB NOT NULL, digest INTEGER NOT NULL, due_times BLOB NOT NULL, seal INTEGER NOT NULL,
            PRIMARY KEY (leaf, key)) WITHOUT ROWID, STRICT;
        """;

    private const int DueTimeSizeBytes = 2 + sizeof(long);

    private readonly SqliteStatement _find = connection.Prepare($"SELECT * FROM {Name} WHERE leaf = ?1 AND key = ?2");
    private readonly SqliteStatement _put = connection.Prepare($"INSERT OR REPLACE INTO {Name} VALUES (?1, ?2, ?3, ?4, ?5)");
    private readonly SqliteStatement _remove = connection.Prepare($"DELETE FROM {Name} WHERE leaf = ?1 AND key = ?2");

    private readonly SqliteStatement _selectPrevious =
        connection.Prepare($"SELECT * FROM {Name} WHERE (leaf, key) <= (?1, ?2) ORDER BY leaf DESC, key DESC LIMIT 1");

    // One statement for each leaf of a tree, so that their scans can be merged.
    private readonly SqliteStatement[] _selectAfter =
    [
        .. Enumerable.Range(0, HashTree.LeafCount)
            .Select(_ => connection.Prepare($"SELECT * FROM {Name} WHERE (leaf, key) > (?1, ?2) ORDER BY leaf, key")),
    ];

    public RecordSummary Find(Key key)
    {
        using var row = _find.Read(LeafOf(key), key.Utf8);
        var hasRow = IndexRows.ReadNextInGroup(row, LeafOf(key));
        return hasRow ? Read(row) : RecordSummary.None;
    }

    public bool HasRowsIn(int partition)
    {
        using var row = _selectAfter[0].Read((long)partition * HashTree.LeafCount, ReadOnlyMemory<byte>.Empty);
        var hasRow = row.Read();
        return hasRow && row.Integer(0) / HashTree.LeafCount == partition;
    }

    /// <summary>Enumerates the rows of some leaves of a partition lazily, in key order.</summary>
    public IEnumerable<(Key Key, RecordSummary Summary)> Enumerate(int partition, ulong leaves, Key? after)
    {
        var scans = new List<IEnumerator<(Key Key, RecordSummary Summary)>>();
        var byNextKey = new PriorityQueue<IEnumerator<(Key Key, RecordSummary Summary)>, Key>();
        try
        {
            foreach (var leaf in Enumerable.Range(0, HashTree.LeafCount).Where(leaf => HashTree.Includes(leaves, leaf)))
            {
                scans.Add(EnumerateLeaf(partition, leaf, after).GetEnumerator());
                Advance(scans[^1]);
            }

            while (byNextKey.Count > 0)
            {
                var scan = byNextKey.Dequeue();
                yield return scan.Current;
                Advance(scan);
            }
        }
        finally
        {
            scans.ForEach(static scan => scan.Dispose());
        }

        void Advance(IEnumerator<(Key Key, RecordSummary Summary)> scan)
        {
            var hasRow = scan.MoveNext();
            if (hasRow)
            {
                byNextKey.Enqueue(scan, scan.Current.Key);
            }
        }
    }

    /// <summary>Writes a key's row, or removes it if the summary is <see cref="RecordSummary.None"/>.</summary>
    public void Put(Key key, RecordSummary summary)
    {
        var leaf = LeafOf(key);
        if (summary == RecordSummary.None)
        {
            _remove.Run(leaf, key.Utf8);
            return;
        }

        var digest = unchecked((long)summary.Digest);
        var dueTimes = Encode(summary.DueTimes);
        _put.Run(leaf, key.Utf8, digest, dueTimes, RowChecksum.OfIndexRow(leaf, key.Utf8.Span, digest, dueTimes));
    }

    private static byte[] Encode(ImmutableArray<DueTime> times)
    {
        var bytes = times.IsEmpty ? [] : new byte[times.Length * DueTimeSizeBytes];
        for (var i = 0; i < times.Length; i++)
        {
            var entry = bytes.AsSpan(i * DueTimeSizeBytes);
            entry[0] = (byte)times[i].Kind;
            entry[1] = (byte)(times[i].EndsRecord ? 1 : 0);
            BinaryPrimitives.WriteInt64LittleEndian(entry[2..], times[i].AtMs);
        }

        return bytes;
    }

    private static RecordSummary Read(SqliteRows row)
    {
        var times = ImmutableArray<DueTime>.Empty;
        for (var entry = row.BorrowBytes(3); !entry.IsEmpty; entry = entry[DueTimeSizeBytes..])
        {
            times = times.Add(new((DueKind)entry[0], BinaryPrimitives.ReadInt64LittleEndian(entry[2..]), EndsRecord: entry[1] == 1));
        }

        return new(unchecked((ulong)row.Integer(2)), times);
    }

    private long LeafOf(Key key) => ((long)space.PartitionOf(key) * HashTree.LeafCount) + HashTree.LeafIndexOf(key);

    private IEnumerable<(Key Key, RecordSummary Summary)> EnumerateLeaf(int partition, int leafIndex, Key? after)
    {
        var leaf = ((long)partition * HashTree.LeafCount) + leafIndex;
        IndexRows.VerifyPrevious(_selectPrevious.Read(leaf, after?.Utf8 ?? default));
        using var row = _selectAfter[leafIndex].Read(leaf, after?.Utf8 ?? default);
        while (IndexRows.ReadNextInGroup(row, leaf))
        {
            var key = IndexRows.KeyOf(row);
            after = key > after ? key : throw new InvalidDataException("Its rows are out of order.");
            yield return (key, Read(row));
        }
    }
}
