using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Accesses the entries of the indexes of values through one connection. They are stored in two orders: by term for scans, and by key, so
/// that a write finds a key's old terms without its old record, which may be corrupt or already replaced. Any corruption throws
/// <see cref="InvalidDataException"/>. Not thread-safe.
/// </summary>
internal sealed class TermTable(StoreConnection connection)
{
    public const string Name = "value_terms";

    public const string CreateSql = $"""
        CREATE TABLE IF NOT EXISTS {Name} (
            index_id INTEGER NOT NULL, key BLOB NOT NULL, term INTEGER NOT NULL, seal INTEGER NOT NULL,
            PRIMARY KEY (index_id, key, term), UNIQUE (index_id, term, key, seal)) WITHOUT ROWID, STRICT;
        """;

    private const int RowOverheadSizeBytes = 64;
    private const string SelectSql = $"SELECT index_id, key, term, x'', seal FROM {Name}";
    private const string UpSql = "ORDER BY index_id, term, key";
    private const string DownSql = "ORDER BY index_id DESC, term DESC, key DESC";

    // The queries have no upper bound, so that a row with a corrupt term fails its checksum instead of ending the scan.
    private readonly SqliteStatement _selectUp = connection.Prepare($"{SelectSql} WHERE (index_id, term, key) >= (?1, ?2, ?3) {UpSql}");
    private readonly SqliteStatement _selectDown = connection.Prepare($"{SelectSql} WHERE (index_id, term, key) <= (?1, ?2, ?3) {DownSql}");
    private readonly SqliteStatement _selectByKey = connection.Prepare($"{SelectSql} WHERE index_id = ?1 AND key = ?2");
    private readonly SqliteStatement _insert = connection.Prepare($"INSERT OR REPLACE INTO {Name} VALUES (?1, ?2, ?3, ?4)");
    private readonly SqliteStatement _remove = connection.Prepare($"DELETE FROM {Name} WHERE index_id = ?1 AND key = ?2 AND term = ?3");

    private readonly SqliteStatement _removeFirst = connection.Prepare(
        $"""
        DELETE FROM {Name} WHERE (index_id, key, term) IN (
            SELECT index_id, key, term FROM {Name} WHERE index_id = ?1 ORDER BY key LIMIT ?2)
        RETURNING 1
        """);

    /// <summary>Estimates the space that one term takes, in both orders, in bytes.</summary>
    public static int SizeBytesOf(Key key) => 2 * (key.Utf8.Length + RowOverheadSizeBytes);

    /// <summary>Returns the first keys of a range that have a term.</summary>
    public List<Key> Read(long indexId, long term, ScanRange range, int limit)
    {
        var first = RowKey.SeekTarget(range.FindFirstKey(), range.IsReversed);
        var (forwards, backwards) = range.IsReversed ? (_selectDown, _selectUp) : (_selectUp, _selectDown);
        IndexRows.VerifyPrevious(backwards.Read(indexId, term, first));

        List<Key> keys = [];
        Key? previous = null;
        using var row = forwards.Read(indexId, term, first);
        while (keys.Count < limit && IndexRows.ReadNextInGroup(row, indexId) && row.Integer(2) == term)
        {
            var key = IndexRows.KeyOf(row);
            previous = range.Compare(key, previous) > 0 ? key : throw new InvalidDataException("Its terms are out of order.");
            if (range.EndsBefore(key))
            {
                break;
            }

            if (range.Contains(key))
            {
                keys.Add(key);
            }
        }

        return keys;
    }

    /// <summary>Replaces a key's terms. It writes nothing if they are unchanged, as they are after most overwrites.</summary>
    public void Set(long indexId, Key key, HashSet<long> terms)
    {
        var before = ReadTerms(indexId, key);
        foreach (var term in before)
        {
            if (!terms.Contains(term))
            {
                _remove.Run(indexId, key.Utf8, term);
            }
        }

        foreach (var term in terms)
        {
            if (!before.Contains(term))
            {
                _insert.Run(indexId, key.Utf8, term, RowChecksum.OfIndexRow(indexId, key.Utf8.Span, term, details: []));
            }
        }
    }

    /// <summary>Deletes some entries of an index.</summary>
    /// <returns>False if it had none.</returns>
    public bool RemoveSome(long indexId, int limit)
    {
        // SQLite makes all changes before it returns the first row.
        using var removed = _removeFirst.Read(indexId, limit);
        return removed.Read();
    }

    private List<long> ReadTerms(long indexId, Key key)
    {
        List<long> terms = [];
        using var row = _selectByKey.Read(indexId, key.Utf8);
        while (IndexRows.ReadNextInGroup(row, indexId))
        {
            terms.Add(row.Integer(2));
        }

        return terms;
    }
}
