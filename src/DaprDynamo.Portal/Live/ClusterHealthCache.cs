namespace DaprDynamo.Portal.Live;

/// <summary>Caches the cluster's health for all open pages, and reevaluates it only when its inputs change. Thread-safe.</summary>
public sealed class ClusterHealthCache(LiveCluster cluster, ActivityLog activity, TimeProvider time)
{
    // The minimum interval between health evaluations if only statistics have changed. They arrive many times per second.
    private static readonly TimeSpan MinReevaluationInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private ClusterHealth? _health;
    private long _evaluatedVersion = -1;
    private long _evaluatedTopologyVersion = -1;
    private long _evaluatedAt;
    private long _version;

    /// <summary>A counter that increases only when the health level or its reasons change.</summary>
    public long Version => Read().Version;

    /// <summary>The cluster's health; null until a node has reported the cluster's state.</summary>
    public ClusterHealth? Current => Read().Health;

    private (ClusterHealth? Health, long Version) Read()
    {
        lock (_lock)
        {
            var inputVersion = cluster.Version + activity.Version;
            var topologyVersion = cluster.TopologyVersion;
            if (topologyVersion != _evaluatedTopologyVersion
                || (inputVersion != _evaluatedVersion && time.GetElapsedTime(_evaluatedAt) >= MinReevaluationInterval))
            {
                _evaluatedVersion = inputVersion;
                _evaluatedTopologyVersion = topologyVersion;
                _evaluatedAt = time.GetTimestamp();
                var minute = activity.Read(nodeId: null, time.GetUtcNow()).LastMinute;
                var next = ClusterHealth.Evaluate(cluster.Current, minute.Sum(counters => counters.Failures) ?? 0);
                if (next?.Level != _health?.Level || !(next?.Reasons ?? []).SequenceEqual(_health?.Reasons ?? []))
                {
                    _health = next;
                    _version++;
                }
            }

            return (_health, _version);
        }
    }
}
