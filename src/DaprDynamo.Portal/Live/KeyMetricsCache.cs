namespace DaprDynamo.Portal.Live;

/// <summary>Caches <see cref="KeyMetrics"/> for all open pages, and recomputes them at most once per second. Thread-safe.</summary>
public sealed class KeyMetricsCache(LiveCluster cluster, ActivityLog activity, TimeProvider time)
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private KeyMetrics _current = KeyMetrics.None;
    private long? _computedAt;
    private long _cachedActivityVersion = -1;
    private long _version;

    /// <summary>Returns the current metrics, and a version that increases only when they change.</summary>
    public (KeyMetrics Metrics, long Version) Read()
    {
        lock (_lock)
        {
            if (activity.Version != _cachedActivityVersion && (_computedAt is not { } last || time.GetElapsedTime(last) >= RefreshInterval))
            {
                _cachedActivityVersion = activity.Version;
                _computedAt = time.GetTimestamp();
                var ring = cluster.Current.Ring;
                var members = Math.Max(1, ring?.Members.Count ?? 1);
                var next = KeyMetrics.Of(activity.Read(nodeId: null, time.GetUtcNow()), members, Math.Min(members, ring?.Replicas ?? 1));
                if (!next.IsSameAs(_current))
                {
                    _current = next;
                    _version++;
                }
            }

            return (_current, _version);
        }
    }
}
