using DaprDynamo.Disk;

namespace DaprDynamo.Backup.Files;

/// <summary>Recognizes and explains the exceptions that mean that a file cannot be read or written.</summary>
internal static class StorageFailure
{
    internal static bool Is(Exception failure) => DiskErrors.IsFileError(failure) || DiskErrors.IsFileTooLarge(failure);

    /// <summary>Returns the cause, as a sentence.</summary>
    internal static string Explain(Exception failure) => failure switch
    {
        FileNotFoundException => "There is no such file.",
        DirectoryNotFoundException => "Its folder does not exist.",
        UnauthorizedAccessException => "Permission is denied.",
        _ when DiskErrors.IsFileTooLarge(failure) => "The file is larger than the file system or 'ulimit -f' allows.",
        _ => $"{failure.Message.TrimEnd('.')}.",
    };
}
