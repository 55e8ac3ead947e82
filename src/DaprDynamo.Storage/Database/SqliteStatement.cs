using System.Diagnostics.CodeAnalysis;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// A statement that is prepared on first use and then reused. It calls SQLite directly, because <see cref="SqliteCommand"/> looks up its
/// parameters by name on every execution, which takes longer than most of these statements. Not thread-safe.
/// </summary>
/// <param name="connection">The open connection.</param>
/// <param name="sql">The SQL text, with parameters <c>?1</c>, <c>?2</c> and so on.</param>
internal sealed class SqliteStatement(SqliteConnection connection, string sql) : IDisposable
{
    private sqlite3_stmt? _statement;

    /// <summary>Executes the statement to completion.</summary>
    /// <exception cref="SqliteException">The statement failed.</exception>
    public void Run(params ReadOnlySpan<SqliteValue> values)
    {
        using var rows = Read(values);
        while (rows.Read())
        {
        }
    }

    /// <summary>Starts a query. Dispose of the rows before executing the statement again.</summary>
    /// <exception cref="SqliteException">The statement could not be prepared, or a value could not be bound.</exception>
    public SqliteRows Read(params ReadOnlySpan<SqliteValue> values)
    {
        Bind(firstParameter: 1, values);
        return new SqliteRows(connection, _statement);
    }

    /// <summary>Runs a query, and returns the first column of its first row; 0 if there is no row.</summary>
    public long ReadInteger()
    {
        using var row = Read();
        return row.Read() ? row.Integer(0) : 0;
    }

    /// <summary>Sets consecutive parameters for the next execution, in addition to those that the execution itself passes.</summary>
    /// <exception cref="SqliteException">The statement could not be prepared, or a value could not be bound.</exception>
    [MemberNotNull(nameof(_statement))]
    public void Bind(int firstParameter, ReadOnlySpan<SqliteValue> values)
    {
        if (_statement is null)
        {
            SqliteErrors.ThrowIfFailed(raw.sqlite3_prepare_v2(connection.Handle, sql, out _statement), connection);
        }

        for (var i = 0; i < values.Length; i++)
        {
            SqliteErrors.ThrowIfFailed(values[i].BindTo(_statement, firstParameter + i), connection);
        }
    }

    public void Dispose() => _statement?.Dispose();
}
