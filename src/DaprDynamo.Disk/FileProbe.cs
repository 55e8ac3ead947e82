namespace DaprDynamo.Disk;

/// <summary>
/// Looks for files. <see cref="File.Exists"/> returns false after any error, so its caller would replace a file, or report it as lost,
/// because of a failing disk or a missing permission.
/// </summary>
public static class FileProbe
{
    private const FileAttributes Missing = (FileAttributes)(-1);

    /// <summary>Returns the status of the file, directory or link at a path; null if the system says that there is none.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="UnauthorizedAccessException">A directory of the path may not be searched.</exception>
    public static FileInfo? Find(string path)
    {
        var file = new FileInfo(path);
        return file.Attributes == Missing ? null : file;
    }

    /// <summary>Returns whether <see cref="Find"/> finds anything.</summary>
    public static bool Exists(string path) => Find(path) is not null;
}
