using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using DaprDynamo.ServiceDefaults.Startup;

namespace DaprDynamo.StateStore.Sockets;

/// <summary>
/// The listening Unix socket by which sidecars find the component. The process locks the socket's folder for as long as it runs. Without
/// that lock, two processes that start together could both find a stale socket, and the second would delete the first one's new socket.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class ComponentSocket : IDisposable
{
    private const UnixFileMode OwnerAccess = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode GroupAccess = UnixFileMode.GroupRead | UnixFileMode.GroupWrite;
    private const UnixFileMode FolderMode = OwnerAccess | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    private readonly IDisposable _folderLock;
    private readonly PosixSignalRegistration _hangUp;

    private ComponentSocket(string path, IDisposable folderLock, Socket listener)
    {
        Folder = Path.GetDirectoryName(path)!;
        _folderLock = folderLock;
        Listener = listener;

        // Closing the terminal ends the process without a shutdown. A socket file that remained would keep every sidecar from starting.
        _hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => File.Delete(path));
    }

    /// <summary>The folder that contains the socket. No other state store uses it while this object exists.</summary>
    internal string Folder { get; }

    /// <summary>The listening socket. .NET deletes its file when it is disposed.</summary>
    internal Socket Listener { get; }

    /// <summary>Creates the socket, and replaces one that a killed process left behind.</summary>
    /// <param name="path">The absolute path of the socket. Its folder is created if necessary.</param>
    /// <param name="group">The name or ID of the group that may connect; null to admit only the current user.</param>
    /// <exception cref="StartupFailureException">The socket is in use, or cannot be created.</exception>
    internal static ComponentSocket Open(string path, string? group)
    {
        var folder = Path.GetDirectoryName(path)!;
        IDisposable? folderLock = null;
        try
        {
            CreateFolderIfMissing(folder);
            if (OperatingSystem.IsLinux())
            {
                RejectFolderOfAnotherUser(folder);
            }

            folderLock = Posix.TryLockFolder(folder) ?? throw new IOException("Another state store is using this folder");
            DeleteIfStale(path);
            return new(path, folderLock, Listen(path, group));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or SocketException)
        {
            folderLock?.Dispose();
            throw new StartupFailureException($"Cannot listen on {path}. {failure.Message.TrimEnd('.')}.", failure);
        }
    }

    /// <summary>Deletes the socket, and then lets another process use the folder.</summary>
    public void Dispose()
    {
        _hangUp.Dispose();
        Listener.Dispose();
        _folderLock.Dispose();
    }

    private static void CreateFolderIfMissing(string folder)
    {
        if (!Directory.Exists(folder))
        {
            // Set the mode separately, because a strict umask would hide the folder from a sidecar that runs as another user.
            Directory.CreateDirectory(folder, FolderMode).UnixFileMode = FolderMode;
        }
    }

    /// <summary>
    /// Any user can be the first to create a folder in a place such as <c>/tmp</c>, and could then replace a socket below it to receive the
    /// sidecars' tokens and state. Elsewhere, an administrator has chosen the owners.
    /// </summary>
    [SupportedOSPlatform("linux")]
    private static void RejectFolderOfAnotherUser(string path)
    {
        for (var folder = new DirectoryInfo(Path.TrimEndingDirectorySeparator(path)); folder.Parent is { } parent; folder = parent)
        {
            var owner = Posix.OwnerOf(folder.FullName);
            if (parent.UnixFileMode.HasFlag(UnixFileMode.OtherWrite) && owner != Posix.CurrentUserId && owner != Posix.RootUserId)
            {
                throw new UnauthorizedAccessException($"{folder.FullName} belongs to another user. Delete it, or use another folder");
            }

            if (folder.ResolveLinkTarget(returnFinalTarget: false) is { } target)
            {
                RejectFolderOfAnotherUser(target.FullName);
            }
        }
    }

    /// <summary>Deletes a socket file at which no process listens. A frozen process still counts as listening.</summary>
    private static void DeleteIfStale(string path)
    {
        var file = new FileInfo(path);
        if (!file.Exists)
        {
            return;
        }

        if (file.Length > 0)
        {
            throw new IOException("A file that is not a socket has this name");
        }

        // The probe does not block, because connecting would wait forever for a frozen process whose backlog is full.
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { Blocking = false };
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.ConnectionRefused)
        {
            file.Delete();
            return;
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.WouldBlock)
        {
            // The backlog is full, so a process is listening.
        }

        throw new IOException("Another process is listening on this socket");
    }

    private static Socket Listen(string path, string? group)
    {
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            // Connections are refused until Listen is called, so no process can connect before the permissions are set.
            listener.Bind(new UnixDomainSocketEndPoint(path));
            if (group is not null)
            {
                Posix.SetGroup(path, group);
            }

            File.SetUnixFileMode(path, group is null ? OwnerAccess : OwnerAccess | GroupAccess);
            listener.Listen();
            return listener;
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }
}
