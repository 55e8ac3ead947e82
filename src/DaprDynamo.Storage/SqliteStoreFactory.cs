using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Disk;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Log;
using DaprDynamo.Storage.Maintenance;
using DaprDynamo.Storage.Upgrades;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage;

/// <summary>Opens a data directory and assembles the store. If a step fails, everything opened so far is closed.</summary>
internal static class SqliteStoreFactory
{
    /// <summary>
    /// Opens a store. Tests pass <paramref name="openLog"/> to inject disk failures, and <paramref name="readVolumeSpace"/> to simulate a
    /// small disk.
    /// </summary>
    public static SqliteRecordStore Open(
        SqliteStoreOptions options, PartitionSpace space, TimeProvider time, ILogger logger, Func<string, ILogFile>? openLog = null,
        Func<string, (long FreeBytes, long TotalBytes)?>? readVolumeSpace = null)
    {
        var folder = Path.GetFullPath(options.Folder);
        var file = new SqliteFile(options, readVolumeSpace);
        var opened = new Stack<IDisposable>();
        try
        {
            var folderLock = TrackForDisposal(opened, FolderLock.Acquire(folder));
            if (folderLock.HasHeldDatabase && !file.Exists)
            {
                throw file.ExceptionFactory.Corrupt("the database file is missing");
            }

            file.CreateOrSync();
            var connection = TrackForDisposal(opened, OpenWriter(file, folderLock));
            CreateOrValidateDatabase(connection, options, space, file, folderLock, logger);

            // SQLite ignores a failure to flush the directory. The marker comes second, because it claims that the database exists.
            DiskSync.FlushDirectory(folder);
            folderLock.WriteMarkerAndReserveSpace();
            var generation = SqliteSchema.ReadGeneration(connection, file.ExceptionFactory);
            var inDatabase = SqliteSchema.ReadRecordCounts(connection, file.ExceptionFactory);
            var hints = SqliteSchema.ReadHintCounts(connection, file.ExceptionFactory);
            var rebuildPosition = RebuildTable.ReadPosition(connection);
            openLog ??= LogFile.Open;
            var logs = TrackForDisposal(
                opened, new LogFiles(folder, options.MaxLogSizeBytes, GenerationSource.Generate(), openLog, file.ExceptionFactory, time));
            var recovered = SqliteSchema.ReadOldestUnflushedLogNumber(connection, file.ExceptionFactory) is > 0 and var firstLog
                ? logs.Recover(firstLog)
                : [];
            var records = recovered is [.., var last] ? last.Counts : inDatabase;
            file.Filters.Records.EstimateRowCount(records.LiveKeys + records.Tombstones);
            file.Filters.Registers.EstimateRowCount(records.LiveKeys + records.Tombstones);
            var session = TrackForDisposal(opened, new WriteSession(connection, space, file, inDatabase, hints, logger));
            var readers = new List<ReadSession>(options.ReadConnections + 1);
            while (readers.Count < readers.Capacity)
            {
                readers.Add(new ReadSession(TrackForDisposal(opened, file.OpenReader()), space, file.ExceptionFactory));
            }

            var database = new GroupCommitWriter<WriteSession>(file.ExceptionFactory.DatabasePath, session, options, time, logger);
            var cache = new RecordCache(options.MaxCacheSizeBytes);
            var vacuum = new ThrottledVacuum(file, database, () => logs.AppendCount, time, logger);
            var log = new WriteAheadLog(
                logs, recovered, database, vacuum, new FreeSpaceCheck(file, options.MaxLogSizeBytes, time), space, time, logger);
            var totals = new CurrentTotals(space, readers[0], log, file.KeyIndexHealth);
            if (RebuildPosition.HasSummaries(rebuildPosition))
            {
                totals.Enable();
            }

            var changes = new GroupCommitWriter<RecordSession>(
                folder, new RecordSession(readers[0], log, cache, totals, file.Filters, file.ExceptionFactory, records),
                options, time, logger);
            var readPool = new ReadPool(readers[1..], file.ExceptionFactory);
            var repairing = new RepairingReader(readPool, changes);
            var rebuilder = new KeyIndexRebuilder(
                rebuildPosition, () => changes.Session.CommittedCounts.LiveKeys, space, file,
                step => repairing.RunAsync(
                    database, static (writer, run, token) => new(writer.WriteAsync(run, token)), step, CancellationToken.None),
                () => changes.WriteAsync(static writer => writer.Totals.Enable(), CancellationToken.None),
                readPool, time, logger);
            var maintenance = new BackgroundMaintenance(
                rebuilder,
                new SpaceReclaimer(
                    () => changes.WriteAsync(static writer => writer.StartFlushIfDue(), CancellationToken.None), vacuum, time),
                new RowFilterBuilder(file.Filters, rebuilder, space, database, repairing.ReadAsync, time));
            var store = new SqliteRecordStore(
                space, generation, new StoreComponents(folderLock, file, changes, log, cache, database, readPool, maintenance));
            database.Start("database writer");
            changes.Start("record writer");
            logger.LogInformation(
                "Opened {File}: {LiveKeys} keys, {Tombstones} tombstones, {Hints} hints, generation {Generation:x}",
                file.ExceptionFactory.DatabasePath, records.LiveKeys, records.Tombstones, hints.Total, generation);
            opened.Clear();
            maintenance.Start();
            return store;
        }
        catch (SqliteException error)
        {
            throw file.ExceptionFactory.FromSqlite(error);
        }
        catch (Exception error) when (DiskErrors.IsFileError(error))
        {
            throw file.ExceptionFactory.FromFileError(error);
        }
        finally
        {
            foreach (var part in opened)
            {
                part.Dispose();
            }
        }
    }

