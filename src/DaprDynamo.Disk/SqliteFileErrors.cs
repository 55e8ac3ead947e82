using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace DaprDynamo.Disk;

/// <summary>
/// Reads the operating system's errors from a SQLite connection. SQLite reports a read that failed with EIO as a malformed database, so
/// only these errors distinguish a failing disk from corrupt data. The caller supplies the SQLite library.
/// </summary>
public static unsafe partial class SqliteFileErrors
{
    private const int LastErrnoControl = 4;
    private const int FilePointerControl = 7;
    private const int JournalPointerControl = 28;

    // The position of xFileControl in 'struct sqlite3_io_methods', in pointers.
    private const int FileControlIndex = 10;

    /// <summary>Returns the error behind the connection's last SQLITE_IOERR or SQLITE_CANTOPEN; 0 for none.</summary>
    public static int OfLastCall(SafeHandle? connection) => IsOpen(connection) ? ReadSystemError(connection) : 0;

    /// <summary>Returns the last error of the database file or its write-ahead log on this connection; 0 for none.</summary>
    /// <param name="mayHaveAllocated">
    /// Whether the connection may have used <see cref="SqliteFileSpace"/>. A failed allocation leaves its error behind, which says nothing
    /// about later reads.
    /// </param>
    public static int OfFiles(SafeHandle? connection, bool mayHaveAllocated = false)
    {
        if (!IsOpen(connection))
        {
            return 0;
        }

        var error = OfFile(connection, FilePointerControl);
        var isFromAllocation = mayHaveAllocated && DiskErrors.IsDiskFull(error);
        return error != 0 && !isFromAllocation ? error : OfFile(connection, JournalPointerControl);
    }

    private static bool IsOpen([NotNullWhen(true)] SafeHandle? connection) => connection is { IsInvalid: false };

    private static int OfFile(SafeHandle connection, int pointerControl)
    {
        // A 'struct sqlite3_file' starts with a pointer to its methods, which is null while the file is closed.
        nint** file = null;
        _ = ControlFile(connection, "main", pointerControl, &file);
        if (file is null || *file is null || (*file)[FileControlIndex] == 0)
        {
            return 0;
        }

        var error = 0;
        _ = ((delegate* unmanaged[Cdecl]<void*, int, void*, int>)(*file)[FileControlIndex])(file, LastErrnoControl, &error);
        return error;
    }

    [LibraryImport("e_sqlite3", EntryPoint = "sqlite3_system_errno")]
    private static partial int ReadSystemError(SafeHandle connection);

    [LibraryImport("e_sqlite3", EntryPoint = "sqlite3_file_control", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int ControlFile(SafeHandle connection, string database, int control, void* argument);
}
