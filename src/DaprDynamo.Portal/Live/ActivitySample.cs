using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>One report of a node's statistics.</summary>
/// <param name="At">When the portal received the report.</param>
/// <param name="UptimeSeconds">How long the node's process had run.</param>
/// <param name="ProcessRunId">An ID that changes when the node restarts.</param>
/// <param name="SinceStart">The counters since the process started.</param>
/// <param name="Hot">The most used keys, prefixes and callers.</param>
internal sealed record ActivitySample(
    DateTimeOffset At, double UptimeSeconds, string? ProcessRunId, ActivityCounters SinceStart, ActivityGauges Gauges,
    HotStatsResponse? Hot)
{
    /// <summary>The sample that the process would have reported when it started, with all counters at zero.</summary>
    internal ActivitySample AtProcessStart =>
        this with { At = At.AddSeconds(-UptimeSeconds), UptimeSeconds = 0, SinceStart = ActivityCounters.None };

    /// <summary>Converts a node's statistics.</summary>
    /// <param name="stats">The statistics.</param>
    /// <param name="at">When the portal received them.</param>
    /// <param name="portalId">This portal's ID. The errors that the node reports under it are left out.</param>
    internal static ActivitySample Of(StatsResponse stats, DateTimeOffset at, string portalId) =>
        new(at, stats.UptimeSeconds, stats.Requests?.Session, ActivityCounters.Of(stats, portalId), ActivityGauges.Of(stats), stats.Hot);

    /// <summary>Returns whether the node has restarted since an earlier sample.</summary>
    internal bool HasRestartedSince(ActivitySample earlier) =>
        ProcessRunId != earlier.ProcessRunId || UptimeSeconds < earlier.UptimeSeconds;
}
