using DaprDynamo.Disk;

namespace DaprDynamo.Backup.Files;

/// <summary>
/// Writes a file under a temporary name, and gives it its real name only once it is complete and on disk. An interrupted writer therefore
/// never leaves an incomplete file under that name, and never destroys the previous one. The temporary name is fixed, so that a repeated
/// command reuses what a killed one left behind. Only the owner may read the file, because it contains the store's data.
/// </summary>
public sealed class ReplacementFile : IPendingFile
{
    /// <summary>The suffix that the file's name has while it is being written.</summary>
    public const string PartialSuffix = ".partial";

    private readonly FileStream _stream;

    // The file to replace; null if the destination is a device or a named pipe, which is written directly.
    private readonly string? _path;
    private bool _isCommitted;

    private ReplacementFile(FileStream stream, string? path)
    {
        _stream = stream;
        _path = path;
    }

    /// <summary>The stream that receives the content. It has no buffer.</summary>
    public Stream Stream => _stream;

    /// <summary>The path under which <see cref="CommitAsync"/> keeps the previous file, which must exist; null to discard it.</summary>
    public string? KeptPath { get; set; }

    /// <summary>Starts to write a file. If the path is a symbolic link, its target is replaced.</summary>
    /// <exception cref="IOException">The path is a folder, its folder does not exist, or another process is writing the file.</exception>
    /// <exception cref="UnauthorizedAccessException">The folder is not writable.</exception>
    public static ReplacementFile Create(string path)
    {
        if (Directory.Exists(path) || Path.EndsInDirectorySeparator(path))
        {
            throw new IOException("The path is a folder. Add a file name.");
        }

        var target = TargetOf(path);
        if (OpenIfDeviceOrPipe(target) is { } device)
        {
            return new ReplacementFile(device, path: null);
        }

        var partial = PrivateFiles.Open(target + PartialSuffix, FileMode.Create, FileAccess.Write, FileShare.None, FileAudience.Owner);
        return new ReplacementFile(partial, target);
    }

    /// <summary>Returns the full path of the file that would be replaced, which differs from the path for a symbolic link.</summary>
    public static string TargetOf(string path) =>
        FileProbe.Find(path) is { } named && named.Attributes.HasFlag(FileAttributes.ReparsePoint) && !IsDevice(named)
            ? (named.ResolveLinkTarget(returnFinalTarget: true) ?? named).FullName
            : Path.GetFullPath(path);

    /// <summary>Returns whether a path names an ordinary file that is not empty, so that replacing it would destroy something.</summary>
    public static bool HasContent(string path) => HasContent(FileProbe.Find(TargetOf(path)));

    /// <summary>Returns whether a stream is the <see cref="Stream"/> of a file that is committed to disk, unlike a pipe.</summary>
    /// <remarks>On Windows, the stream has no name, and needs none: unlike <c>/dev/null</c>, a device there cannot seek.</remarks>
    public static bool IsOrdinaryFile(Stream stream) => stream is FileStream { CanSeek: true } file
        && (OperatingSystem.IsWindows() || file.Name.EndsWith(PartialSuffix, StringComparison.Ordinal));

    /// <summary>Forces the content to disk, replaces the previous file atomically, and forces the new name to disk.</summary>
    /// <exception cref="IOException">The disk is full or failing. The previous file is then unchanged.</exception>
    public async Task CommitAsync()
    {
        if (_path is not null)
        {
            DiskSync.FlushIfSupported(_stream.SafeFileHandle);
        }

        await _stream.DisposeAsync();
        if (_path is not null)
        {
            AtomicFile.Commit(_path + PartialSuffix, _path, KeptPath);
        }

        _isCommitted = true;
    }

    /// <summary>Closes the file, and deletes it unless it was committed.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stream.DisposeAsync();
        if (_path is not null && !_isCommitted)
        {
            AtomicFile.DeleteLeftover(_path + PartialSuffix);
        }
    }

    private static bool IsDevice(FileInfo file) => file.DirectoryName is "/dev" or "/dev/fd" or "/proc/self/fd";

    // .NET does not report the type of a file, but a named pipe has the length 0.
    private static bool HasContent(FileInfo? file) => file is { Exists: true, Length: > 0 } && !IsDevice(file);

    /// <summary>Opens a destination that a rename must not replace, such as <c>/dev/null</c> or a named pipe.</summary>
    /// <returns>Null if the path is an ordinary file, or does not exist.</returns>
    private static FileStream? OpenIfDeviceOrPipe(string path)
    {
        if (FileProbe.Find(path) is not { Exists: true } file || HasContent(file))
        {
            return null;
        }

        var stream = new FileStream(file.FullName, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        if (IsDevice(file) || !stream.CanSeek)
        {
            return stream;
        }

        stream.Dispose();
        return null;
    }
}
