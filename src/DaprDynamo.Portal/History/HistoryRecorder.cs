using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.History;

/// <summary>
/// Saves <see cref="PortalHistory"/> periodically and at shutdown. It has its own loop, so a slow disk never delays the polling of nodes.
/// </summary>
internal sealed class HistoryRecorder(
    PortalHistory history, SnapshotPublisher publisher, TimeProvider time, ILogger<HistoryRecorder> logger)
    : BackgroundService
{
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FinalSaveTimeout = TimeSpan.FromSeconds(10);

    private bool _isFailing;

    // The host starts this service before the publisher, so an incident that was in progress at the last shutdown can continue.
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        var (clusterId, incidents) = await history.LoadIncidentsAsync(cancellationToken);
        publisher.RestoreIncidents(clusterId, incidents);
        await base.StartAsync(cancellationToken);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        // Limit the wait for the final save, so that a hanging disk does not use up the host's time for shutting down.
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(FinalSaveTimeout);
        await base.StopAsync(deadline.Token);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(SaveInterval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                await SaveAsync(isFinal: false);
            }
        }
        finally
        {
            await SaveAsync(isFinal: true);
        }
    }

    private async Task SaveAsync(bool isFinal)
    {
        try
        {
            await history.SaveAsync(publisher.Current, isFinal);
            _isFailing = false;
        }
#pragma warning disable CA1031 // Logged and retried, because an unhandled exception would stop the portal.
        catch (Exception failure)
        {
            if (!_isFailing)
            {
                logger.LogError(failure, "Failed to save history; retrying");
            }

            _isFailing = true;
        }
#pragma warning restore CA1031
    }
}