    public static byte[]? PeekMetadata(SqliteStoreOptions options, string name)
    {
        var file = new SqliteFile(options);
        try
        {
            return file.Exists ? ReadMetadata(file, name) : null;
        }
        catch (Exception error) when (DiskErrors.IsFileError(error))
        {
            throw file.ExceptionFactory.FromFileError(error);
        }
    }

    private static byte[]? ReadMetadata(SqliteFile file, string name)
    {
        try
        {
            using var connection = file.OpenReader();
            var metadata = new MetadataTable(connection, file.ExceptionFactory);
            return metadata.Find(name);
        }
        catch (SqliteException error) when (file.ExceptionFactory.IsAccessFailure(error))
        {
            // Throw instead of returning null: the failure may pass before the store opens, and the caller would
            // then have skipped its check.
            throw file.ExceptionFactory.FromSqlite(error);
        }
        catch (Exception unreadable) when (unreadable is SqliteException or StoreException)
        {
            return null;
        }
    }

    private static StoreConnection OpenWriter(SqliteFile file, FolderLock folderLock)
    {
        try
        {
            return file.OpenWriter();
        }
        catch (SqliteException error) when (file.ExceptionFactory.FromSqlite(error) is StoreFullException)
        {
            var hasFreedSpace = folderLock.ReleaseReservedSpace();
            if (!hasFreedSpace)
            {
                throw;
            }

            return file.OpenWriter();
        }
    }

    private static void CreateOrValidateDatabase(
        SqliteConnection connection, SqliteStoreOptions options, PartitionSpace space, SqliteFile file, FolderLock folderLock,
        ILogger logger)
    {
        if (SqliteSchema.IsEmpty(connection))
        {
            if (folderLock.HasHeldDatabase)
            {
                throw file.ExceptionFactory.Corrupt("the database file is empty");
            }

            SqliteSchema.Create(connection, space, GenerationSource.Generate());
        }
        else
        {
            SchemaUpgrade.RequireCompatibleDatabase(connection, space, file.ExceptionFactory);
            if (file.DatabaseSizeBytes <= options.MaxSizeBytesForIntegrityCheck)
            {
                IntegrityCheck.CheckFile(connection, file);
            }
            else
            {
                logger.LogInformation(
                    "Skipped the full integrity check of {File}, because the file is large", file.ExceptionFactory.DatabasePath);
            }

            if (SchemaUpgrade.NeedsUpgrade(connection))
            {
                logger.LogInformation("Upgrading {File} to the current format", file.ExceptionFactory.DatabasePath);
                SchemaUpgrade.Upgrade(connection, file.ExceptionFactory);
            }

            EnableIncrementalVacuum(connection, file, logger);
        }
    }

    private static void EnableIncrementalVacuum(SqliteConnection connection, SqliteFile file, ILogger logger)
    {
        if (IntegrityCheck.HasCorruptKeyIndex(connection, file))
        {
            return;
        }

        try
        {
            IncrementalVacuum.EnableIfNeeded(connection);
        }
        catch (SqliteException error) when (!StoreExceptionFactory.IsCorruption(error))
        {
            logger.LogWarning("Failed to reclaim the unused space in {File}: {Reason}", file.ExceptionFactory.DatabasePath, error.Message);
        }
    }

    private static T TrackForDisposal<T>(Stack<IDisposable> opened, T part)
        where T : IDisposable
    {
        opened.Push(part);
        return part;
    }
}
