using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>A cursor over the result rows of a statement. Columns are numbered from 0.</summary>
internal readonly struct SqliteRows(SqliteConnection connection, sqlite3_stmt statement) : IDisposable
{
    /// <summary>Advances to the next row. Returns false after the last one.</summary>
    /// <exception cref="SqliteException">The statement failed.</exception>
    public bool Read()
    {
        var result = raw.sqlite3_step(statement);
        SqliteErrors.ThrowIfFailed(result, connection);
        return result == raw.SQLITE_ROW;
    }

    public long Integer(int column) => raw.sqlite3_column_int64(statement, column);

    /// <summary>Returns a copy of a blob column; empty if the column is NULL.</summary>
    public byte[] Bytes(int column) => BorrowBytes(column).ToArray();

    /// <summary>Returns a blob column without copying it. The bytes are valid only until the cursor advances.</summary>
    public ReadOnlySpan<byte> BorrowBytes(int column) => raw.sqlite3_column_blob(statement, column);

    /// <summary>Resets the statement for its next execution, and releases its parameter values.</summary>
    public void Dispose()
    {
        // Ignore the result code of sqlite3_reset: it only repeats an error that reading the rows has already thrown.
        _ = raw.sqlite3_reset(statement);
        _ = raw.sqlite3_clear_bindings(statement);
    }
}
