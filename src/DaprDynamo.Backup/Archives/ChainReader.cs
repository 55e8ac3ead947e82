using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;

namespace DaprDynamo.Backup.Archives;

/// <summary>A chain that has been verified up to a moment.</summary>
/// <param name="Content">A temporary backup of that moment, or an increment that leads to it. The caller disposes of it.</param>
/// <param name="Moments">The moments of the files that were merged, oldest first.</param>
/// <param name="HasShrunk">Whether the state has under half of the full backup's keys.</param>
internal sealed record MergedChain(Stream Content, IReadOnlyList<DateTimeOffset> Moments, bool HasShrunk);

/// <summary>A file of a chain is missing, is damaged, or belongs to another chain.</summary>
/// <param name="increment">The file; null for the full backup.</param>
internal sealed class BrokenChainException(string message, IncrementName? increment) : Exception(message)
{
    internal IncrementName? Increment => increment;
}

/// <summary>
/// Reads a chain from an increment back to its start, because each file names only the one before it. It fetches each file once, and
/// ignores other branches.
/// </summary>
internal sealed class ChainReader(IBackupStore store, BackupName full)
{
    /// <summary>Verifies the files, and merges them into one, in constant memory.</summary>
    /// <param name="files">The store's listing.</param>
    /// <param name="last">The last increment; null for the full backup.</param>
    /// <param name="since">A moment of the chain, to merge only the later changes; null for the whole state.</param>
    /// <exception cref="BrokenChainException">A file is unusable.</exception>
    /// <exception cref="ArchiveException">The chain lacks the moment <paramref name="since"/>, or a file could not be read.</exception>
    internal async Task<MergedChain> MergeAsync(
        IReadOnlyList<StoredFile> files, IncrementName? last, DateTimeOffset? since, CancellationToken cancellationToken)
    {
        using var spool = new EntrySpool(CreateTemporaryFile) { IsNewestFirst = true };
        var whole = since is null ? await ReadAsync(increment: null, entry => spool.AddScanned([entry]), cancellationToken) : null;
        var start = whole?.Origin ?? await ReadOriginAsync(increment: null, cancellationToken);
        spool.CompleteScan();
        var links = await ReadLinksAsync(files, new(start, whole?.Info!.Checksum, since, last), spool.AddChange, cancellationToken);
        var end = links.FirstOrDefault() ?? start;
        var origin = start with { ConsistentAt = last?.Moment ?? start.ConsistentAt, Position = end.Position, Interval = end.Interval };
        var content = CreateTemporaryFile();
        try
        {
            var merged = await (since is { } from
                ? BackupFileWriter.WriteAllAsync(
                    content, origin with { StartedAt = from, Predecessor = "" }, spool.ReadChanges(), cancellationToken)
                : BackupFileWriter.WriteAllAsync(content, origin, spool.ReadStateAt(origin.ConsistentAt!.Value), cancellationToken));
            content.Position = 0;
            var moments = links.Append(start).Select(static each => each.ConsistentAt!.Value).Where(moment => !(moment <= since));
            return new(content, [.. moments.Reverse()], whole is not null && Shrinkage.IsSuspicious(whole.KeyCount, merged.KeyCount));
        }
        catch
        {
            await content.DisposeAsync();
            throw;
        }
    }

    /// <summary>Reads one whole file.</summary>
    /// <param name="increment">Null for the full backup.</param>
    /// <inheritdoc cref="MergeAsync" path="/exception"/>
    internal async Task<BackupInfo> VerifyAsync(IncrementName? increment, CancellationToken cancellationToken) =>
        (await ReadAsync(increment, Ignore, cancellationToken)).Info!;

    /// <summary>Reads every file up to an increment, without temporary space.</summary>
    /// <inheritdoc cref="MergeAsync" path="/exception"/>
    internal async Task VerifyAllAsync(IReadOnlyList<StoredFile> files, IncrementName last, CancellationToken cancellationToken)
    {
        var whole = await ReadAsync(increment: null, Ignore, cancellationToken);
        await ReadLinksAsync(files, new(whole.Origin!, whole.Info!.Checksum, Since: null, last), Ignore, cancellationToken);
    }

    /// <summary>Reads the start of one file.</summary>
    /// <inheritdoc cref="VerifyAsync"/>
    internal Task<BackupOrigin> ReadOriginAsync(IncrementName? increment, CancellationToken cancellationToken) => UseAsync(
        increment, () => store.OpenAsync(NameOf(increment), cancellationToken), reader => reader.ReadOriginAsync(cancellationToken));

