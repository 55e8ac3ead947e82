using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>
/// How far the charts have advanced. They advance while something happens in the cluster and shortly afterwards. Then they pause, because a
/// time axis that kept scrolling would render the page forever.
/// </summary>
/// <param name="Until">The time up to which the charts have advanced.</param>
/// <param name="LastChangeAt">The end of the last update interval in which something happened.</param>
/// <param name="ReportingNodeCount">The number of nodes that have reported statistics.</param>
internal sealed record MetricsProgress(DateTimeOffset Until, DateTimeOffset LastChangeAt, int ReportingNodeCount)
{
    // The charts continue this long after the last change, so that the user sees the lines drop to zero.
    private static readonly TimeSpan PauseAfter = TimeSpan.FromSeconds(30);

    /// <summary>Whether the charts are paused because the cluster is idle.</summary>
    internal bool IsPaused => Until >= LastChangeAt + PauseAfter;

    /// <summary>Computes the progress of charts that are updated once per <paramref name="interval"/>.</summary>
    internal static MetricsProgress Of(PortalSnapshot snapshot, DateTimeOffset now, TimeSpan interval)
    {
        var end = RoundDown(now, interval);
        var lastChangeAt = Min(end, RoundUp(FindLastChange(snapshot, now), interval));
        return new(Min(end, RoundUp(lastChangeAt + PauseAfter, interval)), lastChangeAt, snapshot.Activity.LatestNodeSamples.Count);
    }

    /// <summary>Returns the start of the interval that contains a time.</summary>
    internal static DateTimeOffset RoundDown(DateTimeOffset at, TimeSpan interval) =>
        new(at.UtcTicks - (at.UtcTicks % interval.Ticks), TimeSpan.Zero);

    private static DateTimeOffset RoundUp(DateTimeOffset at, TimeSpan interval) => RoundDown(at.AddTicks(interval.Ticks - 1), interval);

    private static DateTimeOffset Min(DateTimeOffset one, DateTimeOffset other) => one < other ? one : other;

    private static DateTimeOffset FindLastChange(PortalSnapshot snapshot, DateTimeOffset now)
    {
        // Ignore an event from a node whose clock is ahead, because the charts could not pause until the portal's clock had reached it.
        var lastEventAt = snapshot.Events is [.., var last] && last.Payload.At <= now ? last.Payload.At : DateTimeOffset.MinValue;
        return snapshot.Activity.UnknownIntervals.Select(interval => interval.To)
            .Append(lastEventAt)
            .Append(FindEndOfLastChangedStep(snapshot.Activity.Steps))
            .Max();
    }

    private static DateTimeOffset FindEndOfLastChangedStep(IReadOnlyList<ActivityStep> steps)
    {
        for (var index = steps.Count - 1; index > 0; index--)
        {
            // The newest step may lack nodes that had not reported yet when the snapshot was taken, so only added gauges count there.
            var step = steps[index];
            var gauges = GaugesOf(step);
            var previousGauges = GaugesOf(steps[index - 1]);
            var hasSameGauges = index == steps.Count - 1 ? gauges.IsSubsetOf(previousGauges) : gauges.SetEquals(previousGauges);
            if (!hasSameGauges || step.Nodes.Any(node => node.Counters.HasActivity))
            {
                return step.At + ActivityLog.StepDuration;
            }
        }

        return DateTimeOffset.MinValue;
    }

    private static HashSet<(string NodeId, ActivityGauges Gauges)> GaugesOf(ActivityStep step) =>
        [.. step.Nodes.Where(node => !node.IsPortal).Select(node => (node.NodeId, node.Gauges.WithoutSize()))];
}
