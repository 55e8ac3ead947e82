namespace DaprDynamo.TestKit.Releases;

/// <summary>SQL that converts a store's database back to an earlier format, so that a test can migrate any data.</summary>
public static class EarlierStoreFormats
{
    private const string RemoveKeyIndexSql = """
        UPDATE records SET versions = value FROM large_records AS l WHERE l.partition = records.partition AND l.key = records.key;
        UPDATE registers SET register = value FROM large_registers AS l WHERE l.partition = registers.partition AND l.key = registers.key;
        UPDATE hints SET versions = value FROM large_hints AS l WHERE l.owner = hints.owner AND l.key = hints.key;
        DROP TABLE live_keys; DROP TABLE large_records; DROP TABLE large_registers; DROP TABLE large_hints; DROP TABLE migration;
        """;

    /// <summary>Returns the SQL that converts a closed, fully migrated database to format 2, 4, 5, 6 or 7.</summary>
    public static string RevertSql(int format) => $"""
        DROP TABLE summaries; DROP TABLE due_keys; DROP TABLE partition_totals;
        {(format <= 6 ? RemoveKeyIndexSql : "")}
        {(format <= 5 ? "DROP TABLE receipts;" : "")}
        {(format <= 4 ? "DROP TABLE registers; ALTER TABLE records DROP COLUMN expires_at_ms;" : "")}
        {(format <= 2 ? "DELETE FROM facts WHERE name IN ('conflicts', 'first_log');" : "")}
        PRAGMA user_version = {format};
        VACUUM;
        """;
}
