using System.Runtime.InteropServices;

namespace DaprDynamo.Disk;

/// <summary>The free space on the volume that holds a folder.</summary>
public static partial class DiskSpace
{
    /// <summary>Returns the number of bytes available to this process's user.</summary>
    /// <param name="folder">An existing folder, absolute or relative.</param>
    /// <returns>Null if the system does not report it.</returns>
    public static long? FreeSizeBytes(string folder) => Read(folder)?.FreeBytes;

    /// <summary>
    /// Returns the number of bytes available to this process's user, and the sum of those and the used ones. As in the percentage of
    /// <c>df</c>, the blocks that the file system reserves count as neither.
    /// </summary>
    /// <param name="folder">An existing folder, absolute or relative.</param>
    /// <returns>Null if the system does not report them.</returns>
    public static (long FreeBytes, long TotalBytes)? Read(string folder)
    {
        try
        {
            var path = Path.GetFullPath(folder);
            if (OperatingSystem.IsWindows())
            {
                return ReadOnWindows(path);
            }

            var drive = new DriveInfo(path);
            var freeBytes = drive.AvailableFreeSpace;
            var usedBytes = drive.TotalSize - drive.TotalFreeSpace;
            return (freeBytes, usedBytes + freeBytes);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    // Gets the free space from the Windows API. DriveInfo accepts only a drive letter, so it would measure the wrong volume if the folder
    // is a mount point.
    private static (long FreeBytes, long TotalBytes)? ReadOnWindows(string path)
    {
        // Append a directory separator, because the Windows API requires one at the end of a UNC path.
        var folder = Path.EndsInDirectorySeparator(path) ? path : path + Path.DirectorySeparatorChar;
        var isKnown = GetDiskFreeSpace(folder, out var free, out var total, out _);
        return isKnown ? (free, total) : null;
    }

    [LibraryImport("kernel32.dll", EntryPoint = "GetDiskFreeSpaceExW", StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetDiskFreeSpace(string folder, out long availableBytes, out long totalBytes, out long totalFreeBytes);
}
