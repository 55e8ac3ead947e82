namespace DaprDynamo.Storage.Maintenance;

/// <summary>Runs a store's background tasks from its opening until its closing.</summary>
internal sealed class BackgroundMaintenance(
    KeyIndexRebuilder rebuilder, SpaceReclaimer reclaimer, RowFilterBuilder filters) : IAsyncDisposable
{
    private readonly CancellationTokenSource _closing = new();
    private Task _running = Task.CompletedTask;

    public KeyIndexRebuilder Rebuilder => rebuilder;

    /// <summary>Starts the tasks. The store's writer threads must be running.</summary>
    public void Start() => _running = Task.WhenAll(
        rebuilder.RunAsync(_closing.Token), reclaimer.RunAsync(_closing.Token), filters.RunAsync(_closing.Token));

    /// <summary>Stops the tasks, and waits for their current steps.</summary>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _closing.Dispose();
    }
}
