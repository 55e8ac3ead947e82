using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace DaprDynamo.Disk;

/// <summary>The functions of the C library that .NET lacks, or whose errors it ignores. Each returns the errno; 0 for success.</summary>
internal static partial class Libc
{
    private const int MaxRetriesAfterEintr = 1000;
    private const int MacFullFsyncCommand = 51;
    private const int AtEmptyPath = 0x1000;
    private const uint StatxInode = 0x100;
    private const uint StatxBirthTime = 0x800;

    // O_RDONLY | O_CLOEXEC
    private static readonly int ReadOnlyFlags = OperatingSystem.IsLinux() ? 0x80000 : 0x1000000;

    public static int Fsync(SafeFileHandle file) => Call(CallFsync, file);

    public static int Fdatasync(SafeFileHandle file) => Call(CallFdatasync, file);

    public static int FullFsync(SafeFileHandle file) => Call(static file => CallFcntl(file, MacFullFsyncCommand), file);

    public static int Link(string path, string newPath) => Call(path => CallLink(path, newPath), path);

    /// <summary>Reads a file's inode and birth time. Only Linux has this function.</summary>
    public static int Statx(SafeFileHandle file, out FileStatus status)
    {
        FileStatus read = default;
        var error = Call(file => CallStatx(file, "", AtEmptyPath, StatxInode | StatxBirthTime, out read), file);
        status = read;
        return error;
    }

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

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int CallStatx(SafeFileHandle file, string path, int flags, uint mask, out FileStatus status);

    /// <summary>A part of <c>struct statx</c>, which has the same layout on every architecture.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    internal readonly struct FileStatus
    {
        [FieldOffset(0)]
        public readonly uint Mask;

        [FieldOffset(32)]
        public readonly ulong Inode;

        [FieldOffset(80)]
        public readonly long BirthSeconds;

        [FieldOffset(88)]
        public readonly uint BirthNanoseconds;

        public bool HasBirthTime => (Mask & StatxBirthTime) != 0;
    }
}
