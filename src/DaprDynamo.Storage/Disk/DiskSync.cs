using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace DaprDynamo.Storage.Disk;

/// <summary>Flushes files and directories from the operating system's page cache to disk.</summary>
internal static partial class DiskSync
{
    private const int OpenReadOnlyFlag = 0;
    private const int MaxRetriesAfterEintr = 1000;

    /// <summary>Makes a file's content durable. On Linux it uses fdatasync, which avoids a second write for the timestamps.</summary>
    /// <exception cref="IOException">The disk is full or failed: see <see cref="DiskErrors.IsDiskFull(IOException)"/>.</exception>
    public static void Flush(SafeFileHandle file)
    {
        if (OperatingSystem.IsLinux())
        {
            Flush(file, Fdatasync);
        }
        else
        {
            RandomAccess.FlushToDisk(file);
        }
    }

    /// <summary>Makes the content of the files durable, whichever process wrote it. Missing files are skipped.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public static void Flush(IEnumerable<string> paths)
    {
        foreach (var path in paths.Where(File.Exists))
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            Flush(file);
        }
    }

    /// <summary>Makes a directory's entries durable. Syncing a new file does not persist its name.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public static void FlushDirectory(string folder)
    {
        // Skip Windows, which cannot sync a directory, and directories that this process cannot open.
        if (!OperatingSystem.IsWindows() && Open(folder, OpenReadOnlyFlag) is >= 0 and var descriptor)
        {
            using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
            try
            {
                Flush(handle, Fsync);
            }
            catch (IOException error) when (DiskErrors.IsUnsupported(error))
            {
                // Ignore the error: some file systems do not support syncing a directory, because they persist each entry when it is
                // created.
            }
        }
    }

    private static void Flush(SafeFileHandle handle, Func<SafeFileHandle, int> sync)
    {
        for (var interruptions = 0; sync(handle) != 0; interruptions++)
        {
            var error = Marshal.GetLastPInvokeError();
            if (!DiskErrors.IsInterrupted(error) || interruptions == MaxRetriesAfterEintr)
            {
                throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int Fdatasync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);
}
