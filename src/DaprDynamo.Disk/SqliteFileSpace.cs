using System.Runtime.InteropServices;

namespace DaprDynamo.Disk;

/// <summary>
/// Allocates disk space for a SQLite database through SQLite's own file handle. Closing a second handle would release the POSIX locks of
/// the whole process on that file.
/// </summary>
public static unsafe class SqliteFileSpace
{
    private const int SizeHintControl = 5;
    private const int ChunkSizeControl = 6;

    /// <summary>Enlarges the database file, unless it already has the size.</summary>
    /// <returns>False if that has failed. The file may then have grown in part.</returns>
    public static bool TryAllocate(SafeHandle connection, long pageCount, int pageSizeBytes)
    {
        // SQLite acts on a size hint only while the file has a chunk size.
        var sizeBytes = pageCount * pageSizeBytes;
        var noChunks = 0;
        _ = SqliteFileErrors.ControlFile(connection, "main", ChunkSizeControl, &pageSizeBytes);
        var result = SqliteFileErrors.ControlFile(connection, "main", SizeHintControl, &sizeBytes);
        _ = SqliteFileErrors.ControlFile(connection, "main", ChunkSizeControl, &noChunks);
        return result == 0;
    }
}
