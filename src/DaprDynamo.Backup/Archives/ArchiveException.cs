namespace DaprDynamo.Backup.Archives;

/// <summary>A folder or an S3 prefix could not be used. The message names the location and the cause, in sentences.</summary>
internal sealed class ArchiveException(string message) : Exception(message)
{
    /// <summary>Whether the caller has asked for something that this store cannot give, so that repeating it is useless.</summary>
    internal bool IsBadRequest { get; init; }
}
