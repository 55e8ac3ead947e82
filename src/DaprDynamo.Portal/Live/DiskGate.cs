namespace DaprDynamo.Portal.Live;

/// <summary>
/// Runs one file operation at a time, and detects a hanging disk. A file operation cannot be interrupted, so it runs on another thread, and
/// callers can stop waiting for it. A hanging disk therefore blocks one thread per gate at most. Thread-safe.
/// </summary>
/// <param name="subject">What the files hold, as the start of a sentence for the log, such as "History".</param>
/// <param name="logger">Logs when the disk starts and stops hanging.</param>
#pragma warning disable CA1001 // The fields hold no timer or handle, and a hanging operation still needs them after the shutdown.
internal sealed class DiskGate(string subject, TimeProvider time, ILogger logger) : IChangeSource
#pragma warning restore CA1001
{
    /// <summary>The duration of one operation from which the disk counts as hanging.</summary>
    internal static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _semaphore = new(1, 1);
    private readonly ChangeNotifier _subscribers = new();
    private volatile CancellationTokenSource _stall = new();

    /// <summary>Whether the running operation has exceeded <see cref="StallTimeout"/>.</summary>
    internal bool IsStalled => _stall.IsCancellationRequested;

    /// <summary>Subscribes to changes of <see cref="IsStalled"/>.</summary>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Runs an operation and waits for it, even if the disk hangs.</summary>
    /// <param name="usesDisk">False if the operation cannot hang. It then runs without a change of thread.</param>
    /// <param name="cancellationToken">Cancels the operation if it has not started yet.</param>
    internal async Task<T> RunAsync<T>(Func<T> operation, bool usesDisk, CancellationToken cancellationToken = default)
    {
        await _semaphore.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // The semaphore can still be granted after a cancellation, when the caller has already given up the operation.
            cancellationToken.ThrowIfCancellationRequested();
            return usesDisk ? await RunMonitoredAsync(operation).ConfigureAwait(false) : operation();
        }
        finally
        {
            _semaphore.Release();
        }
    }

    /// <summary>Like <see cref="RunAsync"/>, but stops waiting if the disk hangs. An operation that has started continues.</summary>
    /// <returns>The operation's result; the type's default value if the disk hangs.</returns>
    internal async Task<T?> RunUnlessStalledAsync<T>(Func<T> operation, bool usesDisk, CancellationToken cancellationToken)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(_stall.Token, cancellationToken);
        try
        {
            return await RunAsync(operation, usesDisk, abandon.Token).WaitAsync(abandon.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return default;
        }
    }

    private async Task<T> RunMonitoredAsync<T>(Func<T> operation)
    {
        var completion = new TaskCompletionSource();
        var timeout = completion.Task.WaitAsync(StallTimeout, time);
        var running = Task.Run(operation);
        await Task.WhenAny(running, timeout).ConfigureAwait(false);
        completion.SetResult();
        if (!running.IsCompleted)
        {
            await ReportStallAsync(running).ConfigureAwait(false);
        }

        return await running.ConfigureAwait(false);
    }

    /// <summary>Releases the waiting callers, and rejects new ones until the operation has ended.</summary>
    private async Task ReportStallAsync(Task running)
    {
        logger.LogWarning("{Subject} is unavailable, because the disk of Portal:DataDirectory is not responding", subject);
        await _stall.CancelAsync().ConfigureAwait(false);
        _subscribers.Notify();

        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        logger.LogInformation("{Subject} is available again", subject);
        _stall = new CancellationTokenSource();
        _subscribers.Notify();
    }
}
