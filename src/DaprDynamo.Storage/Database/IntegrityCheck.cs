using System.Text;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Runs SQLite's integrity check, and distinguishes a corrupt key index, which can be rebuilt, from other corruption.</summary>
internal static class IntegrityCheck
{
    /// <summary>The start of the name of each former key index that had corrupt pages. Such a table is never accessed again.</summary>
    public const string AbandonedTablePrefix = "abandoned_keys_";

    /// <summary>Checks the whole file. A corrupt key index is reported to <see cref="SqliteFile.KeyIndexHealth"/>.</summary>
    /// <exception cref="Cluster.Records.StoreCorruptException">Another part of the file is corrupt or unreadable.</exception>
    public static void CheckFile(SqliteConnection connection, SqliteFile file)
    {
        if (RunQuickCheck(connection, "1") is not { } fault)
        {
            return;
        }

        var corruptTables = ListTables(connection).FindAll(table => FindFault(connection, table) is not null);
        var isLimitedToKeyIndexes = corruptTables.Count > 0 && corruptTables.TrueForAll(IsKeyIndex);
        if (!isLimitedToKeyIndexes)
        {
            throw SqliteErrors.FindFailedRead(connection) is { } failedRead
                ? file.ExceptionFactory.FromSqlite(failedRead)
                : file.ExceptionFactory.Corrupt($"SQLite reports '{fault}'");
        }

        if (corruptTables.Exists(SqliteSchema.IndexTables.Contains))
        {
            file.KeyIndexHealth.ReportCorruption(fault);
        }
    }

    /// <summary>Checks one table.</summary>
    /// <returns>SQLite's description of the first fault; null if the table is intact.</returns>
    public static string? FindFault(SqliteConnection connection, string table) =>
        RunQuickCheck(connection, $"'{table.Replace("'", "''", StringComparison.Ordinal)}'");

    /// <summary>
    /// Returns whether the file contains a corrupt key index, current or abandoned. Such a file must not be vacuumed: moving a page follows
    /// its references, which may be wrong.
    /// </summary>
    public static bool HasCorruptKeyIndex(SqliteConnection connection, SqliteFile file) =>
        file.KeyIndexHealth.IsCorrupt || CountAbandonedTables(connection) > 0;

    /// <summary>Lists those of the <see cref="SqliteSchema.IndexTables"/> that exist.</summary>
    public static List<string> ListIndexTables(SqliteConnection connection) =>
        [.. SqliteSchema.IndexTables.Intersect(ListTables(connection))];

    public static int CountAbandonedTables(SqliteConnection connection) => ListTables(connection).Count(IsAbandoned);

    private static bool IsAbandoned(string table) => table.StartsWith(AbandonedTablePrefix, StringComparison.Ordinal);

    private static bool IsKeyIndex(string table) => SqliteSchema.IndexTables.Contains(table) || IsAbandoned(table);

    // Includes the schema table, because its check also covers the list of free pages.
    private static List<string> ListTables(SqliteConnection connection)
    {
        List<string> tables = ["sqlite_schema"];
        using var select = new SqliteStatement(connection, "SELECT name FROM sqlite_schema WHERE type = 'table'");
        using var row = select.Read();
        while (row.Read())
        {
            tables.Add(Encoding.UTF8.GetString(row.BorrowBytes(0)));
        }

        return tables;
    }

    private static string? RunQuickCheck(SqliteConnection connection, string argumentSql)
    {
        try
        {
            return SqliteFile.ExecuteScalar(connection, $"PRAGMA quick_check({argumentSql})") is not "ok" and var found ? $"{found}" : null;
        }
        catch (SqliteException error) when (StoreExceptionFactory.IsCorruption(error))
        {
            return error.Message;
        }
    }
}
