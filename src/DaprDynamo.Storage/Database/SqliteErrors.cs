using System.Runtime.InteropServices;
using DaprDynamo.Disk;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>Converts SQLite result codes to exceptions, and corrects them with the operating system's error.</summary>
internal static class SqliteErrors
{
    /// <summary>The extended code SQLITE_IOERR_CORRUPTFS: a page counts as corrupt, but the disk may only have failed to read it.</summary>
    public const int UnreadablePageCode = raw.SQLITE_IOERR | (33 << 8);

    /// <summary>Throws if a result code indicates an error.</summary>
    /// <exception cref="SqliteException">The result code indicates an error.</exception>
    public static void ThrowIfFailed(int result, SqliteConnection connection)
    {
        if (result is raw.SQLITE_OK or raw.SQLITE_ROW or raw.SQLITE_DONE)
        {
            return;
        }

        try
        {
            SqliteException.ThrowExceptionForRC(result, connection.Handle);
        }
        catch (SqliteException error)
        {
            throw AddSystemError(error, connection);
        }
    }

    /// <summary>
    /// Returns the error of the connection's last call with its real cause. SQLite reports an exceeded quota, or a disk that turns out to
    /// be full during fsync, as an I/O error, and a failed read as corruption.
    /// </summary>
    public static SqliteException AddSystemError(SqliteException error, SqliteConnection connection)
    {
        if (StoreExceptionFactory.IsCorruption(error))
        {
            // Unlike the integrity check, a statement reports a read that fails for lack of space as an I/O error.
            return FindFailedRead(connection, mayHaveAllocated: true) ?? error;
        }

        var isFileError = (error.SqliteErrorCode & 0xFF) is raw.SQLITE_IOERR or raw.SQLITE_CANTOPEN;
        var cause = isFileError ? SqliteFileErrors.OfLastCall(connection.Handle) : 0;
        return cause switch
        {
            0 => error,
            _ when DiskErrors.IsDiskFull(cause) => new(error.Message, raw.SQLITE_FULL, raw.SQLITE_FULL),
            _ => new($"{error.Message} {Marshal.GetPInvokeErrorMessage(cause)}", error.SqliteErrorCode, error.SqliteExtendedErrorCode),
        };
    }

    /// <summary>
    /// Returns the error to report instead of corruption if the disk has failed this connection. Its primary code still says corruption, so
    /// that an index on a bad sector is rebuilt.
    /// </summary>
    /// <returns>Null if all reads have succeeded, so that the corruption is proven.</returns>
    public static SqliteException? FindFailedRead(SqliteConnection connection, bool mayHaveAllocated = false) =>
        SqliteFileErrors.OfFiles(connection.Handle, mayHaveAllocated) is not 0 and var cause
            ? new(Marshal.GetPInvokeErrorMessage(cause), raw.SQLITE_CORRUPT, UnreadablePageCode)
            : null;
}
