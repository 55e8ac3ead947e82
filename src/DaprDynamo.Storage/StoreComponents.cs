using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Log;
using DaprDynamo.Storage.Maintenance;

namespace DaprDynamo.Storage;

/// <summary>The components of an open <see cref="SqliteRecordStore"/>.</summary>
/// <param name="FolderLock">Locks the data directory for this process.</param>
/// <param name="File">The database.</param>
/// <param name="RecordWriter">Commits changes of records to the write-ahead log.</param>
/// <param name="Log">Holds changed records until they are flushed to the database.</param>
/// <param name="Cache">Caches recently used records and registers.</param>
/// <param name="DatabaseWriter">Commits hints, metadata and flushed records to the database.</param>
/// <param name="Readers">The pool of read connections.</param>
/// <param name="Maintenance">Rebuilds the key index and shrinks the database in the background.</param>
internal sealed record StoreComponents(
    FolderLock FolderLock,
    SqliteFile File,
    GroupCommitWriter<RecordSession> RecordWriter,
    WriteAheadLog Log,
    RecordCache Cache,
    GroupCommitWriter<WriteSession> DatabaseWriter,
    ReadPool Readers,
    BackgroundMaintenance Maintenance);
