namespace DaprDynamo.Portal.Live;

/// <summary>What <see cref="ActivityLog"/> knows about one node. Guarded by the log's lock.</summary>
internal sealed class ActivityNode(string nodeId, ActivitySample firstSample)
{
    internal string NodeId => nodeId;

    internal ActivitySeries Series { get; } = new();

    internal ActivitySample LatestSample { get; set; } = firstSample;

    /// <summary>The errors of the node's current process that this portal has relayed. The samples do not include them.</summary>
    internal ActivityCounters RelayedErrors { get; set; } = ActivityCounters.None;

    /// <summary>Whether the process that sent the latest sample is known to have ended, or is no longer polled.</summary>
    internal bool HasStopped { get; set; }

    /// <summary>The usage in the latest diagnostics of the node's current process; null if there are none.</summary>
    internal ResourceGauges? Resources { get; set; }

    internal bool IsUnresponsiveAt(DateTimeOffset now) => HasStopped || now - LatestSample.At > ActivityLog.UnresponsiveAfter;

    internal NodeActivity DescribeAt(DateTimeOffset now)
    {
        var counters = RelayedErrors.HasActivity ? ActivityCounters.Sum([LatestSample.SinceStart, RelayedErrors]) : LatestSample.SinceStart;
        return new(nodeId, counters, LatestSample.Gauges, LatestSample.UptimeSeconds, LatestSample.At, IsUnresponsiveAt(now));
    }

    /// <summary>Returns the time from the latest sample until <paramref name="end"/>, for which no counts have arrived.</summary>
    internal UnknownInterval UnreportedUntil(DateTimeOffset end) =>
        new(nodeId, LatestSample.At, end > LatestSample.At ? end : LatestSample.At);

    internal void ShiftTimestamps(TimeSpan change)
    {
        LatestSample = LatestSample with { At = LatestSample.At + change };
        Series.ShiftTimestamps(change);
    }
}
