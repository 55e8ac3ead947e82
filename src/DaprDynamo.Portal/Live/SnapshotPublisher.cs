using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Builds a new <see cref="PortalSnapshot"/> when the polled data has changed, and notifies the open pages. The stores hold immutable
/// state, so a change is a new instance. Derived data, such as the health, is computed here once for all pages.
/// </summary>
public sealed class SnapshotPublisher(
    LiveStores stores, TimeProvider time, ILogger<SnapshotPublisher> logger, HostCertificates? certificates = null)
    : BackgroundService, IChangeSource
{
    private const string ProcessingError = "The portal failed to evaluate the cluster's state. See the portal's log.";

    private static readonly TimeSpan MinPublishInterval = TimeSpan.FromMilliseconds(250);

    // The minimum interval between updates of statistics. Each node is polled this often, but at another moment than the others.
    private static readonly TimeSpan MinStatisticsInterval = TimeSpan.FromSeconds(2);

    private readonly IncidentLog _incidents = new(time);
    private readonly ChangeNotifier _subscribers = new();
    private readonly ChangeNotifier _subscribersExceptTraces = new();
    private readonly Lock _lock = new();
    private volatile PortalSnapshot _current = PortalSnapshot.Empty;
    private bool _isFailing;

    /// <summary>The latest snapshot.</summary>
    public PortalSnapshot Current => _current;

    /// <summary>
    /// Reports every new snapshot, except those in which only <see cref="PortalSnapshot.Traces"/> has changed. Under load, those are three
    /// of every four.
    /// </summary>
    public IChangeSource ChangesExceptTraces => _subscribersExceptTraces;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Builds a snapshot now, and notifies the subscribers if it differs from the previous one.</summary>
    internal void Publish() => Publish(previous => Build(previous, includeStatistics: true));

    /// <inheritdoc cref="IncidentLog.Restore"/>
    internal void RestoreIncidents(string? clusterId, IEnumerable<Incident> oldestFirst)
    {
        lock (_lock)
        {
            _incidents.Restore(clusterId, oldestFirst);
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var signal = new ChangeSignal();
        using var subscription = stores.Subscribe(signal.Set);
        long? statisticsTimestamp = null;
        while (true)
        {
            var includeStatistics = statisticsTimestamp is not { } last || time.GetElapsedTime(last) >= MinStatisticsInterval;
            statisticsTimestamp = includeStatistics ? time.GetTimestamp() : statisticsTimestamp;
            var pause = Task.Delay(MinPublishInterval, time, stoppingToken);
            PublishOrLog(includeStatistics);
            await pause;

            // If statistics were held back, continue without a signal, because no further change may come to publish them.
            if (includeStatistics)
            {
                await signal.WaitAsync(stoppingToken);
            }
        }
    }

    /// <summary>Recomputes the derived parts if their inputs have changed.</summary>
    private PortalSnapshot WithDerivedParts(PortalSnapshot next, PortalSnapshot previous)
    {
        var hasNewActivity = !ReferenceEquals(next.Activity, previous.Activity);
        var hasNewRing = !ReferenceEquals(next.Cluster.Ring, previous.Cluster.Ring);
        if (next.Activity.Steps.Count > 0 && (hasNewActivity || hasNewRing))
        {
            var members = Math.Max(1, next.Cluster.Ring?.Members.Count ?? 1);
            next = next with { Metrics = KeyMetrics.Of(next.Activity, members, Math.Min(members, next.Cluster.Ring?.Replicas ?? 1)) };
        }

        var hasNewObservations = hasNewActivity || !ReferenceEquals(next.Cluster, previous.Cluster);
        return hasNewObservations ? WithHealth(next) : next;
    }

    private PortalSnapshot WithHealth(PortalSnapshot snapshot)
    {
        var errors = RecentErrors.Of(snapshot.Activity.LastMinute, snapshot.Traces);
        var ofPortal = CertificateRules.List(certificates?.Read() ?? CertificateState.None, nodeId: null);
        var health = ClusterHealth.Evaluate(snapshot.Cluster, errors, ofPortal);
        var incidents = health is null or { StartProgress: not null }
            ? snapshot.Incidents
            : _incidents.Advance(snapshot.Cluster.Members?.Formation, health, errors, snapshot.Activity.Steps);
        return snapshot with { Health = health, Incidents = incidents };
    }

    private void PublishOrLog(bool includeStatistics)
    {
        try
        {
            // After a failure, only a complete snapshot shows that the cause has gone.
            Publish(previous => Build(previous, includeStatistics || _isFailing));
            _isFailing = false;
        }
#pragma warning disable CA1031 // Logged and retried after the next change, because a node's unexpected report must not stop the portal.
        catch (Exception failure)
        {
            if (!_isFailing)
            {
                logger.LogError(failure, "Failed to update the data that pages show; retrying");
            }

            _isFailing = true;
            Publish(MarkAsStale);
        }
#pragma warning restore CA1031
    }

    private void Publish(Func<PortalSnapshot, PortalSnapshot> buildNext)
    {
        bool differsOnlyInTraces;
        lock (_lock)
        {
            var next = stores.Cluster.Current.Scope.Restrict(buildNext(_current), _current);
            if (next == _current)
            {
                return;
            }

            differsOnlyInTraces = next == _current with { Traces = next.Traces };
            _current = next;
        }

        _subscribers.Notify();
        if (!differsOnlyInTraces)
        {
            _subscribersExceptTraces.Notify();
        }
    }

    /// <summary>
    /// Keeps the last state that could be evaluated, but replaces its health and safety verdict with an error that every page shows.
    /// </summary>
    private PortalSnapshot MarkAsStale(PortalSnapshot previous)
    {
        var next = WithLatestLogs(previous);
        if (previous.Cluster is { Error: not null, ErrorKind: ClusterErrorKind.Processing })
        {
            return next;
        }

        var since = previous.Cluster.ErrorSince ?? time.GetUtcNow();
        var cluster = previous.Cluster with { Error = ProcessingError, ErrorKind = ClusterErrorKind.Processing, ErrorSince = since };
        return next with { Cluster = cluster, Health = ClusterHealth.Evaluate(cluster, RecentErrors.None) };
    }

    private PortalSnapshot WithLatestLogs(PortalSnapshot snapshot) =>
        snapshot with { Events = stores.Events.Current, Traces = stores.Traces.Current, TraceSummary = stores.Traces.Summary };

    private PortalSnapshot Build(PortalSnapshot previous, bool includeStatistics)
    {
        var cluster = stores.Cluster.Current;
        var next = WithLatestLogs(previous);
        if (includeStatistics)
        {
            next = next with { Cluster = cluster, Activity = stores.Activity.Current, Hot = stores.Activity.Hot };
        }
        else if (!LiveCluster.DifferOnlyInStats(previous.Cluster, cluster))
        {
            // A failed node or a changed ring must not wait for the statistics.
            next = next with { Cluster = cluster };
        }

        return WithDerivedParts(next, previous);
    }
}
