using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Creates the current schema, and accesses its named numbers.</summary>
internal static class SqliteSchema
{
    public const string LiveKeyCountRowName = "live_keys";
    public const string ConflictCountRowName = "conflicts";
    public const string TombstoneCountRowName = "tombstones";
    public const string LastHintSequenceRowName = "last_hint_sequence";

    /// <summary>The SQL that creates the table that <see cref="LiveKeyTable"/> describes.</summary>
    public const string CreateKeyIndexSql = $"""
        CREATE TABLE {LiveKeyTable.Name} (
            key BLOB NOT NULL PRIMARY KEY, seal INTEGER NOT NULL, siblings INTEGER NOT NULL, values_size_bytes INTEGER NOT NULL,
            changed_at_ms INTEGER NOT NULL, expires_at_ms INTEGER NOT NULL) WITHOUT ROWID, STRICT;
        """;

    public const string CreateSummaryTablesSql = SummaryTable.CreateSql + DueKeyTable.CreateSql + PartitionTotalsTable.CreateSql;

    /// <summary>The tables that are derived from the records and registers, and can be rebuilt from them.</summary>
    /// <remarks>The last two exist only once the database has had an index of values.</remarks>
    public static readonly ImmutableArray<string> IndexTables =
        [LiveKeyTable.Name, SummaryTable.Name, DueKeyTable.Name, PartitionTotalsTable.Name, ValueIndexTable.Name, TermTable.Name];

    public const string PartitionCountRowName = "partitions";
    public const string OldestUnflushedLogRowName = "first_log";

    // The version that the previous release reads. A database keeps it until the cluster's upgrade is final, so this release's changes to
    // the schema belong in FinalizeUpgrade.
    public const long CurrentVersion = 12;
    public const long FinalVersion = 13;

    // The value of SQLite's application_id header field, "DDyn" in ASCII. It distinguishes this database from those of other programs.
    public const long ApplicationId = 0x4444796E;

    private const string GenerationRowName = "generation";

    // The SQL that creates all tables. The column that holds a record's values comes last, so that SQLite can read the other columns
    // without following the overflow pages of a large value that an earlier release stored in the row.
    private const string CreateTablesSql = $"""
        CREATE TABLE records (
            partition INTEGER NOT NULL, key BLOB NOT NULL,
            epoch INTEGER NOT NULL, changed_at_ms INTEGER NOT NULL, seal INTEGER NOT NULL,
            siblings INTEGER NOT NULL, values_size_bytes INTEGER NOT NULL, expires_at_ms INTEGER NOT NULL, versions BLOB NOT NULL,
            PRIMARY KEY (partition, key)) WITHOUT ROWID, STRICT;
        CREATE TABLE hints (
            owner TEXT NOT NULL, sequence INTEGER NOT NULL, key BLOB NOT NULL,
            epoch INTEGER NOT NULL, changed_at_ms INTEGER NOT NULL, seal INTEGER NOT NULL, versions BLOB NOT NULL,
            PRIMARY KEY (owner, sequence)) WITHOUT ROWID, STRICT;
        CREATE UNIQUE INDEX hints_by_key ON hints (owner, key);
        CREATE TABLE metadata (name TEXT NOT NULL PRIMARY KEY, seal INTEGER NOT NULL, value BLOB NOT NULL) WITHOUT ROWID, STRICT;
        CREATE TABLE facts (name TEXT NOT NULL PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID, STRICT;
        CREATE TABLE hint_owners (owner TEXT NOT NULL PRIMARY KEY, hints INTEGER NOT NULL) WITHOUT ROWID, STRICT;
        {CreateRegistersTableSql}
        {CreateReceiptsTableSql}
        {CreateKeyIndexAndLargeValueTablesSql}
        {CreateSummaryTablesSql}
        """;

    // The tables that LiveKeyTable, LargeValueTable and RebuildTable describe. The table "migration" has one row while the key index is
    // being rebuilt, and is otherwise empty.
    public const string CreateKeyIndexAndLargeValueTablesSql = $"""
        {CreateKeyIndexSql}
        CREATE TABLE large_records (partition INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, UNIQUE (partition, key)) STRICT;
        CREATE TABLE large_registers (partition INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, UNIQUE (partition, key)) STRICT;
        CREATE TABLE large_hints (owner TEXT NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, UNIQUE (owner, key)) STRICT;
        CREATE TABLE migration (
            stage INTEGER NOT NULL, next_key BLOB NOT NULL, indexed_keys INTEGER NOT NULL, is_repair INTEGER NOT NULL) STRICT;
        """;

    public const string CreateRegistersTableSql = """
        CREATE TABLE registers (
            partition INTEGER NOT NULL, key BLOB NOT NULL, seal INTEGER NOT NULL, register BLOB NOT NULL,
            PRIMARY KEY (partition, key)) WITHOUT ROWID, STRICT;
        """;

