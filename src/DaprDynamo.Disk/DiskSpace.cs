using System.Runtime.InteropServices;

namespace DaprDynamo.Disk;

/// <summary>The free space on the volume that holds a folder.</summary>
public static partial class DiskSpace
{
    /// <summary>Returns the number of bytes available to this process's user.</summary>
    /// <param name="folder">An existing folder, absolute or relative.</param>
    /// <returns>Null if the system does not report it.</returns>
    public static long? FreeSizeBytes(string folder) => Read(folder)?.FreeBytes;

    /// <summary>Returns the number of bytes available to this process's user, and the size of the volume.</summary>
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
            return (drive.AvailableFreeSpace, drive.TotalSize);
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
