using DaprDynamo.Backup.Files;

namespace DaprDynamo.LocalCluster.Backups;

/// <summary>A folder or an S3 prefix that holds backups. Its methods report a failure of the storage as an I/O exception.</summary>
internal interface IBackupStore : IDisposable
{
    /// <summary>Returns the path or URL that selects a file on the command line.</summary>
    string LocationOf(string name);

    Task<IPendingFile> CreateAsync(string name, CancellationToken cancellationToken);

    /// <summary>Opens a file as a stream that can seek.</summary>
    Task<Stream> OpenAsync(string name, CancellationToken cancellationToken);

    /// <summary>Returns the names of all committed files, whether or not they are backups. Subfolders are not searched.</summary>
    Task<List<string>> ListAsync(CancellationToken cancellationToken);

    Task DeleteAsync(string name, CancellationToken cancellationToken);

    /// <summary>Deletes what killed writers have left of the files with the selected names.</summary>
    Task DeleteUnfinishedAsync(Func<string, bool> isSelected, CancellationToken cancellationToken);
}
