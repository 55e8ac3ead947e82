using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Disk;

namespace DaprDynamo.Storage;

/// <summary>
/// Restricts a data directory to one process with a lock file, which the operating system unlocks when the process exits or crashes. The
/// file's content has two more purposes. It marks the directory as used, so that a lost database is not mistaken for a new store. It also
/// reserves disk space that can be freed at startup on a full disk, because SQLite must create two files before it can read.
/// </summary>
internal sealed class FolderLock : IDisposable
{
    private const string FileName = "store.lock";

    // The disk space that the lock file reserves, so that the store can start on a full disk. It is twice what SQLite needs to open a
    // database.
    private const int ReservedDiskSpaceBytes = 64 * 1024;
    private static readonly byte[] MarkerText =
        "This folder holds a DaprDynamo store. Back it up, move it or delete it as a whole.\n"u8.ToArray();

    private readonly FileStream _file;

    private FolderLock(FileStream file) => _file = file;

    /// <summary>Whether the folder has held a database before.</summary>
    public bool HasHeldDatabase => _file.Length > 0;

    /// <summary>Creates the directory if necessary, and locks it.</summary>
    /// <exception cref="StoreLockedException">Another process has it locked.</exception>
    /// <exception cref="StoreCorruptException">The directory cannot be created or written to.</exception>
    public static FolderLock Acquire(string folder)
    {
        try
        {
            CreateDirectoryDurably(folder);
            var path = Path.Combine(folder, FileName);
            return new(new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 1));
        }
        catch (Exception error) when (error is UnauthorizedAccessException or DirectoryNotFoundException or PathTooLongException)
        {
            throw new StoreCorruptException(
                $"Cannot use the data directory '{folder}': {error.Message} Check that the account that runs the node owns the directory.",
                error);
        }
        catch (IOException error) when (File.Exists(Path.Combine(folder, FileName)))
        {
            throw new StoreLockedException(
                $"The data directory '{folder}' is in use by another process. Stop that process, or use a different directory.", error);
        }
        catch (IOException error)
        {
            throw new StoreCorruptException($"Cannot use the data directory '{folder}': {error.Message}", error);
        }
    }

    // Creates the directory and any missing parents. It syncs the parent of each new directory, because a directory entry is durable only
    // after its parent is synced.
    private static void CreateDirectoryDurably(string folder)
    {
        if (!Directory.Exists(folder) && Path.GetDirectoryName(folder) is { } parent)
        {
            CreateDirectoryDurably(parent);
            Directory.CreateDirectory(folder);
            DiskSync.FlushDirectory(parent);
        }
    }

    /// <summary>
    /// Writes text and padding to the lock file. The text marks the directory as holding a database. The padding reserves disk space, which
    /// a later startup can free if the disk is full.
    /// </summary>
    public void WriteMarkerAndReserveSpace()
    {
        if (_file.Length >= MarkerText.Length + ReservedDiskSpaceBytes)
        {
            return;
        }

        try
        {
            var reserve = new byte[ReservedDiskSpaceBytes];
            reserve.AsSpan().Fill((byte)'\n');
            _file.Position = 0;
            _file.Write(MarkerText);
            _file.Write(reserve);
            _file.Flush(flushToDisk: true);
        }
        catch (IOException)
        {
            // Ignore the failure, which is probably a full disk. The lock file's marker text and reserved space are only safeguards, and
            // the next start writes them again.
        }
    }

    /// <summary>
    /// Truncates the padding in the lock file, which frees disk space so that SQLite can open the database on a full disk.
    /// </summary>
    /// <returns>False if no space was reserved.</returns>
    public bool ReleaseReservedSpace()
    {
        if (_file.Length <= MarkerText.Length)
        {
            return false;
        }

        _file.SetLength(MarkerText.Length);
        return true;
    }

    public void Dispose() => _file.Dispose();
}