    private static FileStream CreateTemporaryFile() => TemporaryFile.Create(Path.GetTempPath());

    private static void Ignore(Entry entry)
    {
    }

    /// <returns>The origins of the increments, newest first.</returns>
    private async Task<List<BackupOrigin>> ReadLinksAsync(
        IReadOnlyList<StoredFile> files, Segment segment, Action<Entry> add, CancellationToken cancellationToken)
    {
        var (start, checksum, since, last) = segment;
        var first = start.ConsistentAt ?? throw Broken(increment: null, "It is not a consistent backup.");
        var (from, moment) = (since ?? first, last?.Moment ?? first);
        var candidates = IncrementName.FindAll(files).Where(each => each.Full == full && each.Moment > from && each.Moment <= moment);
        await using var fetcher = new IncrementFetcher(store, candidates, cancellationToken);
        var links = new List<BackupOrigin>();
        while (from >= first && moment > from)
        {
            var link = new IncrementName(full, moment);
            var file = await ReadAsync(link, () => fetcher.OpenAsync(link), add, cancellationToken);
            var header = file.Origin!;
            var isOwn = (header.ClusterId, header.Prefix, header.ConsistentAt) == (start.ClusterId, start.Prefix, moment);
            if (!isOwn || header.Predecessor is null || header.StartedAt < first || header.StartedAt >= moment)
            {
                throw Broken(link, "The file belongs to another chain.");
            }

            RequireLink(links.LastOrDefault(), link, file.Info!.Checksum);
            links.Add(header);
            moment = header.StartedAt;
        }

        if (since is not null && moment != since)
        {
            throw new ArchiveException(
                $"{MomentText.Of(from)} is not a moment of the selected chain, which runs from {MomentText.Of(first)} to "
                + $"{MomentText.Of(last?.Moment ?? first)}. 'daprdynamo verify' lists them. "
                + "To bring the target to this chain, restore once with --delete-extra instead of --since.")
            {
                IsBadRequest = true,
            };
        }

        RequireLink(checksum is null ? null : links.LastOrDefault(), previous: null, checksum);
        return links;
    }

    private void RequireLink(BackupOrigin? next, IncrementName? previous, string? checksum)
    {
        if (next is not null && next.Predecessor != checksum)
        {
            throw Broken(
                new(full, next.ConsistentAt!.Value),
                $"The file does not continue '{store.LocationOf(NameOf(previous))}', so one of them belongs to another chain.");
        }
    }

    private Task<BackupFileReader> ReadAsync(IncrementName? increment, Action<Entry> add, CancellationToken cancellationToken) =>
        ReadAsync(increment, () => store.OpenAsync(NameOf(increment), cancellationToken), add, cancellationToken);

    /// <returns>The reader, at the end of the file.</returns>
    private Task<BackupFileReader> ReadAsync(
        IncrementName? increment, Func<Task<Stream>> open, Action<Entry> add, CancellationToken cancellationToken) => UseAsync(
        increment,
        open,
        async reader =>
        {
            await foreach (var entry in reader.ReadAsync(cancellationToken))
            {
                add(entry);
            }

            return reader;
        });

    private async Task<T> UseAsync<T>(IncrementName? increment, Func<Task<Stream>> open, Func<BackupFileReader, Task<T>> read)
    {
        try
        {
            await using var file = await open();
            return await read(new(file, isIncrement: increment is not null));
        }
        catch (FileNotFoundException)
        {
            throw Broken(increment, "The file is missing.");
        }
        catch (BackupFileException invalid)
        {
            throw Broken(increment, invalid.Message);
        }
        catch (Exception failure) when (StorageFailure.Is(failure))
        {
            throw new ArchiveException($"Cannot read '{store.LocationOf(NameOf(increment))}'. {StorageFailure.Explain(failure)}");
        }
    }

    private string NameOf(IncrementName? increment) => increment?.ToString() ?? full.ToString();

    private BrokenChainException Broken(IncrementName? increment, string reason) =>
        new($"The chain breaks at '{store.LocationOf(NameOf(increment))}'. {reason}", increment);

    /// <summary>The increments after <paramref name="Since"/>, or after the full backup, up to <paramref name="Last"/>.</summary>
    /// <param name="Start">The full backup's origin.</param>
    /// <param name="Checksum">The full backup's checksum; null if only its origin has been read.</param>
    private sealed record Segment(BackupOrigin Start, string? Checksum, DateTimeOffset? Since, IncrementName? Last);
}
