namespace DaprDynamo.Cluster.Scheduling;

/// <summary>
/// The time by which this node orders its transactions: the latest cluster time of any node that runs transactions now. Nodes that do not
/// know the cluster time disagree on it. By its own time, each new transaction of the slower node would abort those of the faster one.
/// Thread-safe.
/// </summary>
internal sealed class StartOrderClock(ClusterTime clusterTime, TimeProvider time)
{
    /// <summary>How long a node's time counts after its last transaction, so that a corrected clock leaves no trace.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(5);

    private volatile Reading? _own;
    private volatile Reading? _fastestPeer;

    /// <summary>The time for heartbeats to report, in milliseconds since 1970; 0 unless this node has just begun a transaction.</summary>
    internal long ReportedMs => Advance(_own);

    /// <summary>Returns the time of a new transaction, in milliseconds since 1970.</summary>
    internal long Begin()
    {
        var own = new Reading(PeerId: null, clusterTime.Read().UnixTimeMs, time.GetTimestamp());
        _own = own;
        return Math.Max(own.TimeMs, Advance(_fastestPeer));
    }

    /// <summary>Takes a peer's <see cref="ReportedMs"/>. If two calls race, the next heartbeat corrects the result.</summary>
    internal void Observe(string peerId, long reportedMs)
    {
        // Take every report of the fastest peer, even one that is no higher than its extrapolated time, so that
        // its reading does not expire.
        var fastest = _fastestPeer;
        if (fastest?.PeerId == peerId || reportedMs > Advance(fastest))
        {
            _fastestPeer = reportedMs == 0 ? null : new(peerId, reportedMs, time.GetTimestamp());
        }
    }

    private long Advance(Reading? reading) => reading is not null && time.GetElapsedTime(reading.Timestamp) is var age && age <= MaxAge
        ? reading.TimeMs + (long)age.TotalMilliseconds
        : 0;

    private sealed record Reading(string? PeerId, long TimeMs, long Timestamp);
}
