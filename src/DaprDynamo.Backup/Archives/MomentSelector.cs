namespace DaprDynamo.Backup.Archives;

/// <summary>A state that a store can restore: a full backup, or a chain up to one of its increments.</summary>
internal sealed record RestorePoint(BackupName Full, IncrementName? Increment = null)
{
    internal string FileName => Increment?.ToString() ?? Full.ToString();
}

/// <summary>Selects the newest state in a folder or S3 prefix, or the last moment up to a time.</summary>
/// <param name="location">The store's path or URL.</param>
/// <param name="report">Shows a note or a warning.</param>
internal sealed class MomentSelector(
    IBackupStore store, string location, IReadOnlyList<StoredFile> files, Func<string, Task> report, TimeProvider time)
{
    private const int MaxListedSeries = 20;
    private const int MaxComparedBackups = 100;

    private readonly List<StoredBackup> _backups = StoredBackup.FindAll(files);
    private readonly List<IncrementName> _increments = IncrementName.FindAll(files);

    /// <summary>Whether to pass over backups that start no chain, because a standby cannot continue from or to them.</summary>
    internal bool SelectsOnlyChains { get; init; }

    private string Advice => _increments.Count == 0
        ? "Name one backup. 'daprdynamo verify' shows what it contains."
        : $"Add --until, or name one file. A file that ends in {IncrementName.Extension} selects its whole chain.";

    /// <summary>Never chooses between series. After the loss of a cluster, the newest backup may be of its empty replacement.</summary>
    /// <param name="until">The latest acceptable moment; null for the newest state, even if that is of no moment.</param>
    /// <exception cref="ArchiveException">There is no such state, or the user must choose one.</exception>
    internal async Task<RestorePoint> SelectAsync(DateTimeOffset? until, CancellationToken cancellationToken)
    {
        var allSeries = _backups.Select(static each => each.Name).Concat(_increments.Select(static each => each.Full))
            .Select(static name => name.Series).Distinct().ToList();
        if (allSeries.Count == 0)
        {
            throw BadRequest($"'{location}' is no backup, and holds none with a dated name. Name a file.");
        }

        var newest = await allSeries.ToAsyncEnumerable()
            .Select((series, token) => FindNewestAsync(series, until, token)).OfType<RestorePoint>().ToListAsync(cancellationToken);
        if (newest.Count == 0)
        {
            throw BadRequest(await DescribeAvailableMomentsAsync(until!.Value, cancellationToken));
        }

        if (newest.Count > 1)
        {
            await report($"'{location}' holds backups of {newest.Count} clusters or prefixes. The newest of each:");
            foreach (var point in newest.Take(MaxListedSeries))
            {
                await report($"  {store.LocationOf(point.FileName)}");
            }

            throw BadRequest(until is null ? Advice : "Name one of these files instead of --until.");
        }

        if (until is { } latest)
        {
            return await FindMissingMomentAsync(newest[0], latest, cancellationToken) ?? newest[0];
        }

        await CheckNewestAsync(newest[0]);
        return newest[0];
    }

    private static ArchiveException BadRequest(string message) => new(message) { IsBadRequest = true };

    /// <summary>Returns a missing increment that the time may select, so that the restore fails instead of using an older state.</summary>
    /// <param name="found">The last existing state up to <paramref name="until"/>.</param>
    private async Task<RestorePoint?> FindMissingMomentAsync(RestorePoint found, DateTimeOffset until, CancellationToken cancellationToken)
    {
        var moment = found.Increment?.Moment ?? await ReadMomentAsync(found.Full, cancellationToken);
        var next = _increments.FindLast(each => each.Full == found.Full && each.Moment > until);
        if (next is null || moment == until)
        {
            return null;
        }

        try
        {
            var previous = (await new ChainReader(store, found.Full).ReadOriginAsync(next, cancellationToken)).StartedAt;
            return previous > moment ? found with { Increment = new(found.Full, previous) } : null;
        }
        catch (BrokenChainException)
        {
            // Damage after the time must not prevent the restore.
            return null;
        }
    }

    /// <summary>Reads headers only if names cannot decide, because a full backup's name has its start, and not its moment.</summary>
    private async ValueTask<RestorePoint?> FindNewestAsync(string series, DateTimeOffset? until, CancellationToken cancellationToken)
    {
        var increment = _increments.Find(each => each.Full.Series == series && !(each.Moment > until));
        var later = _backups.Where(each => !SelectsOnlyChains || increment is null || each.StartsChain).Select(static each => each.Name)
            .Where(name => name.Series == series && !(name.StartedAt > until))
            .TakeWhile(name => increment is null || increment.Full.Precedes(name));
        foreach (var full in later)
        {
            if (increment is null && until is null)
            {
                return new(full);
            }

            var moment = await ReadMomentAsync(full, cancellationToken) ?? (until is null ? full.StartedAt : null);
            if (moment is not null && !(moment > until))
            {
                return moment < increment?.Moment ? new(increment.Full, increment) : new(full);
            }
        }

        return increment is null ? null : new(increment.Full, increment);
    }

    /// <returns>Null for a backup that is not consistent.</returns>
    private async Task<DateTimeOffset?> ReadMomentAsync(BackupName full, CancellationToken cancellationToken)
    {
        try
        {
            return (await new ChainReader(store, full).ReadOriginAsync(increment: null, cancellationToken)).ConsistentAt;
        }
        catch (BrokenChainException)
        {
            // Let the file be selected, so that its damage is reported instead of an older state being restored silently.
            return full.StartedAt;
        }
    }

    private async Task<string> DescribeAvailableMomentsAsync(DateTimeOffset until, CancellationToken cancellationToken)
    {
        var oldestFirst = _backups.AsEnumerable().Reverse().ToAsyncEnumerable();
        var first = await oldestFirst.Select(async (each, token) => await ReadMomentAsync(each.Name, token))
            .FirstOrDefaultAsync(static moment => moment is not null, cancellationToken);
        var last = _increments is [var increment, ..] ? $", and the last increment's is {MomentText.Of(increment.Moment)}" : "";
        return first is null
            ? $"'{location}' holds no backup of one moment, which --until needs."
            : $"'{location}' holds no moment up to {MomentText.Of(until)}. The first is {MomentText.Of(first.Value)}{last}.";
    }

    /// <summary>Throws if the newest state may not be the one that the user wants.</summary>
    private async Task CheckNewestAsync(RestorePoint point)
    {
        var newest = store.LocationOf(point.FileName);
        var moment = point.Increment?.Moment.UtcDateTime ?? point.Full.StartedAt;
        if (BackupName.IsInFuture(moment, time) && _backups.Count + _increments.Count > 1)
        {
            throw BadRequest($"'{newest}' is dated in the future, so it may not be the newest backup. {Advice}");
        }

        var newestFirst = _backups.SkipWhile(each => each.Name != point.Full).ToList();
        if (newestFirst.Take(MaxComparedBackups).FirstOrDefault(each => Shrinkage.IsSuspicious(each.SizeBytes, newestFirst[0].SizeBytes))
            is { } larger)
        {
            throw BadRequest(
                $"The newest backup, '{store.LocationOf(point.Full.ToString())}', has less than half the size of "
                + $"'{store.LocationOf(larger.Name.ToString())}'. {Advice}");
        }

        await report($"Using the newest backup, {newest}.");
        var index = newestFirst.FindIndex(static each => each.Summary is { Quality: >= BackupQuality.Consistent });
        if (point.Increment is null && index > 0)
        {
            var full = newestFirst[index].Name;
            var consistent = new RestorePoint(full, _increments.Find(each => each.Full == full));
            await report($"Warning: it is not known to be consistent. The newest that is: {store.LocationOf(consistent.FileName)}.");
        }
    }
}
