using DaprDynamo.Backup.Files;
using DaprDynamo.Disk;

namespace DaprDynamo.Backup.Archives;

/// <summary>Keeps backups in a folder. It never creates the folder, because a missing one may be a volume that is not mounted.</summary>
internal sealed class FolderStore(string folder) : IBackupStore
{
    private const string Partial = ReplacementFile.PartialSuffix;

    public string LocationOf(string name) => Path.Combine(folder, name);

    public Task<IPendingFile> CreateAsync(string name, CancellationToken cancellationToken) =>
        Task.FromResult<IPendingFile>(ReplacementFile.Create(LocationOf(name)));

    public Task<Stream> OpenAsync(string name, CancellationToken cancellationToken) =>
        Task.FromResult<Stream>(File.OpenRead(LocationOf(name)));

    public Task<List<StoredFile>> ListAsync(string prefix, CancellationToken cancellationToken) => Task.FromResult<List<StoredFile>>(
    [
        .. ListAll().Where(file => !IsPartial(file) && file.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(Describe).OfType<StoredFile>(),
    ]);

    public Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        File.Delete(LocationOf(name));
        return Task.CompletedTask;
    }

    public Task<List<UnfinishedFile>> ListUnfinishedAsync(CancellationToken cancellationToken) => Task.FromResult<List<UnfinishedFile>>(
        [.. ListAll().Where(IsPartial).Select(DescribePartial)]);

    public Task DeleteUnfinishedAsync(UnfinishedFile file, CancellationToken cancellationToken)
    {
        try
        {
            File.OpenHandle(file.Id, FileMode.Open, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose).Dispose();
        }
        catch (IOException)
        {
            // A slower job is still writing the file, or has just finished it.
        }

        return Task.CompletedTask;
    }

    public void Dispose()
    {
    }

    /// <returns>Null if a concurrent job has just deleted the file, or it is a link to nothing.</returns>
    private static StoredFile? Describe(FileInfo file)
    {
        var content = file.LinkTarget is null ? FileProbe.Find(file.FullName) : new FileInfo(ReplacementFile.TargetOf(file.FullName));
        return content is { Exists: true } ? new(file.Name, content.Length) : null;
    }

    private static UnfinishedFile DescribePartial(FileInfo file) =>
        new(file.Name[..^Partial.Length], file.FullName) { LastWrittenAt = file.LastWriteTimeUtc };

    private static bool IsPartial(FileInfo file) => file.Name.EndsWith(Partial, StringComparison.Ordinal);

    private IEnumerable<FileInfo> ListAll() => new DirectoryInfo(folder).EnumerateFiles();
}
