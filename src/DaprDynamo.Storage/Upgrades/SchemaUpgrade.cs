using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;
using Microsoft.Data.Sqlite;
using static DaprDynamo.Storage.Database.SqliteSchema;

namespace DaprDynamo.Storage.Upgrades;

/// <summary>Checks an existing database, and brings an earlier release's schema to that of <see cref="SqliteSchema"/>.</summary>
internal static class SchemaUpgrade
{
    private const long VersionBeforeSummaries = 7;
    private const long VersionBeforeKeyIndex = 6;
    private const long VersionBeforeReceipts = 5;
    private const long VersionBeforeRegisters = 4;
    private const long OldestSupportedVersion = 2;

    // The SQL that upgrades the oldest supported schema. It adds two rows to "facts", the table that stores numbers by name: the count of
    // keys with siblings, and the number of the oldest unflushed write-ahead log.
    private const string UpgradeOldestVersionSql = $"""
        INSERT INTO facts (name, value) SELECT '{ConflictCountRowName}', count(*) FROM records WHERE siblings > 1;
        INSERT INTO facts (name, value) VALUES ('{OldestUnflushedLogRowName}', 0);
        """;

    private const string AddExpiryAndRegistersSql = $"""
        PRAGMA writable_schema = ON;
        UPDATE sqlite_schema SET sql = replace(
            sql, 'versions BLOB NOT NULL,', 'versions BLOB NOT NULL, expires_at_ms INTEGER NOT NULL DEFAULT 0,')
            WHERE name = 'records';
        PRAGMA writable_schema = RESET;
        {CreateRegistersTableSql}
        """;

    /// <summary>Checks that this is a DaprDynamo database with a supported version and the expected number of partitions.</summary>
    /// <exception cref="StoreMismatchException">One of the checks failed.</exception>
    public static void RequireCompatibleDatabase(SqliteConnection connection, PartitionSpace space, StoreExceptionFactory exceptions)
    {
        if (SqliteFile.ExecuteScalar(connection, "PRAGMA application_id") is not SqliteSchema.ApplicationId)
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
    public static bool NeedsUpgrade(SqliteConnection connection) => ReadVersion(connection) < CurrentVersion;

    /// <summary>
    /// Upgrades an older schema in one transaction, without rewriting records. A column is added by editing the stored schema, because
    /// <c>ALTER TABLE</c> would first scan every row. Earlier releases reject the database from then on. <see cref="RebuildTable"/>
    /// fills the new tables later.
    /// </summary>
    /// <exception cref="StoreFullException">The disk has no space for the new, empty tables. The database is unchanged.</exception>
    public static void Upgrade(SqliteConnection connection, StoreExceptionFactory exceptions)
    {
        try
        {
            SqliteFile.Run(connection, UpgradeSqlFor(ReadVersion(connection)));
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

    private static string UpgradeSqlFor(long version) => string.Create(CultureInfo.InvariantCulture, $"""
        BEGIN IMMEDIATE;
        {(version == OldestSupportedVersion ? UpgradeOldestVersionSql : "")}
        {(version <= VersionBeforeRegisters ? AddExpiryAndRegistersSql : "")}
        {(version <= VersionBeforeReceipts ? CreateReceiptsTableSql : "")}
        {(version <= VersionBeforeKeyIndex ? CreateKeyIndexAndLargeValueTablesSql : "")}
        {(version <= VersionBeforeSummaries ? AddSummariesSqlFor(version) : "")}
        PRAGMA user_version = {CurrentVersion};
        COMMIT;
        """);

    private static string AddSummariesSqlFor(long version) => string.Create(CultureInfo.InvariantCulture, $"""
        {CreateSummaryTablesSql}
        INSERT INTO migration (stage, next_key, indexed_keys, is_repair)
            SELECT {(int)(version == VersionBeforeSummaries ? RebuildStage.SummarizeRecords : RebuildStage.MoveRecordValues)}, x'', 0, 0
            WHERE NOT EXISTS (SELECT 1 FROM migration);
        """);

    private static long ReadVersion(SqliteConnection connection) =>
        SqliteFile.ExecuteScalar(connection, "PRAGMA user_version") is long version ? version : 0;
}
