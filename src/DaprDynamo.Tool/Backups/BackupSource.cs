using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Backups;

/// <summary>Which state of a folder or S3 prefix to read.</summary>
internal sealed record MomentOptions
{
    /// <summary>The latest acceptable moment; null for the newest.</summary>
    internal DateTimeOffset? Until { get; init; }

    /// <summary>A moment that has been restored already, to read only the later changes; null for the whole state.</summary>
    internal DateTimeOffset? Since { get; init; }

    /// <summary>Whether to read the last intact moment of a broken chain, instead of failing.</summary>
    internal bool Salvages { get; init; }
}

/// <summary>
/// The backup that an argument selects: a file, standard input, an S3 object, or a state in a folder or S3 prefix. A chain is merged into a
/// temporary backup, so that readers need not know about increments.
/// </summary>
internal sealed class BackupSource(Terminal terminal, string path, MomentOptions options) : IAsyncDisposable
{
    private IBackupStore? _store;
    private List<StoredFile> _files = [];

    /// <summary>The path or URL of the backup itself, or of a chain's last file.</summary>
    internal string Location { get; private set; } = path;

    internal Stream Content { get; private set; } = Stream.Null;

    /// <summary>The moments of the chain that was merged, oldest first; empty for a single file.</summary>
    internal IReadOnlyList<DateTimeOffset> Moments { get; private set; } = [];

    /// <summary>Why an earlier moment of a chain was salvaged; null if none was.</summary>
    internal string? Damage { get; private set; }

    /// <summary>Whether the newest moment, which the user has not chosen, has under half of its full backup's keys.</summary>
    internal bool HasShrunk { get; private set; }

    /// <exception cref="ToolException">The argument is no backup, or the backup cannot be opened.</exception>
    /// <exception cref="ArchiveException">The folder or prefix has no such state, or the user must choose one.</exception>
    internal static async Task<BackupSource> OpenAsync(
        Terminal terminal, string path, S3Settings s3, MomentOptions options, CancellationToken cancellationToken)
    {
        var source = new BackupSource(terminal, path, options);
        try
        {
            source.Content = await source.OpenContentAsync(s3, cancellationToken);
            return source;
        }
        catch (Exception failure)
        {
            await source.DisposeAsync();
            if (StorageFailure.Is(failure))
            {
                throw new ToolException($"Cannot read '{source.Location}'. {StorageFailure.Explain(failure)}");
            }

            throw;
        }
    }

    /// <summary>Copies content that cannot seek to a temporary file, because a restore reads it several times.</summary>
    /// <exception cref="ToolException">The content cannot be read or stored.</exception>
    internal async Task MakeSeekableAsync(CancellationToken cancellationToken)
    {
        if (Content is { CanSeek: true, Position: 0 })
        {
            return;
        }

        await using var original = Content;
        try
        {
            Content = TemporaryFile.Create(Path.GetTempPath());

            // A read of a stalled pipe cannot be cancelled.
            await original.CopyToAsync(Content, cancellationToken).WaitAsync(cancellationToken);
            Content.Position = 0;
        }
        catch (Exception failure) when (StorageFailure.Is(failure))
        {
            throw new ToolException($"Cannot copy '{Location}' to {Path.GetTempPath()}. {StorageFailure.Explain(failure)}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Content.DisposeAsync();
        _store?.Dispose();
    }

    private static void RejectOption(string name, DateTimeOffset? value)
    {
        if (value is not null)
        {
            throw new ToolException($"{name} applies only to a folder, or to s3://BUCKET/PREFIX.", ExitCodes.BadArguments);
        }
    }

    private async Task<Stream> OpenContentAsync(S3Settings settings, CancellationToken cancellationToken)
    {
        var url = S3Url.Parse(Location);
        if (IncrementName.Parse(Path.GetFileName(Location)) is { } increment)
        {
            _store = url is null
                ? new FolderStore(Path.GetDirectoryName(Path.GetFullPath(Location))!)
                : new S3Store(url with { Key = url.Key[..^increment.ToString().Length] }, settings);
            RejectOption("--until", options.Until);
            _files = await _store.ListAsync(prefix: "", cancellationToken);
            return await OpenAsync(new(increment.Full, increment), isChosen: true, cancellationToken);
        }

        if (url is not null)
        {
            var s3 = new S3Store(url, settings);
            _store = s3;

            // List before anything else, because rights to 'shop/*' do not cover the object 'shop'.
            var isObject = url.Key.EndsWith(BackupName.Extension, StringComparison.Ordinal);
            _files = isObject ? [] : await s3.ListAsync(prefix: "", cancellationToken);
            if (url.IsFolder || _files.Count > 0)
            {
                return await SelectAsync(cancellationToken);
            }

            try
            {
                Content = await s3.OpenAsync(url, cancellationToken);
            }
            catch (FileNotFoundException)
            {
                throw new ToolException($"'{Location}' is no backup, and holds none.", ExitCodes.BadArguments);
            }
        }
        else if (Location != DataFiles.StandardStream && Directory.Exists(Location))
        {
            _store = new FolderStore(Location);
            _files = await _store.ListAsync(prefix: "", cancellationToken);
            return await SelectAsync(cancellationToken);
        }
        else
        {
            Content = await DataFiles.OpenInputAsync(terminal, Location, cancellationToken);
        }

        RejectOption("--until", options.Until);
        RejectOption("--since", options.Since);
        return Content;
    }

    private async Task<Stream> SelectAsync(CancellationToken cancellationToken)
    {
        var selector = new MomentSelector(_store!, Location, _files, terminal.WriteMessageAsync, TimeProvider.System)
        {
            SelectsOnlyChains = options.Since is not null,
        };
        var point = await selector.SelectAsync(options.Until, cancellationToken);
        if (options.Until is not null)
        {
            await terminal.WriteMessageAsync($"Using the last moment up to that time, {_store!.LocationOf(point.FileName)}.");
        }

        return await OpenAsync(point, isChosen: options.Until is not null, cancellationToken);
    }

    private async Task<Stream> OpenAsync(RestorePoint point, bool isChosen, CancellationToken cancellationToken)
    {
        var reader = new ChainReader(_store!, point.Full);
        while (point.Increment is not null || options.Since is not null)
        {
            try
            {
                Location = _store!.LocationOf(point.FileName);
                var merged = await reader.MergeAsync(_files, point.Increment, options.Since, cancellationToken);
                Moments = merged.Moments;
                HasShrunk = merged.HasShrunk && !isChosen;
                return merged.Content;
            }
            catch (BrokenChainException broken)
            {
                point = FindEarlierPoint(point, broken);
                Damage = broken.Message;
            }
        }

        Location = _store!.LocationOf(point.FileName);
        return await _store.OpenAsync(point.FileName, cancellationToken);
    }

    private RestorePoint FindEarlierPoint(RestorePoint point, BrokenChainException broken)
    {
        var hasEarlier = point.Increment is not null && _files.Exists(file => file.Name == point.Full.ToString());
        if (!options.Salvages || !hasEarlier)
        {
            var advice = hasEarlier && options.Since is null ? " Add --salvage to restore what is intact before that point." : "";
            throw new ToolException(options.Salvages ? broken.Message : $"{broken.Message} Nothing was written.{advice}");
        }

        var earlier = IncrementName.FindAll(_files).Find(each => each.Full == point.Full && each.Moment < broken.Increment?.Moment);
        return point with { Increment = earlier };
    }
}
