namespace DaprDynamo.Portal.Live;

/// <summary>Advances the <see cref="ActivityLog"/> periodically, so that it records the portal's errors even if no node responds.</summary>
internal sealed class ActivityTicker(ActivityLog activity, LiveCluster cluster, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        do
        {
            activity.Advance(time.GetUtcNow(), cluster.Current.Nodes.ContainsKey);
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
