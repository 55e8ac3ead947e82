using DaprDynamo.Portal.Polling;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.Portal.Tests.Polling;

/// <summary>Runs poll sources on the real scheduler, in real time, until it is disposed.</summary>
internal sealed class RunningPolls : IAsyncDisposable
{
    private readonly PollScheduler _scheduler;

    private RunningPolls(IPollSource[] sources) => _scheduler = new(sources, TimeProvider.System, NullLogger<PollScheduler>.Instance);

    public async ValueTask DisposeAsync()
    {
        await _scheduler.StopAsync(CancellationToken.None).WithTimeoutAsync();
        _scheduler.Dispose();
    }

    internal static async Task<RunningPolls> StartAsync(params IPollSource[] sources)
    {
        var polls = new RunningPolls(sources);
        await polls._scheduler.StartAsync(CancellationToken.None);
        return polls;
    }
}
