namespace DaprDynamo.Portal.Live;

/// <summary>
/// Builds a new <see cref="PortalSnapshot"/> when the polled data has changed, and notifies the open pages. Derived data, such as the
/// health, is computed here once for all pages.
/// </summary>
public sealed class SnapshotPublisher(LiveStores stores, ClusterHealthCache health, KeyMetricsCache metrics, TimeProvider time)
    : BackgroundService, IChangeSource
{
    private static readonly TimeSpan MinPublishInterval = TimeSpan.FromMilliseconds(250);

    private readonly ChangeNotifier _subscribers = new();
    private readonly Lock _lock = new();
    private volatile PortalSnapshot _current = PortalSnapshot.Empty;
    private long _clusterVersion = -1;
    private long _activityVersion = -1;
    private long _tracesVersion = -1;

    /// <summary>The latest snapshot.</summary>
    public PortalSnapshot Current => _current;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Builds a snapshot now, and notifies the subscribers if it differs from the previous one.</summary>
    internal void Publish()
    {
        lock (_lock)
        {
            var next = Build(_current);
            if (next == _current)
            {
                return;
            }

            _current = next;
        }

        _subscribers.Notify();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var signal = new ChangeSignal();
        using var subscription = stores.Subscribe(signal.Set);
        while (true)
        {
            Publish();
            await Task.Delay(MinPublishInterval, time, stoppingToken);
            await signal.WaitAsync(stoppingToken);
        }
    }

    private PortalSnapshot Build(PortalSnapshot previous)
    {
        var clusterVersion = stores.Cluster.Version;
        var activityVersion = stores.Activity.Version;
        var tracesVersion = stores.Traces.Version;
        var next = previous with
        {
            Cluster = clusterVersion == _clusterVersion ? previous.Cluster : stores.Cluster.Current,
            Health = health.Current,
            Activity = activityVersion == _activityVersion ? previous.Activity : stores.Activity.Read(nodeId: null, time.GetUtcNow()),
            Metrics = metrics.Read().Metrics,
            Hot = stores.Activity.Hot,
            Events = stores.Events.Current,
            Traces = tracesVersion == _tracesVersion ? previous.Traces : stores.Traces.Snapshot(),
        };
        _clusterVersion = clusterVersion;
        _activityVersion = activityVersion;
        _tracesVersion = tracesVersion;
        return next;
    }
}
