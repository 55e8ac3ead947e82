using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Backups;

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

/// <summary>Follows the links of a chain back from an increment, and then reads its files in order. Other branches are ignored.</summary>
internal sealed class ChainReader(IBackupStore store, BackupName full)
{
    /// <param name="last">The last increment; null for the full backup.</param>
    /// <param name="since">A moment of the chain, to merge only the later changes; null for the whole state.</param>
    /// <exception cref="BrokenChainException">A file is unusable.</exception>
    /// <exception cref="ToolException">The chain lacks the moment <paramref name="since"/>, or a file could not be read.</exception>
    internal async Task<MergedChain> MergeAsync(IncrementName? last, DateTimeOffset? since, CancellationToken cancellationToken)
    {
        var origin = await ReadOriginAsync(increment: null, cancellationToken);
        var links = await FindLinksAsync(origin, last, since, cancellationToken);
        using var merge = new ChainMerge(CreateTemporaryFile);
        var files = new List<BackupInfo>();
        foreach (var link in since is null ? links.Prepend<IncrementName?>(null) : links)
        {
            var isIncrement = link is not null;
            files.Add(await ReadAsync(link, file => merge.AddAsync(file, isIncrement, cancellationToken), cancellationToken));
        }

        var content = CreateTemporaryFile();
        try
        {
            var noChanges = origin with { ConsistentAt = since, Predecessor = "" };
            var merged = await (files.Count == 0
                ? BackupFileWriter.WriteAllAsync(content, noChanges, entries: [], cancellationToken)
                : merge.WriteAsync(content, cancellationToken));
            content.Position = 0;
            var hasShrunk = since is null && Shrinkage.IsSuspicious(files[0].KeyCount, merged.KeyCount);
            return new(content, files.ConvertAll(static file => file.ConsistentAt!.Value), hasShrunk);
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
    internal Task<BackupInfo> VerifyAsync(IncrementName? increment, CancellationToken cancellationToken) => ReadAsync(
        increment, file => new BackupFileReader(file, increment is not null).VerifyAsync(cancellationToken), cancellationToken);

    /// <summary>Reads every file up to an increment, without temporary space.</summary>
    /// <inheritdoc cref="MergeAsync" path="/exception"/>
    internal async Task VerifyAllAsync(IncrementName last, CancellationToken cancellationToken)
    {
        var origin = await ReadOriginAsync(increment: null, cancellationToken);
        var previous = await VerifyAsync(increment: null, cancellationToken);
        foreach (var link in await FindLinksAsync(origin, last, since: null, cancellationToken))
        {
            var header = await ReadOriginAsync(link, cancellationToken);
            previous = header.Predecessor == previous.Checksum ? await VerifyAsync(link, cancellationToken) : throw Foreign(link);
        }
    }

    /// <summary>Reads the start of one file.</summary>
    /// <inheritdoc cref="VerifyAsync"/>
    internal Task<BackupOrigin> ReadOriginAsync(IncrementName? increment, CancellationToken cancellationToken) => ReadAsync(
        increment, file => new BackupFileReader(file, increment is not null).ReadOriginAsync(cancellationToken), cancellationToken);

    private static FileStream CreateTemporaryFile() => TemporaryFile.Create(Path.GetTempPath());

    /// <returns>The increments after <paramref name="since"/>, or after the full backup, oldest first.</returns>
    private async Task<List<IncrementName>> FindLinksAsync(
        BackupOrigin origin, IncrementName? last, DateTimeOffset? since, CancellationToken cancellationToken)
    {
        var first = origin.ConsistentAt ?? throw Broken(increment: null, "It is not a consistent backup.");
        var links = new List<IncrementName>();
        var moment = last?.Moment ?? first;
        while (moment != first && moment != since)
        {
            var link = new IncrementName(full, moment);
            var header = await ReadOriginAsync(link, cancellationToken);
            var isOwn = (header.ClusterId, header.Prefix, header.ConsistentAt) == (origin.ClusterId, origin.Prefix, moment);
            if (!isOwn || header.Predecessor is null || header.StartedAt < first || header.StartedAt >= moment)
            {
                throw Foreign(link);
            }

            links.Add(link);
            moment = header.StartedAt;
        }

        if (since is { } unknown && moment != since)
        {
            throw new ToolException(
                $"{MomentText.Of(unknown)} is not a moment of the selected chain, which has {links.Count + 1:N0} from "
                + $"{MomentText.Of(first)} to {MomentText.Of(last?.Moment ?? first)}. 'daprdynamo verify' lists them. "
                + "To bring the target to this chain, restore once with --delete-extra instead of --since.",
                ExitCodes.BadArguments);
        }

        links.Reverse();
        return links;
    }

    private async Task<T> ReadAsync<T>(IncrementName? increment, Func<Stream, Task<T>> read, CancellationToken cancellationToken)
    {
        try
        {
            await using var file = await store.OpenAsync(NameOf(increment), cancellationToken);
            return await read(file);
        }
        catch (FileNotFoundException)
        {
            throw Broken(increment, "The file is missing.");
        }
        catch (BackupFileException invalid)
        {
            throw Broken(increment, invalid.Message);
        }
        catch (Exception failure) when (DataFiles.IsStorageFailure(failure))
        {
            throw new ToolException($"Cannot read '{store.LocationOf(NameOf(increment))}'. {DataFiles.Explain(failure)}");
        }
    }

    private string NameOf(IncrementName? increment) => increment?.ToString() ?? full.ToString();

    private BrokenChainException Foreign(IncrementName link) => Broken(link, ChainMerge.ForeignFileReason);

    private BrokenChainException Broken(IncrementName? increment, string reason) =>
        new($"The chain breaks at '{store.LocationOf(NameOf(increment))}'. {reason}", increment);
}
