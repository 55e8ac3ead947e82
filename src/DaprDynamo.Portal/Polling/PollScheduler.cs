namespace DaprDynamo.Portal.Polling;

/// <summary>
/// Runs the portal's recurring work. Each source only says which jobs should exist; the scheduler starts, wakes, retries and stops them.
/// Every job has its own loop, so a node that hangs delays no other job.
/// </summary>
internal sealed class PollScheduler(IEnumerable<IPollSource> sources, TimeProvider time, ILogger<PollScheduler> logger) : BackgroundService
{
    /// <summary>How long it takes at most until a change in a source's list takes effect. It also limits the rate of wake-ups.</summary>
    internal static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, PollLoop> _loops = new(StringComparer.Ordinal);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Listing is a job too, so that a source that throws is logged and retried like any other.
        var listing = new PollJob("schedule the polling of the nodes", async _ =>
        {
            await ApplyAsync([.. sources.SelectMany(source => source.ListJobs())]);
            return TickInterval;
        });
        using var listingLoop = new PollLoop(listing, time, logger);
        await Task.Delay(Timeout.InfiniteTimeSpan, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        await listingLoop.StopAsync();
        await listingLoop.Completion;
        await ApplyAsync([]);
        await Task.WhenAll(_loops.Values.Select(loop => loop.Completion));
        RemoveEndedLoops();
    }

    private async Task ApplyAsync(List<PollJob> jobs)
    {
        // A loop that is still ending keeps its name, so that a job that is listed again cannot overlap with its earlier run.
        RemoveEndedLoops();
        foreach (var name in _loops.Keys.Except(jobs.Select(job => job.Name), StringComparer.Ordinal))
        {
            await _loops[name].StopAsync();
        }

        foreach (var job in jobs)
        {
            if (_loops.TryGetValue(job.Name, out var loop))
            {
                loop.Update(job);
            }
            else
            {
                _loops[job.Name] = new PollLoop(job, time, logger);
            }
        }
    }

    private void RemoveEndedLoops()
    {
        foreach (var (name, loop) in _loops.Where(entry => entry.Value.Completion.IsCompleted).ToList())
        {
            _loops.Remove(name);
            loop.Dispose();
        }
    }
}
