namespace DaprDynamo.Portal.Polling;

/// <summary>Repeats one <see cref="PollJob"/> until it is stopped. No exception of the job ends the loop.</summary>
internal sealed class PollLoop : IDisposable
{
    internal static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile PollJob _job;
    private volatile TaskCompletionSource _inputsChanged = new();
    private bool _isFailing;

    internal PollLoop(PollJob job, TimeProvider time, ILogger logger)
    {
        _job = job;
        _time = time;
        _logger = logger;
        Completion = Task.Run(() => RunAsync(_stop.Token));
    }

    /// <summary>Completes, without an exception, when the last run has ended after <see cref="StopAsync"/>.</summary>
    internal Task Completion { get; }

    public void Dispose() => _stop.Dispose();

    /// <summary>Replaces the job for the following runs.</summary>
    internal void Update(PollJob job)
    {
        var hasNewInputs = !Equals(job.Inputs, _job.Inputs);
        _job = job;
        if (hasNewInputs)
        {
            _inputsChanged.TrySetResult();
        }
    }

    /// <summary>Cancels the current run, without waiting for it to end.</summary>
    internal Task StopAsync() => _stop.CancelAsync();

    private async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            // Renew the signal before reading the job, so that inputs that change during the run cause another one.
            _inputsChanged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var pause = await RunOnceAsync(_job, stopping);
            using var endOfPause = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            await Task.WhenAny(_inputsChanged.Task, Task.Delay(pause, _time, endOfPause.Token));
            await endOfPause.CancelAsync();
        }
    }

    private async Task<TimeSpan> RunOnceAsync(PollJob job, CancellationToken stopping)
    {
        try
        {
            var pause = await job.RunAsync(stopping);
            _isFailing = false;
            return pause;
        }
        catch (Exception) when (stopping.IsCancellationRequested)
        {
            return TimeSpan.Zero;
        }
#pragma warning disable CA1031 // Logged and retried, so that an unexpected response cannot stop the portal.
        catch (Exception failure)
        {
            // Log only the first failure, because every retry is likely to fail in the same way.
            if (!_isFailing)
            {
                _logger.LogError(failure, "Failed to {Job}; retrying", job.Name);
            }

            _isFailing = true;
            job.OnFailure?.Invoke();
            return RetryInterval;
        }
#pragma warning restore CA1031
    }
}
