using DaprDynamo.LocalCluster.Output;
using DaprDynamo.LocalCluster.Transfers;

namespace DaprDynamo.LocalCluster.Backups;

/// <summary>The backup that an argument selects: a file, standard input, an S3 object, or the newest in a folder or S3 prefix.</summary>
internal sealed class BackupSource : IAsyncDisposable
{
    private const int MaxListedSeries = 20;
    private const int MaxComparedBackups = 100;

    private IBackupStore? _store;

    private BackupSource(string location) => Location = location;

    /// <summary>The path or URL of the backup itself.</summary>
    internal string Location { get; private set; }

    internal Stream Content { get; private set; } = Stream.Null;

    /// <exception cref="ToolException">The argument selects no backup, or the backup cannot be opened.</exception>
    internal static async Task<BackupSource> OpenAsync(Terminal terminal, string path, S3Settings s3, CancellationToken cancellationToken)
    {
        var source = new BackupSource(path);
        try
        {
            source.Content = await source.OpenContentAsync(terminal, s3, cancellationToken);
            return source;
        }
        catch (Exception failure)
        {
            await source.DisposeAsync();
            if (DataFiles.IsStorageFailure(failure))
            {
                throw new ToolException($"Cannot read '{source.Location}'. {DataFiles.Explain(failure)}");
            }

            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Content.DisposeAsync();
        _store?.Dispose();
    }

    private async Task<Stream> OpenContentAsync(Terminal terminal, S3Settings settings, CancellationToken cancellationToken)
    {
        if (S3Url.Parse(Location) is { } url)
        {
            var s3 = new S3Store(url, settings);
            _store = s3;
            var named = url.IsFolder ? null : await s3.OpenIfExistsAsync(url, cancellationToken);
            return named ?? await OpenNewestAsync(terminal, s3, cancellationToken);
        }

        if (Location != DataFiles.StandardStream && Directory.Exists(Location))
        {
            _store = new FolderStore(Location);
            return await OpenNewestAsync(terminal, _store, cancellationToken);
        }

        return await DataFiles.OpenInputAsync(terminal, Location, cancellationToken);
    }

    /// <summary>Never chooses between series. After the loss of a cluster, the newest backup may be of its empty replacement.</summary>
    private async Task<Stream> OpenNewestAsync(Terminal terminal, IBackupStore store, CancellationToken cancellationToken)
    {
        var all = StoredBackup.FindAll(await store.ListAsync(cancellationToken));
        List<string> newest = [.. all.DistinctBy(static each => each.Name.Series).Select(static each => each.Name.ToString())];
        if (newest.Count == 0)
        {
            throw new ToolException($"'{Location}' is no backup, and holds none with a dated name. Name a file.", ExitCodes.BadArguments);
        }

        if (newest.Count > 1)
        {
            await terminal.WriteMessageAsync($"'{Location}' holds backups of {newest.Count} clusters or prefixes. The newest of each:");
            foreach (var name in newest.Take(MaxListedSeries))
            {
                await terminal.WriteMessageAsync($"  {store.LocationOf(name)}");
            }

            throw new ToolException("Name one backup. 'daprdynamo verify' shows what it contains.", ExitCodes.BadArguments);
        }

        if (FindDoubt(store, all) is { } doubt)
        {
            throw new ToolException($"{doubt} Name one backup. 'daprdynamo verify' shows what it contains.", ExitCodes.BadArguments);
        }

        Location = store.LocationOf(newest[0]);
        await terminal.WriteMessageAsync($"Using the newest backup, {Location}.");
        if (all.FindIndex(static each => each.Summary is { Quality: BackupQuality.Consistent }) is > 0 and var index)
        {
            await terminal.WriteMessageAsync(
                $"Warning: it is not known to be consistent. The newest that is: {store.LocationOf(all[index].Name.ToString())}.");
        }

        return await store.OpenAsync(newest[0], cancellationToken);
    }

    /// <returns>Why the first of the backups may not be the one that the user wants; null if there is no such reason.</returns>
    private static string? FindDoubt(IBackupStore store, List<StoredBackup> newestFirst)
    {
        var newest = store.LocationOf(newestFirst[0].Name.ToString());
        if (newestFirst is [{ Name.IsDatedAhead: true }, _, ..])
        {
            return $"'{newest}' is dated in the future, so it may not be the newest backup.";
        }

        var larger = newestFirst.Take(MaxComparedBackups)
            .FirstOrDefault(each => Shrinkage.IsSuspicious(each.SizeBytes, newestFirst[0].SizeBytes));
        return larger is null
            ? null
            : $"The newest backup, '{newest}', has less than half the size of '{store.LocationOf(larger.Name.ToString())}'.";
    }
}
