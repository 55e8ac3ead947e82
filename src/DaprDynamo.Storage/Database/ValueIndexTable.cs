using System.Text;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>The states of a <see cref="StoredIndex"/>. The numbers are stored, and must not change.</summary>
internal enum IndexState
{
    Building = 1,
    Complete = 2,

    /// <summary>Writes no longer maintain the index, and its terms are being deleted.</summary>
    Removed = 3,
}

/// <summary>An index of values in the database.</summary>
/// <param name="Id">The number that its terms refer to.</param>
/// <param name="BuiltUpTo">The last key that the build has indexed; null before the first.</param>
internal sealed record StoredIndex(long Id, IndexDefinition Definition, IndexState State, Key? BuiltUpTo = null)
{
    /// <summary>Selects the indexes that scans may use.</summary>
    public static List<StoredIndex> SelectComplete(List<StoredIndex> all) => all.FindAll(static each => each.State == IndexState.Complete);
}

/// <summary>
/// Accesses the list of the database's indexes of values through one connection. Every user reads it in its own transaction, so it always
/// describes the <see cref="TermTable"/> that the transaction sees. Not thread-safe.
/// </summary>
internal sealed class ValueIndexTable(StoreConnection connection)
{
    public const string Name = "value_indexes";

    // The tables are created with the first index, so a database without one lacks them.
    private const string CreateSql = $"""
        CREATE TABLE IF NOT EXISTS {Name} (
            id INTEGER NOT NULL PRIMARY KEY, prefix BLOB NOT NULL, state INTEGER NOT NULL, path BLOB NOT NULL, seal INTEGER NOT NULL,
            built_up_to BLOB NOT NULL) STRICT;
        {TermTable.CreateSql}
        """;

    private readonly SqliteStatement _exists = connection.Prepare($"SELECT count(*) FROM sqlite_schema WHERE name = '{Name}'");
    private readonly SqliteStatement _select = connection.Prepare($"SELECT id, prefix, state, path, seal, built_up_to FROM {Name}");
    private readonly SqliteStatement _put = connection.Prepare($"INSERT OR REPLACE INTO {Name} VALUES (?1, ?2, ?3, ?4, ?5, ?6)");
    private readonly SqliteStatement _remove = connection.Prepare($"DELETE FROM {Name} WHERE id = ?1");

    /// <exception cref="InvalidDataException">A row is corrupt.</exception>
    public List<StoredIndex> ReadAll()
    {
        List<StoredIndex> indexes = [];
        if (_exists.ReadInteger() == 0)
        {
            return indexes;
        }

        using var row = _select.Read();
        while (row.Read())
        {
            if (row.Integer(4) != ChecksumOf(row.Integer(0), row.BorrowBytes(1), row.Integer(2), row.BorrowBytes(3), row.BorrowBytes(5)))
            {
                throw new InvalidDataException("The definition of an index has a wrong checksum.");
            }

            var path = IndexedPath.Parse(Encoding.UTF8.GetString(row.BorrowBytes(3)));
            indexes.Add(new(row.Integer(0), new(ReadKey(row, 1), path), (IndexState)row.Integer(2), ReadKey(row, 5)));
        }

        return indexes;
    }

    public void Add(StoredIndex index)
    {
        SqliteFile.Run(connection, CreateSql);
        Put(index);
    }

    public void Put(StoredIndex index)
    {
        var (prefix, builtUpTo) = (index.Definition.Prefix?.Utf8 ?? default, index.BuiltUpTo?.Utf8 ?? default);
        var path = Encoding.UTF8.GetBytes(index.Definition.Path.Text);
        var checksum = ChecksumOf(index.Id, prefix.Span, (long)index.State, path, builtUpTo.Span);
        _put.Run(index.Id, prefix, (long)index.State, path, checksum, builtUpTo);
    }

    public void Remove(StoredIndex index) => _remove.Run(index.Id);

    private static Key? ReadKey(SqliteRows row, int column) => Key.TryFromUtf8(row.BorrowBytes(column), out var key) ? key : null;

    private static long ChecksumOf(long id, ReadOnlySpan<byte> prefix, long state, ReadOnlySpan<byte> path, ReadOnlySpan<byte> builtUpTo) =>
        RowChecksum.OfIndexRow(id, prefix, state, [.. path, 0, .. builtUpTo]);
}
