using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Creates, validates and upgrades the database schema.</summary>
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

    private const string GenerationRowName = "generation";
    private const string PartitionCountRowName = "partitions";
    private const string OldestUnflushedLogRowName = "first_log";

    // The version that the previous release reads. A database keeps it until the cluster's upgrade is final, so this release's changes to
    // the schema belong in FinalizeUpgrade.
    private const long Version = 11;
    private const long FinalVersion = 12;
    private const long VersionBeforeSummaries = 7;
    private const long VersionBeforeKeyIndex = 6;
    private const long VersionBeforeReceipts = 5;
    private const long VersionBeforeRegisters = 4;
    private const long OldestSupportedVersion = 2;

    // The value of SQLite's application_id header field, "DDyn" in ASCII. It distinguishes this database from those of other programs.
    private const long ApplicationId = 0x4444796E;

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

    // The tables that LiveKeyTable, LargeValueTable and MigrationTable describe. The table "migration" has one row while a database from an
    // earlier release is being migrated or the key index is being rebuilt, and is otherwise empty.
    private const string CreateKeyIndexAndLargeValueTablesSql = $"""
        {CreateKeyIndexSql}
        CREATE TABLE large_records (partition INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, UNIQUE (partition, key)) STRICT;
        CREATE TABLE large_registers (partition INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, UNIQUE (partition, key)) STRICT;
        CREATE TABLE large_hints (owner TEXT NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, UNIQUE (owner, key)) STRICT;
        CREATE TABLE migration (
            stage INTEGER NOT NULL, next_key BLOB NOT NULL, indexed_keys INTEGER NOT NULL, is_repair INTEGER NOT NULL) STRICT;
        """;

    // The SQL that upgrades the oldest supported schema. It adds two rows to "facts", the table that stores numbers by name: the count of
    // keys with siblings, and the number of the oldest unflushed write-ahead log.
    private const string UpgradeOldestVersionSql = $"""
        INSERT INTO facts (name, value) SELECT '{ConflictCountRowName}', count(*) FROM records WHERE siblings > 1;
        INSERT INTO facts (name, value) VALUES ('{OldestUnflushedLogRowName}', 0);
        """;

    private const string CreateRegistersTableSql = """
        CREATE TABLE registers (
            partition INTEGER NOT NULL, key BLOB NOT NULL, seal INTEGER NOT NULL, register BLOB NOT NULL,
            PRIMARY KEY (partition, key)) WITHOUT ROWID, STRICT;
        """;

    private const string CreateReceiptsTableSql = """
        CREATE TABLE receipts (
            position INTEGER NOT NULL, request INTEGER NOT NULL, stored_at_ms INTEGER NOT NULL, seal INTEGER NOT NULL,
            receipt BLOB NOT NULL,
            PRIMARY KEY (position, request)) WITHOUT ROWID, STRICT;
        """;

    private const string AddExpiryAndRegistersSql = $"""
        PRAGMA writable_schema = ON;
        UPDATE sqlite_schema SET sql = replace(
            sql, 'versions BLOB NOT NULL,', 'versions BLOB NOT NULL, expires_at_ms INTEGER NOT NULL DEFAULT 0,')
            WHERE name = 'records';
        PRAGMA writable_schema = RESET;
        {CreateRegistersTableSql}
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
            PRAGMA user_version = {Version};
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

    /// <summary>Checks that this is a DaprDynamo database with a supported version and the expected number of partitions.</summary>
    /// <exception cref="StoreMismatchException">One of the checks failed.</exception>
    public static void RequireCompatibleDatabase(SqliteConnection connection, PartitionSpace space, StoreExceptionFactory exceptions)
    {
        if (SqliteFile.ExecuteScalar(connection, "PRAGMA application_id") is not ApplicationId)
        {
            throw new StoreMismatchException($"'{exceptions.DatabasePath}' is not a DaprDynamo database. Use a different data directory.");
        }

        var version = ReadVersion(connection);
        if (version is not (OldestSupportedVersion or (>= VersionBeforeRegisters and <= FinalVersion)))
        {
            throw new StoreMismatchException(string.Create(
                CultureInfo.InvariantCulture,
                $"The database '{exceptions.DatabasePath}' has format {version}, but this version of DaprDynamo reads formats up to " +
                $"{FinalVersion}. Use the DaprDynamo version that wrote the database."));
        }

        var partitions = ReadNamedNumber(connection, PartitionCountRowName, exceptions);
        if (partitions != space.Count)
        {
            throw new StoreMismatchException(string.Create(
                CultureInfo.InvariantCulture,
                $"The database '{exceptions.DatabasePath}' has {partitions} partitions, but this node is configured for {space.Count}. " +
                $"The number of partitions cannot change after the cluster is created. "
                + $"Set Dynamo:Partitions to {partitions}. To get the new value, run 'daprdynamo backup', and restore the backup into a "
                + $"new cluster. If this node has not joined its cluster yet, empty its data directory instead."));
        }
    }

    /// <summary>Whether the schema has an older version, so that <see cref="Upgrade"/> must run before the tables are used.</summary>
    public static bool NeedsUpgrade(SqliteConnection connection) => ReadVersion(connection) < Version;

    /// <summary>
    /// Upgrades an older schema in one transaction, without rewriting records. It adds a column by editing the stored schema, because
    /// <c>ALTER TABLE</c> would first scan every row. Earlier releases reject the database from then on. <see cref="MigrationTable"/>
    /// fills the new tables later.
    /// </summary>
    /// <exception cref="StoreFullException">The disk has no space for the new, empty tables. The database is unchanged.</exception>
    public static void Upgrade(SqliteConnection connection, StoreExceptionFactory exceptions)
    {
        try
        {
            SqliteFile.Run(connection, UpgradeSqlFor(connection));
        }
        catch (SqliteException error) when (exceptions.FromSqlite(error) is StoreFullException)
        {
            // Ask for the whole reserve, although the new tables are tiny. Earlier releases kept none, so SQLite's write-ahead log may hold
            // several MiB that do not fit into the file. Until they do, that log cannot be reused, and even deletes fail.
            throw new StoreFullException(
                $"Cannot upgrade the database '{exceptions.DatabasePath}', because the disk is full. "
                + $"Free {SpaceReserve.MaxSizeBytes >> 20} MiB of disk space, then start the node again. "
                + "The database is unchanged, so the earlier release can still open it.",
                error);
        }
    }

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

    private static string UpgradeSqlFor(SqliteConnection connection) => string.Create(CultureInfo.InvariantCulture, $"""
        BEGIN IMMEDIATE;
        {(ReadVersion(connection) == OldestSupportedVersion ? UpgradeOldestVersionSql : "")}
        {(ReadVersion(connection) <= VersionBeforeRegisters ? AddExpiryAndRegistersSql : "")}
        {(ReadVersion(connection) <= VersionBeforeReceipts ? CreateReceiptsTableSql : "")}
        {(ReadVersion(connection) <= VersionBeforeKeyIndex ? CreateKeyIndexAndLargeValueTablesSql : "")}
        {(ReadVersion(connection) <= VersionBeforeSummaries ? AddSummariesSqlFor(ReadVersion(connection)) : "")}
        PRAGMA user_version = {Version};
        COMMIT;
        """);

    private static string AddSummariesSqlFor(long version) => string.Create(CultureInfo.InvariantCulture, $"""
        {CreateSummaryTablesSql}
        INSERT INTO migration (stage, next_key, indexed_keys, is_repair)
            SELECT {(int)FirstMigrationStageOf(version)}, x'', 0, 0 WHERE NOT EXISTS (SELECT 1 FROM migration);
        """);

    private static MigrationStage FirstMigrationStageOf(long version) =>
        version == VersionBeforeSummaries ? MigrationStage.SummarizeRecords : MigrationStage.MoveRecordValues;

    private static long ReadVersion(SqliteConnection connection) =>
        SqliteFile.ExecuteScalar(connection, "PRAGMA user_version") is long version ? version : 0;

    private static long ReadNamedNumber(SqliteConnection connection, string name, StoreExceptionFactory exceptions) =>
        SqliteFile.ExecuteScalar(connection, $"SELECT value FROM facts WHERE name = '{name}'") is long value
            ? value
            : throw exceptions.Corrupt($"the value '{name}' is missing");
}
