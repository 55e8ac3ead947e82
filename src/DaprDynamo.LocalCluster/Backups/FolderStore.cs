using DaprDynamo.Backup.Files;

namespace DaprDynamo.LocalCluster.Backups;

/// <summary>Keeps backups in a folder. It never creates the folder, because a missing one may be a volume that is not mounted.</summary>
internal sealed class FolderStore(string folder) : IBackupStore
{
    private const string Partial = ReplacementFile.PartialSuffix;

    public string LocationOf(string name) => Path.Combine(folder, name);

    public Task<IPendingFile> CreateAsync(string name, CancellationToken cancellationToken) =>
        Task.FromResult<IPendingFile>(ReplacementFile.Create(LocationOf(name)));

    public Task<Stream> OpenAsync(string name, CancellationToken cancellationToken) =>
        Task.FromResult<Stream>(File.OpenRead(LocationOf(name)));

    public Task<List<string>> ListAsync(CancellationToken cancellationToken) =>
        Task.FromResult(ListAll().FindAll(static name => !IsPartial(name)));

    public Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        File.Delete(LocationOf(name));
        return Task.CompletedTask;
    }

    public Task DeleteUnfinishedAsync(Func<string, bool> isSelected, CancellationToken cancellationToken)
    {
        foreach (var name in ListAll().Where(name => IsPartial(name) && isSelected(name[..^Partial.Length])))
        {
            DeleteUnlessInUse(LocationOf(name));
        }

        return Task.CompletedTask;
    }

    public void Dispose()
    {
    }

    private static void DeleteUnlessInUse(string path)
    {
        try
        {
            File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose).Dispose();
        }
        catch (IOException)
        {
            // A slower job is still writing the file, or has just finished it.
        }
    }

    private static bool IsPartial(string name) => name.EndsWith(Partial, StringComparison.Ordinal);

    private List<string> ListAll() => [.. new DirectoryInfo(folder).EnumerateFiles().Select(static file => file.Name)];
}
