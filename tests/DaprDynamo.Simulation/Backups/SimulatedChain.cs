using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Backups;

/// <summary>A file of a chain, with the state that a restore of it gives.</summary>
internal sealed record ChainFile(DateTimeOffset Moment, string Position, IReadOnlyList<Entry> State);

/// <summary>The files of a chain. An upload takes time and can fail, even though it is stored.</summary>
/// <param name="beginIncrement">Is called at an increment's first upload. It returns the receiver of the state, if that is stored.</param>
internal sealed class SimulatedChain(RemoteClient client, Random random, ChainFile full, Func<Action<IReadOnlyList<Entry>>> beginIncrement)
    : IChainWriter
{
    private static readonly TimeSpan UploadTimeMean = TimeSpan.FromMilliseconds(100);

    private ChainFile _lastConfirmed = full;
    private ChainFile _newest = full;
    private (Increment Increment, Action<IReadOnlyList<Entry>> Store)? _attempted;

    public bool IsReady => true;

    /// <summary>Returns the file from which a restarted tool continues.</summary>
    internal ChainFile Reopen() => _lastConfirmed = _newest;

    public async Task<string?> TryAppendAsync(Increment increment, CancellationToken cancellationToken)
    {
        var store = _attempted is var (previous, begun) && previous == increment ? begun : beginIncrement();
        _attempted = (increment, store);
        await client.DelayAsync(UploadTimeMean);
        var isConfirmed = random.Chance(0.7);
        if (isConfirmed || random.Chance(0.5))
        {
            _newest = new(increment.Moment, increment.Position, Apply(increment));
            store(_newest.State);
        }

        cancellationToken.ThrowIfCancellationRequested();
        _lastConfirmed = isConfirmed ? _newest : _lastConfirmed;
        return isConfirmed ? null : "The upload has failed.";
    }

    public Task ReportSavedAsync(TimeSpan age, CancellationToken cancellationToken) => Task.CompletedTask;

    private List<Entry> Apply(Increment increment)
    {
        using var spool = new EntrySpool(static () => new MemoryStream());
        spool.AddScanned(_lastConfirmed.State);
        spool.CompleteScan();
        foreach (var change in increment.Changes)
        {
            spool.AddChange(change);
        }

        return [.. spool.ReadStateAt(increment.Moment)];
    }
}
