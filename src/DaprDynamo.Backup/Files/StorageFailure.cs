namespace DaprDynamo.Backup.Files;

/// <summary>Recognizes and explains the exceptions that mean that a file cannot be read or written.</summary>
internal static class StorageFailure
{
    internal static bool Is(Exception failure) => failure is IOException or UnauthorizedAccessException || IsFileTooLarge(failure);

    /// <summary>Returns the cause, as a sentence.</summary>
    internal static string Explain(Exception failure) => failure switch
    {
        FileNotFoundException => "There is no such file.",
        DirectoryNotFoundException => "Its folder does not exist.",
        UnauthorizedAccessException => "Permission is denied.",
        _ when IsFileTooLarge(failure) => "The file is larger than the file system or 'ulimit -f' allows.",
        _ => $"{failure.Message.TrimEnd('.')}.",
    };

    /// <summary>Recognizes the Unix error EFBIG, as on FAT32 at 4 GiB. .NET reports it as an invalid argument, without its code.</summary>
    internal static bool IsFileTooLarge(Exception failure) =>
        failure is ArgumentOutOfRangeException && failure.Message.Contains("too large for the file system", StringComparison.Ordinal);
}