    public const string CreateReceiptsTableSql = """
        CREATE TABLE receipts (
            position INTEGER NOT NULL, request INTEGER NOT NULL, stored_at_ms INTEGER NOT NULL, seal INTEGER NOT NULL,
            receipt BLOB NOT NULL,
            PRIMARY KEY (position, request)) WITHOUT ROWID, STRICT;
        """;

    /// <summary>Whether the database has no tables at all.</summary>
    public static bool IsEmpty(SqliteConnection connection) =>
        SqliteFile.ExecuteScalar(connection, "SELECT count(*) FROM sqlite_master") is 0L;

    /// <summary>Creates the tables and stores the data directory's generation (its random ID), in one transaction.</summary>
    public static void Create(SqliteConnection connection, PartitionSpace space, ulong generation) => SqliteFile.Run(
        connection,
        string.Create(CultureInfo.InvariantCulture, $"""
            BEGIN IMMEDIATE;
            {CreateTablesSql}
            INSERT INTO facts (name, value) VALUES
                ('{GenerationRowName}', {generation}), ('{PartitionCountRowName}', {space.Count}),
                ('{LiveKeyCountRowName}', 0), ('{ConflictCountRowName}', 0), ('{TombstoneCountRowName}', 0),
                ('{LastHintSequenceRowName}', 0), ('{OldestUnflushedLogRowName}', 0);
            PRAGMA application_id = {ApplicationId};
            PRAGMA user_version = {CurrentVersion};
            COMMIT;
            """));

    /// <summary>Replaces the stored generation, which is the random ID of this data directory.</summary>
    public static void WriteGeneration(SqliteConnection connection, ulong generation) => SqliteFile.Run(connection, string.Create(
        CultureInfo.InvariantCulture, $"UPDATE facts SET value = {generation} WHERE name = '{GenerationRowName}'"));

    /// <summary>
    /// Persists the sequence number of the oldest write-ahead log file whose writes are not yet flushed to the database; 0 for none. Crash
    /// recovery starts its replay with that file.
    /// </summary>
    public static void WriteOldestUnflushedLogNumber(SqliteConnection connection, ulong number) => SqliteFile.Run(connection, string.Create(
        CultureInfo.InvariantCulture, $"UPDATE facts SET value = {number} WHERE name = '{OldestUnflushedLogRowName}'"));

    /// <summary>
    /// Returns the sequence number of the oldest write-ahead log file whose content is not yet flushed to the database; 0 for none. Crash
    /// recovery starts with that file.
    /// </summary>
    public static ulong ReadOldestUnflushedLogNumber(SqliteConnection connection, StoreExceptionFactory exceptions) =>
        (ulong)ReadNamedNumber(connection, OldestUnflushedLogRowName, exceptions);

    /// <summary>Raises the version, so that the previous release rejects the database instead of misreading newer formats.</summary>
    public static void FinalizeUpgrade(SqliteConnection connection) =>
        SqliteFile.Run(connection, string.Create(CultureInfo.InvariantCulture, $"PRAGMA user_version = {FinalVersion}"));

    /// <summary>Reads the store's generation, which is the random ID of this data directory.</summary>
    public static ulong ReadGeneration(SqliteConnection connection, StoreExceptionFactory exceptions) =>
        ReadNamedNumber(connection, GenerationRowName, exceptions) is > 0 and var generation
            ? (ulong)generation
            : throw exceptions.Corrupt("its generation is 0");

    /// <summary>Reads the persisted record counts, without scanning the records.</summary>
    public static RecordCounts ReadRecordCounts(SqliteConnection connection, StoreExceptionFactory exceptions) =>
        new(
            ReadNamedNumber(connection, LiveKeyCountRowName, exceptions),
            ReadNamedNumber(connection, ConflictCountRowName, exceptions),
            ReadNamedNumber(connection, TombstoneCountRowName, exceptions));

    /// <summary>Reads the persisted hint counts, without scanning the hints.</summary>
    public static HintCounts ReadHintCounts(SqliteConnection connection, StoreExceptionFactory exceptions)
    {
        var hints = ImmutableDictionary.CreateBuilder<string, long>(StringComparer.Ordinal);
        using var select = new SqliteStatement(connection, "SELECT owner, hints FROM hint_owners");
        using var row = select.Read();
        while (row.Read())
        {
            hints[Encoding.UTF8.GetString(row.BorrowBytes(0))] = row.Integer(1);
        }

        return new HintCounts(ReadNamedNumber(connection, LastHintSequenceRowName, exceptions), hints.ToImmutable());
    }

    public static long ReadNamedNumber(SqliteConnection connection, string name, StoreExceptionFactory exceptions) =>
        SqliteFile.ExecuteScalar(connection, $"SELECT value FROM facts WHERE name = '{name}'") is long value
            ? value
            : throw exceptions.Corrupt($"the value '{name}' is missing");
}
