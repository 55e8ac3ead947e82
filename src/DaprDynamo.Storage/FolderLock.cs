using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Disk;

namespace DaprDynamo.Storage;

/// <summary>
/// Keeps a data directory to one process, by a lock file that the system frees when the process ends, however it ends.
/// The file also remembers that the folder has held a database, so that a lost database is not taken for a new folder, and
/// keeps some room: SQLite must make two files before it can read, and could not on a full disk.
/// </summary>
internal sealed class FolderLock : IDisposable
{
    private const string FileName = "store.lock";

    // Twice what SQLite takes.
    private const int ReserveSizeBytes = 64 * 1024;
    private static readonly byte[] Mark = "This folder holds a DaprDynamo store. Back it up, move it or delete it as a whole.\n"u8.ToArray();

    private readonly FileStream _file;

    private FolderLock(FileStream file) => _file = file;

    /// <summary>Whether the folder has held a database before.</summary>
    public bool IsMarked => _file.Length > 0;

    /// <summary>Makes the folder where there is none, and locks it.</summary>
    /// <exception cref="StoreLockedException">Another process has it locked.</exception>
    /// <exception cref="StoreDamagedException">The folder cannot be made or written to.</exception>
    public static FolderLock Take(string folder)
    {
        try
        {
            Create(folder);
            return new(new FileStream(Path.Combine(folder, FileName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 1));
        }
        catch (Exception error) when (error is UnauthorizedAccessException or DirectoryNotFoundException or PathTooLongException)
        {
            throw new StoreDamagedException(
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
            throw new StoreDamagedException($"Cannot use the data directory '{folder}': {error.Message}", error);
        }
    }

    // With those above it that are missing. Each is on disk when its name in the folder above is.
    private static void Create(string folder)
    {
        if (!Directory.Exists(folder) && Path.GetDirectoryName(folder) is { } parent)
        {
            Create(parent);
            Directory.CreateDirectory(folder);
            DiskSync.RunFolder(parent);
        }
    }

    /// <summary>Remembers that the folder holds a database, and sets room aside for a start on a full disk.</summary>
    public void MarkUsed()
    {
        if (_file.Length >= Mark.Length + ReserveSizeBytes)
        {
            return;
        }

        try
        {
            var reserve = new byte[ReserveSizeBytes];
            reserve.AsSpan().Fill((byte)'\n');
            _file.Position = 0;
            _file.Write(Mark);
            _file.Write(reserve);
            _file.Flush(flushToDisk: true);
        }
        catch (IOException)
        {
            // A full disk, most likely. Mark and reserve are safeguards and no data: the next start tries again.
        }
    }

    /// <summary>Gives the room back that was set aside.</summary>
    /// <returns>Whether there was any.</returns>
    public bool FreeReserve()
    {
        if (_file.Length <= Mark.Length)
        {
            return false;
        }

        _file.SetLength(Mark.Length);
        return true;
    }

    public void Dispose() => _file.Dispose();
}
