using DaprDynamo.Client;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>The number of keys in a folder and all of its subfolders.</summary>
/// <param name="Keys">The keys that were found.</param>
/// <param name="IsExact">False if the folder may have more keys.</param>
internal readonly record struct FolderCount(int Keys, bool IsExact);

/// <summary>
/// Counts the keys of the visible folders, each with a short scan. A listing cannot do that, because it seeks past every folder. Only the
/// page uses the counter, on its synchronization context.
/// </summary>
/// <param name="pages">Reads pages of keys.</param>
/// <param name="time">Measures the age of a count.</param>
internal sealed class FolderCounter(KeyPageReader pages, TimeProvider time) : IChangeSource
{
    /// <summary>The number of keys at which a count stops.</summary>
    internal const int MaxKeys = 2 * KeyPageReader.PageSize;

    /// <summary>The maximum number of requests for one folder. Tombstones can end a page early, or leave it empty.</summary>
    internal const int MaxRequestsPerFolder = 4;

    /// <summary>The maximum number of folders that one call of <see cref="CountAsync"/> scans.</summary>
    internal const int MaxFoldersPerCall = 20;

    /// <summary>The minimum time between two scans of a folder, which limits the cost of one that changes constantly.</summary>
    internal static readonly TimeSpan RecountInterval = TimeSpan.FromSeconds(5);

    private readonly ChangeNotifier _subscribers = new();
    private Dictionary<string, Folder> _folders = new(StringComparer.Ordinal);
    private bool _isCounting;

    /// <summary>A number that changes whenever a count does.</summary>
    internal long Version { get; private set; }

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <returns>The latest count, even if it is stale; null if the folder has not been counted.</returns>
    internal FolderCount? Find(string path) => _folders.GetValueOrDefault(path)?.Count;

    /// <summary>Returns whether a folder's count is missing or stale, or may still become so because a running scan fails.</summary>
    internal bool NeedsCount(string path) => _isCounting || _folders.GetValueOrDefault(path) is null or { IsStale: true };

    /// <summary>Marks the counts that changes may have affected as stale.</summary>
    internal void Invalidate(KeyChanges changes)
    {
        foreach (var (path, folder) in _folders)
        {
            // A write cannot change a count that has reached the limit, so large, busy folders are not scanned repeatedly.
            var ignoresWrites = folder.Count is { Keys: MaxKeys, IsExact: false };
            folder.IsStale = folder.IsStale || changes.HasGap
                || changes.Keys.Any(change => !(change.Value && ignoresWrites) && change.Key.StartsWith(path, StringComparison.Ordinal));
        }
    }

    /// <summary>Counts the folders that have waited longest for it, unless an earlier call is still running.</summary>
    /// <param name="visible">The folders on and near the screen, from top to bottom. The counts of all others are dropped.</param>
    internal async Task CountAsync(IEnumerable<string> visible, CancellationToken cancellationToken)
    {
        if (_isCounting)
        {
            return;
        }

        var folders = visible.Select(path => KeyValuePair.Create(path, _folders.GetValueOrDefault(path) ?? new())).ToList();
        _folders = new(folders, StringComparer.Ordinal);
        _isCounting = true;
        try
        {
            var due = folders.Where(pair => IsDue(pair.Value)).OrderBy(pair => pair.Value.ScannedAt).Take(MaxFoldersPerCall).ToList();
            foreach (var (path, folder) in due)
            {
                await UpdateAsync(path, folder, cancellationToken);
            }
        }
        finally
        {
            _isCounting = false;
        }
    }

    private bool IsDue(Folder folder) => folder.IsStale && (folder.ScannedAt is not { } at || time.GetElapsedTime(at) >= RecountInterval);

    private async Task UpdateAsync(string path, Folder folder, CancellationToken cancellationToken)
    {
        // Clear the mark before the scan, so that a change during the scan causes another one.
        folder.IsStale = false;
        folder.ScannedAt = time.GetTimestamp();
        try
        {
            var (count, hasMissingPartitions) = await ScanAsync(path, cancellationToken);

            // Keep scanning while partitions are missing, because no event announces that they are back.
            folder.IsStale |= hasMissingPartitions;
            if (count != folder.Count)
            {
                folder.Count = count;
                Version++;
                _subscribers.Notify();
            }
        }
        catch (DaprDynamoException)
        {
            folder.IsStale = true;
        }
    }

    private async Task<(FolderCount Count, bool HasMissingPartitions)> ScanAsync(string path, CancellationToken cancellationToken)
    {
        var keys = 0;
        var hasMissingPartitions = false;
        string? after = "";
        for (var requests = 0; after is not null && keys < MaxKeys && requests < MaxRequestsPerFolder; requests++)
        {
            var page = await pages.ReadAsync(path, after, Math.Min(KeyPageReader.PageSize, MaxKeys - keys), cancellationToken);
            keys += page.Keys.Count;
            hasMissingPartitions |= page.MissingPartitions.Count > 0;
            after = page.Next;
        }

        return (new(keys, IsExact: after is null && !hasMissingPartitions), hasMissingPartitions);
    }

    private sealed class Folder
    {
        public FolderCount? Count { get; set; }

        public bool IsStale { get; set; } = true;

        /// <summary>The timestamp at which the latest scan started; null before the first.</summary>
        public long? ScannedAt { get; set; }
    }
}
