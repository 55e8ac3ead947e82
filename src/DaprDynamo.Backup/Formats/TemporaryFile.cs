using DaprDynamo.Disk;

namespace DaprDynamo.Backup.Formats;

/// <summary>Creates files for data that is too large for memory. They are private, and never outlive the process.</summary>
public static class TemporaryFile
{
    /// <summary>Creates an empty file that is deleted when the stream is disposed.</summary>
    /// <param name="directory">The directory, which must exist.</param>
    /// <exception cref="IOException">The file cannot be created. The message names the directory.</exception>
    public static FileStream Create(string directory)
    {
        try
        {
            return PrivateFiles.CreateTemporary(Path.Combine(directory, $"daprdynamo-{Guid.NewGuid():N}.tmp"));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"Cannot create a temporary file in {directory}: {failure.Message}", failure);
        }
    }
}
