using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Following;

/// <summary>
/// One chain of a <see cref="BackupFollower"/>. It appends increments in the background, until it ends or is disposed of. It also ends if
/// one of its files disappears or changes its size, because no later moment could be restored.
/// </summary>
internal sealed class FollowedChain(IBackupStore store, BackupName full, FollowOptions options, IFollowLog log)
    : IChainWriter, IAsyncDisposable
{
    // A long chain is listed less often, so that the check costs about 30 KB of traffic per interval.
    private const int ListedFilesPerInterval = 100;

    // Each attempt to verify an earlier run's files may download all of them.
    private const int IntervalsPerVerification = 15;

    private readonly CancellationTokenSource _end = new(Timeout.InfiniteTimeSpan, options.Time);
    private readonly BackupArchive _archive = new(store, log.NoteAsync);

    // A size is null until the file has been listed.
    private readonly Dictionary<string, long?> _fileSizes = new(StringComparer.Ordinal) { [full.ToString()] = null };
    private volatile BackupInfo? _last;
    private volatile string? _damage;
    private Task _verification = Task.CompletedTask;
    private volatile Func<Task>? _verify;
    private int _intervalCount;
    private int _intervalsSinceListing;
    private bool _hasOversizedKeys;

    public bool IsReady => _last is not null;

    /// <summary>Whether the chain has been found up to date, or has saved an increment, at least once.</summary>
    internal bool HasWorked { get; private set; }

    /// <summary>Completes with the reason why the chain lacks the latest changes, or with null after its last increment.</summary>
    internal Task<string?> Ended { get; private set; } = null!;

    /// <summary>Starts to read the change logs from a moment. Increments wait for <see cref="AppendTo"/>.</summary>
    /// <param name="stopping">Requests the last increment.</param>
    internal void Follow(ChainSource source, DateTimeOffset moment, string position, CancellationToken stopping)
    {
        Ended = RunAsync();

        async Task<string?> RunAsync()
        {
            await Task.Yield();
            try
            {
                var recorder = new ChainRecorder(source, this, options.Source) { Interval = options.Interval };
                var failure = await recorder.RunAsync(moment, position, stopping, _end.Token);
                if (failure is null)
                {
                    await _verification;
                    await CheckAsync(RequireAllFilesAsync);
                }

                return failure ?? _damage;
            }
            catch (OperationCanceledException) when (_end.IsCancellationRequested)
            {
                return _damage ?? $"The time has run out. {log.LastObstacle}".TrimEnd();
            }
        }
    }

    /// <param name="last">The chain's last file, which has been verified.</param>
    internal void AppendTo(BackupInfo last)
    {
        _hasOversizedKeys |= last.OversizedKeys.Count > 0;
        _last = last;
    }

    /// <summary>Adopts an earlier run's increments. It reads them in the background, which may take longer than the logs last.</summary>
    /// <param name="files">The store's listing.</param>
    internal void Adopt(IReadOnlyList<StoredFile> files, IncrementName last)
    {
        foreach (var file in files.Where(each => IncrementName.Parse(each.Name)?.Full == full))
        {
            _fileSizes[file.Name] = file.SizeBytes;
        }

        _verify = async () =>
        {
            await Task.Yield();
            await new ChainReader(store, full).VerifyAllAsync(files, last, _end.Token);
            _verify = null;
        };
        _verification = CheckAsync(_verify);
    }

    /// <summary>Limits the time for the last increment.</summary>
    internal void EndAfter(TimeSpan timeout) => _end.CancelAfter(timeout);

    public async Task<string?> TryAppendAsync(Increment increment, CancellationToken cancellationToken)
    {
        // The recorder must continue to read the logs while the file is compressed.
        await Task.Yield();
        var last = _last!;
        var name = new IncrementName(full, increment.Moment);
        var origin = new BackupOrigin(last.ConsistentAt!.Value, last.Prefix, last.ClusterId)
        {
            ConsistentAt = increment.Moment,
            Position = increment.Position,
            Predecessor = last.Checksum,
            Interval = options.Interval,
        };
        try
        {
            AppendTo(await _archive.AddIncrementAsync(name, origin, increment.Changes, cancellationToken));
        }
        catch (ArchiveException failure)
        {
            return failure.Message;
        }

        _fileSizes[name.ToString()] = null;
        await log.PrintSavedAsync(store.LocationOf(name.ToString()), _last!, isIncrement: true);
        return null;
    }

    public async Task ReportSavedAsync(TimeSpan age, CancellationToken cancellationToken)
    {
        _intervalCount++;
        if (_intervalCount % IntervalsPerVerification == 0 && _verification.IsCompleted && _verify is { } verify)
        {
            _verification = CheckAsync(verify);
        }

        _intervalsSinceListing++;
        if (_intervalsSinceListing * ListedFilesPerInterval >= _fileSizes.Count)
        {
            await CheckAsync(RequireAllFilesAsync);
        }

        cancellationToken.ThrowIfCancellationRequested();
        HasWorked = true;
        await (_hasOversizedKeys ? Task.CompletedTask : log.ReportBackupAsync(_last!, age, cancellationToken));
    }

    public async ValueTask DisposeAsync()
    {
        _end.CancelHere();
        await Ended.QuietlyAsync();
        await _verification.QuietlyAsync();
        _end.Dispose();
    }

    private async Task RequireAllFilesAsync()
    {
        _intervalsSinceListing = 0;
        var listed = await _archive.ListAsync(full.Stem, _end.Token);
        var sizes = listed.ToDictionary(static file => file.Name, static file => file.SizeBytes, StringComparer.Ordinal);
        foreach (var (name, earlierSizeBytes) in _fileSizes.ToList())
        {
            var isListed = sizes.TryGetValue(name, out var sizeBytes);
            if (!isListed || sizeBytes != (earlierSizeBytes ?? sizeBytes))
            {
                var damage = isListed ? "has changed its size" : "is missing";
                throw new BrokenChainException($"'{store.LocationOf(name)}' {damage}.", IncrementName.Parse(name));
            }

            _fileSizes[name] = sizeBytes;
        }
    }

    /// <summary>Ends the chain if a check finds it broken.</summary>
    private async Task CheckAsync(Func<Task> check)
    {
        try
        {
            await check();
        }
        catch (BrokenChainException broken)
        {
            _damage = broken.Message;
            _end.CancelHere();
        }
        catch (ArchiveException unreadable)
        {
            await log.NoteAsync($"Warning: the chain could not be verified. {unreadable.Message}");
        }
    }
}
