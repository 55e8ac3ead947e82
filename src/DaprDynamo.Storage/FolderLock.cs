using DaprDynamo.Cluster.Records;
using DaprDynamo.Disk;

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
    /// <exception cref="IOException">The disk is full, read-only or failed.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory or the lock file is not writable.</exception>
    public static FolderLock Acquire(string folder)
    {
        PrivateFiles.CreateDirectory(folder);
        var path = Path.Combine(folder, FileName);
        try
        {
            return new(HeldFiles.Retry(() => PrivateFiles.Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None)));
        }
        catch (IOException error) when (DiskErrors.IsHeld(error))
        {
            throw new StoreLockedException(
                $"The data directory '{folder}' is in use by another process. Stop that process, or use a different directory.", error);
        }
    }

    /// <summary>
    /// Writes text and padding to the lock file. The text marks the directory as holding a database. The padding reserves disk space, which
    /// a later startup can free if the disk is full.
    /// </summary>
    /// <exception cref="IOException">The disk failed. A full disk is no error.</exception>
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
            DiskSync.Flush(_file.SafeFileHandle);
        }
        catch (IOException error) when (DiskErrors.IsDiskFull(error))
        {
            // The marker text and the reserved space are only safeguards, and the next start writes them again.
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
