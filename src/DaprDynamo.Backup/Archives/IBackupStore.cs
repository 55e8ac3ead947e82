using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Archives;

internal sealed record StoredFile(string Name, long SizeBytes);

/// <summary>A file that has not been committed, because its writer is still running or was killed.</summary>
/// <param name="Name">The name that the file would get.</param>
/// <param name="Id">Identifies the content within its store.</param>
internal sealed record UnfinishedFile(string Name, string Id)
{
    /// <summary>In UTC. Null in S3, where finding it out needs another permission.</summary>
    internal DateTime? LastWrittenAt { get; init; }
}

/// <summary>A folder or an S3 prefix that holds backups. Its methods report a failure of the storage as an I/O exception.</summary>
internal interface IBackupStore : IDisposable
{
    /// <summary>Returns the path or URL that selects a file on the command line.</summary>
    string LocationOf(string name);

    Task<IPendingFile> CreateAsync(string name, CancellationToken cancellationToken);

    /// <summary>Opens a file for one reading from its start.</summary>
    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    Task<Stream> OpenAsync(string name, CancellationToken cancellationToken);

    /// <summary>Returns the committed files whose names have a prefix, backups or not. Subfolders are not searched.</summary>
    Task<List<StoredFile>> ListAsync(string prefix, CancellationToken cancellationToken);

    Task DeleteAsync(string name, CancellationToken cancellationToken);

    Task<List<UnfinishedFile>> ListUnfinishedAsync(CancellationToken cancellationToken);

    Task DeleteUnfinishedAsync(UnfinishedFile file, CancellationToken cancellationToken);
}
