using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace DaprDynamo.Disk;

/// <summary>
/// A file that holds its own identity on the file system, and so reveals that it is a copy. The identity survives a rename, a change of
/// owner and a remount. Each write creates a new file, so that an older copy is recognized even if it is written over this one in place.
/// </summary>
public static partial class FileIdentity
{
    /// <summary>Replaces the file with a new one, and returns when that is durable.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not writable.</exception>
    public static void Write(string path) => AtomicFile.Write(path, path + ".new", IdentityOf);

    /// <summary>Returns whether the file exists, and is not the one that <see cref="Write"/> has created.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="UnauthorizedAccessException">The file is not readable.</exception>
    public static bool IsCopy(string path)
    {
        if (!FileProbe.Exists(path))
        {
            return false;
        }

        using var file = File.OpenHandle(path);
        return !IdentityOf(file).SequenceEqual(File.ReadAllBytes(path));
    }

    private static byte[] IdentityOf(SafeFileHandle file) => Encoding.ASCII.GetBytes(file switch
    {
        _ when OperatingSystem.IsLinux() => ReadOnLinux(file),
        _ when OperatingSystem.IsWindows() => ReadOnWindows(file),
        _ => $"created {File.GetCreationTimeUtc(file):O}\n",
    });

    /// <summary>Prefers the birth time, which no program can set. Inodes are reused, and some file systems renumber them.</summary>
    private static string ReadOnLinux(SafeFileHandle file)
    {
        Libc.ThrowIfFailed(Libc.Statx(file, out var status));
        return status.HasBirthTime ? $"created {status.BirthSeconds}.{status.BirthNanoseconds:D9}\n" : $"inode {status.Inode}\n";
    }

    /// <summary>Uses the index, because copying tools preserve the time of creation.</summary>
    private static string ReadOnWindows(SafeFileHandle file) => GetFileInformationByHandle(file, out var information)
        ? $"index {information.IndexHigh:x8}{information.IndexLow:x8}\n"
        : throw new IOException(Marshal.GetLastPInvokeErrorMessage(), Marshal.GetHRForLastWin32Error());

    [LibraryImport("kernel32.dll", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetFileInformationByHandle(SafeFileHandle file, out ByHandleFileInformation information);

    [StructLayout(LayoutKind.Explicit, Size = 52)]
    private readonly struct ByHandleFileInformation
    {
        [FieldOffset(44)]
        public readonly uint IndexHigh;

        [FieldOffset(48)]
        public readonly uint IndexLow;
    }
}
