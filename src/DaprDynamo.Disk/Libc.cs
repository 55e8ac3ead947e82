using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace DaprDynamo.Disk;

/// <summary>The functions of the C library that .NET lacks, or whose errors it ignores. Each returns the errno; 0 for success.</summary>
internal static partial class Libc
{
    private const int MaxRetriesAfterEintr = 1000;
    private const int MacFullFsyncCommand = 51;

    // O_RDONLY | O_CLOEXEC
    private static readonly int ReadOnlyFlags = OperatingSystem.IsLinux() ? 0x80000 : 0x1000000;

    public static int Fsync(SafeFileHandle file) => Call(CallFsync, file);

    public static int Fdatasync(SafeFileHandle file) => Call(CallFdatasync, file);

    public static int FullFsync(SafeFileHandle file) => Call(static file => CallFcntl(file, MacFullFsyncCommand), file);

    public static int Link(string path, string newPath) => Call(path => CallLink(path, newPath), path);

    /// <summary>Opens a directory, which .NET's own methods refuse to do.</summary>
    public static int OpenDirectory(string path, out SafeFileHandle directory)
    {
        var descriptor = -1;
        var error = Call(path => descriptor = CallOpen(path, ReadOnlyFlags), path);
        directory = new SafeFileHandle(descriptor, ownsHandle: error == 0);
        return error;
    }

    /// <summary>Throws the exception that .NET would, with the errno as its HResult.</summary>
    public static void ThrowIfFailed(int error)
    {
        if (error != 0)
        {
            throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
        }
    }

    private static int Call<T>(Func<T, int> function, T argument)
    {
        for (var interruptions = 0; ; interruptions++)
        {
            var result = function(argument);
            var error = result < 0 ? Marshal.GetLastPInvokeError() : 0;
            if (!DiskErrors.IsInterrupted(error) || interruptions == MaxRetriesAfterEintr)
            {
                return error;
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int CallFsync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int CallFdatasync(SafeFileHandle file);

    // fcntl and open are variadic. Passing only their fixed arguments is safe in every calling convention.
    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int CallFcntl(SafeFileHandle file, int command);

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int CallOpen(string path, int flags);

    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int CallLink(string path, string newPath);
}
