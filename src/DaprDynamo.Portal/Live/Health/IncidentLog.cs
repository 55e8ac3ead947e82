using System.Collections.Immutable;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Holds the recent incidents of one cluster, including those of the portal's previous run. Not thread-safe.</summary>
internal sealed class IncidentLog(TimeProvider time)
{
    // Nodes that start together with the portal are no incident, unless they take longer than this.
    private static readonly TimeSpan StartupGracePeriod = TimeSpan.FromSeconds(30);

    // The first observation. A local cluster has none until it has started, however long that takes.
    private long? _startedAt;
    private ImmutableList<Incident> _incidents = [];
    private ImmutableList<Incident> _restored = [];
    private string? _clusterId;
    private bool _isStarting = true;

    /// <summary>Continues from stored incidents. Call it before the first observation.</summary>
    internal void Restore(string? clusterId, IEnumerable<Incident> oldestFirst)
    {
        _clusterId = clusterId;
        _restored = [.. oldestFirst.TakeLast(IncidentRules.MaxRecentIncidents)];
        _incidents = _restored;
    }

    /// <summary>Applies an observation, and returns the incidents to show.</summary>
    internal ImmutableList<Incident> Advance(
        string? clusterId, ClusterHealth health, RecentErrors errors, IReadOnlyList<ActivityStep> steps)
    {
        var isAnotherCluster = clusterId is not null && _clusterId is not null && clusterId != _clusterId;
        _clusterId = clusterId ?? _clusterId;
        _incidents = IncidentRules.Advance(isAnotherCluster ? [] : _incidents, health, errors, steps, time.GetUtcNow());
        _startedAt ??= time.GetTimestamp();
        _isStarting &= time.GetElapsedTime(_startedAt.Value) < StartupGracePeriod;
        if (!_isStarting)
        {
            return _incidents;
        }

        // A new incident stays hidden until the grace period has passed, and is discarded if the nodes are up by then.
        var shown = _incidents.RemoveAll(incident => !_restored.Exists(restored => restored.Start == incident.Start));
        _isStarting = health.Reasons.Any(reason => reason.Kind == ReasonKind.Fault);
        _incidents = _isStarting ? _incidents : shown;
        return shown;
    }
}
