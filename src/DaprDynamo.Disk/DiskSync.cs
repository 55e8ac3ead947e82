using Microsoft.Win32.SafeHandles;

namespace DaprDynamo.Disk;

/// <summary>
/// Flushes files and directories from the operating system's page cache to disk. .NET's own methods are banned, because on Unix they return
/// normally after a failed flush.
/// </summary>
public static class DiskSync
{
    /// <summary>Makes a file's content durable. On Linux it uses fdatasync, which avoids a second write for the timestamps.</summary>
    /// <exception cref="IOException">The disk is full or failed, or its file system cannot flush.</exception>
    public static void Flush(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
        {
#pragma warning disable RS0030 // On Windows, it checks the result of FlushFileBuffers.
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
            return;
        }

        Libc.ThrowIfFailed(OperatingSystem.IsLinux() ? Libc.Fdatasync(file) : FlushAll(file));
    }

    /// <summary>Like <see cref="Flush"/>, but accepts a file system that has no flush, such as some mounts of object stores.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public static void FlushIfSupported(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
        {
            Flush(file);
            return;
        }

        var error = FlushAll(file);
        if (!DiskErrors.IsUnsupported(error))
        {
            Libc.ThrowIfFailed(error);
        }
    }

    /// <summary>Makes a directory's entries durable. Flushing a new file does not persist its name.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public static void FlushDirectory(string folder)
    {
        // Windows cannot flush a directory.
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        var error = Libc.OpenDirectory(folder, out var directory);
        using (directory)
        {
            // Ignore a denied access, because a process cannot flush a directory that it may write to but not read.
            if (!DiskErrors.IsDenied(error))
            {
                Libc.ThrowIfFailed(error);
                FlushIfSupported(directory);
            }
        }
    }

    /// <summary>
    /// Flushes on macOS, where only F_FULLFSYNC empties the drive's cache. Some file systems, such as SMB, offer only fsync. After any
    /// other error there is no second attempt, because that could succeed although the data is lost.
    /// </summary>
    /// <returns>The errno; 0 for success.</returns>
    internal static int FlushFully<T>(T file, Func<T, int> fullFsync, Func<T, int> fsync)
    {
        var error = fullFsync(file);
        return DiskErrors.IsUnsupported(error) ? fsync(file) : error;
    }

    private static int FlushAll(SafeFileHandle file) =>
        OperatingSystem.IsMacOS() ? FlushFully(file, Libc.FullFsync, Libc.Fsync) : Libc.Fsync(file);
}
