using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>Computes what the metrics page shows, once per time step for all pages with the same URL. Thread-safe.</summary>
public sealed class MetricsViewCache(SnapshotPublisher publisher, PortalHistory history, TimelineCache timelines, TimeProvider time)
{
    private const int MaxCachedQueries = 32;

    // Empty steps at the start are trimmed, so that the short history of a new portal fills the charts. At least this many steps remain.
    private const int MinChartSteps = 24;

    private readonly SharedResults<MetricsQuery, MetricsView> _views = new(MaxCachedQueries);

    /// <summary>Returns the view of a query, up to the last complete time step.</summary>
    public Task<MetricsView> GetAsync(MetricsQuery query)
    {
        var snapshot = publisher.Current;
        var now = time.GetUtcNow();
        var end = MetricsRange.RoundDown(now, ActivityLog.StepDuration);
        return _views.GetAsync(query, (end, snapshot.Activity.LatestNodeSamples.Count), () => ComputeAsync(query, snapshot, end));
    }

    private async Task<MetricsView> ComputeAsync(MetricsQuery query, PortalSnapshot snapshot, DateTimeOffset end)
    {
        var (from, to) = query.Range.GetBounds(end, history.Retention.Duration);
        var window = await history.ReadActivityAsync(query.NodeId, from, to, CancellationToken.None);
        if (window.Steps is [var onlyStep])
        {
            // Also read the step before. A line needs two points, and the duration of a single step is not known.
            from = onlyStep.At - ActivityLog.StepDuration;
            window = await history.ReadActivityAsync(query.NodeId, from, to, CancellationToken.None);
        }

        var steps = TrimEmptyStart(window.Steps);
        if (steps.Count < window.Steps.Count / 2 && MetricsView.StepDurationOf(window.Steps) > ActivityLog.StepDuration)
        {
            // Most of the range is empty. Read only the rest, because a shorter range has finer steps.
            var firstDataAt = steps.Find(step => step.HasData)?.At ?? from;
            var latestStart = to - (ActivityLog.StepDuration * MinChartSteps);
            from = firstDataAt < latestStart ? firstDataAt : latestStart;
            window = await history.ReadActivityAsync(query.NodeId, from, to, CancellationToken.None);
            steps = TrimEmptyStart(window.Steps);
        }

        var events = await timelines.GetAsync();
        var trimmed = new ActivityWindow(steps, window.LatestNodeSamples)
        {
            UnknownIntervals = window.UnknownIntervals,
            PortalCounters = query.NodeId is null ? snapshot.Activity.PortalCounters : ActivityCounters.None,
        };
        return new MetricsView(query, trimmed, events, to)
        {
            DistinctKeys = query is { NodeId: null, Range.EndsNow: true } && snapshot.Metrics.Keys is [.., var keys] ? keys : null,
        };
    }

    private static List<ActivityStep> TrimEmptyStart(IReadOnlyList<ActivityStep> steps)
    {
        var emptySteps = steps.TakeWhile(step => !step.HasData).Count();
        return [.. steps.Skip(Math.Min(emptySteps, steps.Count - MinChartSteps))];
    }
}
