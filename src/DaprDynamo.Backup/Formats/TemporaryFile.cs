namespace DaprDynamo.Backup.Formats;

/// <summary>Creates files for data that is too large for memory. They are private, and never outlive the process.</summary>
public static class TemporaryFile
{
    /// <summary>Creates an empty file that is deleted when the stream is disposed.</summary>
    /// <param name="directory">The directory, which must exist.</param>
    /// <exception cref="IOException">The file cannot be created. The message names the directory.</exception>
    public static FileStream Create(string directory)
    {
        var path = Path.Combine(directory, $"daprdynamo-{Guid.NewGuid():N}.tmp");
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite };
        try
        {
            if (OperatingSystem.IsWindows())
            {
                options.Options = FileOptions.DeleteOnClose;
                return new FileStream(path, options);
            }

            // On Unix, DeleteOnClose leaves the file behind if the process is killed. An open file stays usable without its name.
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            var file = new FileStream(path, options);
            File.Delete(path);
            return file;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"Cannot create a temporary file in {directory}: {failure.Message}", failure);
        }
    }
}
