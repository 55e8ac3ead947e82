using System.Runtime.Versioning;

namespace DaprDynamo.Disk;

/// <summary>Creates files and directories that other users cannot read. It never changes the permissions of one that exists.</summary>
public static class PrivateFiles
{
    private const UnixFileMode OwnerFileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnerDirectoryMode = OwnerFileMode | UnixFileMode.UserExecute;
    private const UnixFileMode GroupFileMode = UnixFileMode.GroupRead | UnixFileMode.GroupWrite;
    private const UnixFileMode GroupDirectoryMode = GroupFileMode | UnixFileMode.GroupExecute | UnixFileMode.SetGroup;
    private const UnixFileMode InheritableFileMode = GroupFileMode | UnixFileMode.OtherRead;

    /// <summary>Creates a directory and its missing parents, and makes their names durable.</summary>
    /// <exception cref="IOException">The disk is full, read-only or failed, or the path contains a file.</exception>
    /// <exception cref="UnauthorizedAccessException">The parent is not writable.</exception>
    public static void CreateDirectory(string path, FileAudience audience = FileAudience.OwnerAndGrantedGroup)
    {
        var folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (FileProbe.Find(folder)?.Attributes.HasFlag(FileAttributes.Directory) == true || Path.GetDirectoryName(folder) is not { } parent)
        {
            return;
        }

        CreateDirectory(parent, audience);
        if (OperatingSystem.IsWindows())
        {
            WindowsAcl.CreateDirectory(folder, parent, audience);
            return;
        }

        var granted = FindGrantedMode(parent, audience) & GroupDirectoryMode;
        Directory.CreateDirectory(folder, OwnerDirectoryMode | granted);

        // Change the mode only if necessary, because that clears the inherited setgid bit unless the user is in the group.
        if (granted != UnixFileMode.None && !File.GetUnixFileMode(folder).HasFlag(granted))
        {
            OverrideUmask(folder, OwnerDirectoryMode | granted);
        }

        DiskSync.FlushDirectory(parent);
    }

    /// <summary>Opens a file without a buffer.</summary>
    /// <param name="mode">A mode that may create the file.</param>
    /// <param name="modelPath">
    /// The file that a new one replaces or supplements. If it exists, the accounts that can read it can also read the new file, so that
    /// their copies stay complete. <see cref="FileAudience.Owner"/> overrides that.
    /// </param>
    /// <exception cref="IOException">The disk is full, read-only or failed, or another program holds the file.</exception>
    /// <exception cref="UnauthorizedAccessException">The file or its directory is not writable.</exception>
    public static FileStream Open(
        string path, FileMode mode, FileAccess access, FileShare share, FileAudience audience = FileAudience.OwnerAndGrantedGroup,
        string? modelPath = null)
    {
        var options = new FileStreamOptions { Mode = mode, Access = access, Share = share, BufferSize = 0 };
        if (OperatingSystem.IsWindows())
        {
            // Data files inherit the ACL of their directory, because SQLite's journals do so whatever the ACL of the database is.
            return audience == FileAudience.Owner ? WindowsAcl.OpenFile(path, options) : new FileStream(path, options);
        }

        var granted = FindGrantedMode(Path.GetDirectoryName(Path.GetFullPath(path))!, audience) & GroupFileMode;
        if (audience != FileAudience.Owner && modelPath is not null && FileProbe.Find(modelPath) is { } model)
        {
            granted |= model.UnixFileMode & InheritableFileMode;
        }

        var needsGrantedMode = granted != UnixFileMode.None && !FileProbe.Exists(path);
        options.UnixCreateMode = OwnerFileMode | granted;
        var file = new FileStream(path, options);
        try
        {
            if (needsGrantedMode)
            {
                OverrideUmask(path, OwnerFileMode | granted);
            }

            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Creates a buffered file for <see cref="FileAudience.Owner"/> that disappears with its stream or its process.</summary>
    /// <exception cref="IOException">The disk is full, read-only or failed, or the file exists.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not writable.</exception>
    public static FileStream CreateTemporary(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite };
        if (OperatingSystem.IsWindows())
        {
            options.Options = FileOptions.DeleteOnClose;
            return WindowsAcl.OpenFile(path, options);
        }

        // On Unix, DeleteOnClose leaves the file behind if the process is killed. An open file stays usable without its name.
        options.UnixCreateMode = OwnerFileMode;
        var file = new FileStream(path, options);
        File.Delete(path);
        return file;
    }

    /// <summary>
    /// Creates an empty file unless it exists. SQLite would create a database that every user can read, but gives its other files the
    /// permissions of the database.
    /// </summary>
    public static void CreateIfMissing(string path)
    {
        if (!FileProbe.Exists(path))
        {
            Open(path, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }
    }

    [UnsupportedOSPlatform("windows")]
    private static UnixFileMode FindGrantedMode(string parent, FileAudience audience)
    {
        var mode = audience == FileAudience.Owner ? UnixFileMode.None : File.GetUnixFileMode(parent);
        return mode.HasFlag(UnixFileMode.SetGroup) ? mode : UnixFileMode.None;
    }

    // The usual umask removes the group's right to write.
    [UnsupportedOSPlatform("windows")]
    private static void OverrideUmask(string path, UnixFileMode mode)
    {
        try
        {
            File.SetUnixFileMode(path, mode);
        }
        catch (Exception error) when (error is UnauthorizedAccessException || DiskErrors.IsUnsupported(error.HResult))
        {
            // Keep the mode as it is: on such a file system, as on SMB, the mount options determine the permissions.
        }
    }
}
