using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Stores the large values of the records, registers or hints table in a companion table, through one connection. Not thread-safe.
/// <para>
/// Those tables are B-trees of whole rows (<c>WITHOUT ROWID</c>), and SQLite reads all of a row to compare it with the key that it seeks. A
/// large value in its row would therefore slow down every lookup of a neighbouring key. The row holds an empty blob instead. Its checksum
/// still covers the value, so a missing or wrong companion row makes the row read as corrupt. A large value that an earlier release stored
/// in the row itself remains readable.
/// </para>
/// </summary>
/// <param name="connection">The open connection.</param>
/// <param name="table">The name of the main table.</param>
/// <param name="scopeColumn">The main table's column that identifies a row together with <c>key</c>.</param>
internal sealed class LargeValueTable(SqliteConnection connection, string table, string scopeColumn) : IDisposable
{
    /// <summary>
    /// The size of the largest value that stays in its row, in bytes. SQLite keeps a row of up to 1,002 bytes within its B-tree page.
    /// </summary>
    public const int MaxInlineSizeBytes = 768;

    private readonly SqliteStatement _put = new(
        connection,
        $"""
        INSERT INTO large_{table} ({scopeColumn}, key, value) VALUES (?1, ?2, ?3)
        ON CONFLICT ({scopeColumn}, key) DO UPDATE SET value = excluded.value
        """);

    private readonly SqliteStatement _find = new(connection, $"SELECT value FROM large_{table} WHERE {scopeColumn} = ?1 AND key = ?2");
    private readonly SqliteStatement _remove = new(connection, $"DELETE FROM large_{table} WHERE {scopeColumn} = ?1 AND key = ?2");

    /// <summary>Returns the SQL expression that reads a value of the main table, whether or not it is stored in its row.</summary>
    public static string ValueSql(string table, string scopeColumn, string valueColumn) => $"""
        CASE WHEN length({valueColumn}) > 0 THEN {valueColumn} ELSE (
            SELECT value FROM large_{table} AS large WHERE large.{scopeColumn} = {table}.{scopeColumn} AND large.key = {table}.key) END
        """;

    /// <summary>Returns whether a value belongs in the companion table.</summary>
    public static bool IsLarge(ReadOnlyMemory<byte> value) => value.Length > MaxInlineSizeBytes;

    /// <summary>Stores a row's new value if it is large. If it is small, the caller must remove the row's previous large value.</summary>
    /// <returns>The bytes to store in the main table's row, in the same transaction.</returns>
    public ReadOnlyMemory<byte> PutIfLarge(SqliteValue scope, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
    {
        if (!IsLarge(value))
        {
            return value;
        }

        _put.Run(scope, key, value);
        return ReadOnlyMemory<byte>.Empty;
    }

    /// <summary>
    /// Stores a value and writes its row. A previous large value is removed only if the row shows that there is one, which saves a
    /// statement for nearly every small value.
    /// </summary>
    /// <param name="upsertRow">
    /// Inserts or updates the row. Its parameters are the scope, the key, the row's bytes, a flag, and then the other columns. Unless the
    /// flag is 1, it must leave a row unchanged whose bytes are empty.
    /// </param>
    /// <param name="scope">The value of the scope column.</param>
    /// <param name="otherColumns">The values of the row's other columns.</param>
    public void PutWithRow(
        SqliteStatement upsertRow, SqliteValue scope, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value,
        params ReadOnlySpan<SqliteValue> otherColumns)
    {
        var inline = PutIfLarge(scope, key, value);
        upsertRow.Bind(firstParameter: 5, otherColumns);
        upsertRow.Run(scope, key, inline, IsLarge(value) ? 1 : 0);
        if (raw.sqlite3_changes(connection.Handle) == 0)
        {
            Remove(scope, key);
            upsertRow.Bind(firstParameter: 5, otherColumns);
            upsertRow.Run(scope, key, inline, 1);
        }
    }

    /// <summary>Reads a row's large value; empty if it has none.</summary>
    public byte[] Find(SqliteValue scope, ReadOnlyMemory<byte> key)
    {
        using var row = _find.Read(scope, key);
        return row.Read() ? row.Bytes(0) : [];
    }

    /// <summary>Removes a row's large value, if it has one.</summary>
    public void Remove(SqliteValue scope, ReadOnlyMemory<byte> key) => _remove.Run(scope, key);

    /// <summary>Rebuilds the table's index, in which one corrupt key can hide many values.</summary>
    public void RebuildIndex()
    {
        try
        {
            SqliteFile.Run(connection, $"REINDEX large_{table}");
        }
        catch (SqliteException duplicate) when (duplicate.SqliteErrorCode == raw.SQLITE_CONSTRAINT)
        {
            // A misled write has stored a key twice. The rows whose values stay hidden are restored from other replicas.
        }
    }

    public void Dispose()
    {
        _put.Dispose();
        _find.Dispose();
        _remove.Dispose();
    }
}
