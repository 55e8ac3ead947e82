using DaprDynamo.Backup;
using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Files;
using DaprDynamo.Tool.Backups;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>One chain of <c>backup --follow</c>. It appends increments in the background, until it ends or is disposed of.</summary>
internal sealed class FollowedChain(IBackupStore store, BackupName full, TimeSpan interval, BackupReporter reporter, FollowLog log)
    : IChainWriter, IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly BackupArchive _archive = new(store, log.NoteAsync);
    private volatile BackupInfo? _last;
    private Task _check = Task.CompletedTask;
    private bool _hasOversizedKeys;
    private string? _reportFailure;
    private volatile string? _damage;

    public bool IsReady => _last is not null;

    /// <summary>Whether the chain has been found up to date, or has saved an increment, at least once.</summary>
    internal bool HasWorked { get; private set; }

    /// <summary>Completes with the reason why the chain lacks the latest changes, or with null after its last increment.</summary>
    internal Task<string?> Ended { get; private set; } = null!;

    /// <summary>Starts to read the change logs. Increments wait for <see cref="AppendTo"/>.</summary>
    /// <param name="stopping">Requests the last increment.</param>
    internal void Follow(ChainJob job, ChainStart start, CancellationToken stopping) => Ended = Task.Run(
        async () =>
        {
            try
            {
                return await job.FollowAsync(this, start, stopping, _end.Token);
            }
            catch (OperationCanceledException) when (_end.IsCancellationRequested)
            {
                return _damage ?? $"The time has run out. {log.LastObstacle}".TrimEnd();
            }
        },
        CancellationToken.None);

    /// <param name="last">The chain's last file, which has been verified.</param>
    internal void AppendTo(BackupInfo last)
    {
        _hasOversizedKeys |= last.OversizedKeys.Count > 0;
        _last = last;
    }

    /// <summary>Reads the earlier files in the background, which may take longer than the logs last. It ends a broken chain.</summary>
    internal void CheckUpTo(List<StoredFile> files, IncrementName last) =>
        _check = Task.Run(() => CheckAsync(reader => reader.VerifyAllAsync(files, last, _end.Token)));

    /// <summary>Limits the time for the last increment.</summary>
    internal void EndAfter(TimeSpan timeout) => _end.CancelAfter(timeout);

    public Task<string?> TryAppendAsync(Increment increment, CancellationToken cancellationToken) => Task.Run(
        async () =>
        {
            var last = _last!;
            var name = new IncrementName(full, increment.Moment);
            var origin = new BackupOrigin(last.ConsistentAt!.Value, last.Prefix, last.ClusterId)
            {
                ConsistentAt = increment.Moment,
                Position = increment.Position,
                Predecessor = last.Checksum,
                Interval = interval,
            };
            try
            {
                AppendTo(await _archive.AddIncrementAsync(name, origin, increment.Changes, cancellationToken));
            }
            catch (ToolException failure)
            {
                return failure.Message;
            }

            await log.PrintSavedAsync(store.LocationOf(name.ToString()), _last!, isIncrement: true);
            return null;
        },
        cancellationToken);

    public async Task ReportSavedAsync(TimeSpan age, CancellationToken cancellationToken)
    {
        // Cleanup jobs and lifecycle rules delete the oldest file first, so check that one before reporting a usable chain.
        await CheckAsync(async _ =>
        {
            if (await store.ListAsync(full.ToString(), cancellationToken) is [])
            {
                throw new BrokenChainException($"'{store.LocationOf(full.ToString())}' is missing.", increment: null);
            }
        });
        cancellationToken.ThrowIfCancellationRequested();
        HasWorked = true;
        var failure = _hasOversizedKeys ? null : await reporter.ReportIfCompleteAsync(_last!, age, cancellationToken);
        if (failure is not null && failure != _reportFailure)
        {
            await log.NoteAsync(failure);
        }

        _reportFailure = failure;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(Ended, _check).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    /// <summary>Ends the chain if a read finds it broken.</summary>
    private async Task CheckAsync(Func<ChainReader, Task> read)
    {
        try
        {
            await read(new ChainReader(store, full));
        }
        catch (BrokenChainException broken)
        {
            _damage = broken.Message;
            await _end.CancelAsync();
        }
        catch (Exception unreadable) when (unreadable is ToolException or IOException)
        {
            await log.WarnAsync($"the chain could not be verified. {unreadable.Message}");
        }
    }
}
