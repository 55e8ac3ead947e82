namespace DaprDynamo.Portal.Polling;

/// <summary>Supplies work to <see cref="PollScheduler"/>.</summary>
internal interface IPollSource
{
    /// <summary>
    /// Returns the jobs that should be running now. The scheduler calls it several times per second, never concurrently, so it must be
    /// cheap.
    /// </summary>
    IEnumerable<PollJob> ListJobs();
}

/// <summary>Work that <see cref="PollScheduler"/> repeats for as long as a source lists it. Runs of one job never overlap.</summary>
/// <param name="Name">Identifies the job, and completes the log message "Failed to ...".</param>
/// <param name="RunAsync">
/// Runs the job once, and returns the pause before the next run, which may be infinite. It is cancelled when the job is no longer listed.
/// </param>
internal sealed record PollJob(string Name, Func<CancellationToken, Task<TimeSpan>> RunAsync)
{
    /// <summary>The state that the job's result depends on. When it no longer equals the previous value, the pause ends early.</summary>
    internal object? Inputs { get; init; }

    /// <summary>Withdraws the job's earlier result after an unexpected exception, so that pages do not show it as current.</summary>
    internal Action? OnFailure { get; init; }

    /// <summary>Creates a job that does not wait for anything.</summary>
    internal static PollJob Every(TimeSpan interval, string name, Action run) => new(name, _ =>
    {
        run();
        return Task.FromResult(interval);
    });
}
