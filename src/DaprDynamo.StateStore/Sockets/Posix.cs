using System.Globalization;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace DaprDynamo.StateStore.Sockets;

/// <summary>The functions of the C library that .NET does not offer: locking a folder, and a file's owner and group.</summary>
internal static partial class Posix
{
    internal const uint RootUserId = 0;

    private const int LockExclusive = 2;
    private const int LockWithoutWaiting = 4;
    private const int Unlock = 8;
    private const uint UnchangedOwner = uint.MaxValue;
    private const int WorkingDirectory = -100;
    private const int DoNotFollowLink = 0x100;
    private const uint OwnerField = 8;

    // 'struct statx' consists of this many 32-bit words on every architecture.
    private const int StatusWordCount = 64;
    private const int OwnerWordIndex = 5;

    // The error code EWOULDBLOCK: another process holds the lock.
    private static readonly int WouldBlock = OperatingSystem.IsLinux() ? 11 : 35;

    /// <summary>Takes an advisory lock on a folder. The operating system releases the lock if the process is killed.</summary>
    /// <returns>An object whose disposal releases the lock; null if another process holds the lock.</returns>
    /// <exception cref="IOException">The folder cannot be opened, or its file system has no locks.</exception>
    internal static IDisposable? TryLockFolder(string path)
    {
        var folder = OpenFolder(path);
        if (folder.IsInvalid)
        {
            throw new IOException(Marshal.GetLastPInvokeErrorMessage());
        }

        var result = SetLock(DescriptorOf(folder.DangerousGetHandle()), LockExclusive | LockWithoutWaiting);
        if (result == 0)
        {
            return folder;
        }

        var error = Marshal.GetLastPInvokeError();
        folder.Dispose();
        return error == WouldBlock ? null : throw new IOException(Marshal.GetPInvokeErrorMessage(error));
    }

    /// <summary>Changes the group of a file.</summary>
    /// <param name="path">The file.</param>
    /// <param name="group">The group's name or numeric ID.</param>
    /// <exception cref="IOException">The group does not exist, or the current user is not a member of it.</exception>
    internal static void SetGroup(string path, string group)
    {
        var result = ChangeOwner(path, UnchangedOwner, FindGroupId(group));
        if (result != 0)
        {
            var cause = Marshal.GetLastPInvokeErrorMessage();
            throw new IOException($"The group cannot be set to '{group}' ({cause}). The state store's user must be a member of it");
        }
    }

    /// <summary>The ID of the user who runs this process.</summary>
    internal static uint CurrentUserId => GetEffectiveUserId();

    /// <summary>Returns the ID of the user who owns a file. A symbolic link is not followed.</summary>
    /// <exception cref="IOException">The file does not exist, or is not accessible.</exception>
    [SupportedOSPlatform("linux")]
    internal static uint OwnerOf(string path)
    {
        Span<uint> status = stackalloc uint[StatusWordCount];
        var result = ReadStatus(WorkingDirectory, path, DoNotFollowLink, OwnerField, status);
        return result == 0 ? status[OwnerWordIndex] : throw new IOException(Marshal.GetLastPInvokeErrorMessage());
    }

    private static uint FindGroupId(string group)
    {
        if (uint.TryParse(group, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
        {
            return id;
        }

        // In 'struct group', the ID follows two pointers: the name and the password.
        var entry = FindGroup(group);
        return entry == 0 ? throw new IOException($"There is no group '{group}'") : (uint)Marshal.ReadInt32(entry, 2 * nint.Size);
    }

    [LibraryImport("libc", EntryPoint = "opendir", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial FolderHandle OpenFolder(string path);

    [LibraryImport("libc", EntryPoint = "closedir")]
    private static partial int CloseFolder(nint folder);

    [LibraryImport("libc", EntryPoint = "dirfd")]
    private static partial int DescriptorOf(nint folder);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int SetLock(int descriptor, int operation);

    [LibraryImport("libc", EntryPoint = "lchown", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int ChangeOwner(string path, uint owner, uint group);

    [LibraryImport("libc", EntryPoint = "getgrnam", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint FindGroup(string name);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int ReadStatus(int folderDescriptor, string path, int flags, uint fields, Span<uint> status);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetEffectiveUserId();

    private sealed class FolderHandle() : SafeHandle(invalidHandleValue: 0, ownsHandle: true)
    {
        public override bool IsInvalid => handle == 0;

        protected override bool ReleaseHandle()
        {
            // Unlock explicitly, because a child process that is just starting shares the descriptor and would keep the lock.
            _ = SetLock(DescriptorOf(handle), Unlock);
            return CloseFolder(handle) == 0;
        }
    }
}
