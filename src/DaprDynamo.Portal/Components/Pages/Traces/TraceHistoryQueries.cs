using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>
/// The traces page's queries of <see cref="PortalHistory"/>. A day has tens of thousands of traces, so the queries select while history
/// scans them, and never hold them all in memory.
/// </summary>
internal static class TraceHistoryQueries
{
    /// <summary>The maximum number of traces that one query for the list returns.</summary>
    internal const int PageSize = 500;

    // How far a node's clock may be ahead of the portal's without hiding its latest traces.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromHours(1);

    /// <summary>Returns the first <see cref="PageSize"/> traces in a sort order. The result itself is not sorted.</summary>
    /// <param name="filter">Narrows the scan by time and by errors.</param>
    /// <param name="accepts">Selects the traces.</param>
    /// <param name="order">The sort order.</param>
    internal static async Task<IReadOnlyList<RequestTrace>> ReadPageAsync(
        this PortalHistory history,
        TraceFilter filter,
        Func<RequestTrace, bool> accepts,
        TraceOrder order,
        DateTimeOffset now,
        CancellationToken cancellationToken)
    {
        if (order == TraceOrder.Latest)
        {
            return await history.ScanAsync(filter, accepts, PageSize, now, cancellationToken);
        }

        // History returns the newest matches, so collect the best ones here instead. The head of the queue is the worst of them.
        var best = new PriorityQueue<RequestTrace, double>();
        await history.ScanAsync(filter, Collect, PageSize, now, cancellationToken);
        return [.. best.UnorderedItems.Select(static item => item.Element)];

        bool Collect(RequestTrace trace)
        {
            if (accepts(trace))
            {
                best.Enqueue(trace, -order.RankOf(trace));
            }

            if (best.Count > PageSize)
            {
                best.Dequeue();
            }

            return false;
        }
    }

    /// <summary>Returns the traces for a plot of the filter's time range, without those whose points would overlap others.</summary>
    internal static Task<IReadOnlyList<RequestTrace>> ReadPlotAsync(
        this PortalHistory history, TraceFilter filter, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var isInFreeCell = ScatterPoints.CreateOverlapFilter((filter.To ?? now) - (filter.From ?? now - history.Retention.Duration));
        return history.ScanAsync(
            filter, trace => filter.Accepts(trace) && isInFreeCell(trace), ScatterPoints.MaxPoints, now, cancellationToken);
    }

    private static Task<IReadOnlyList<RequestTrace>> ScanAsync(
        this PortalHistory history,
        TraceFilter filter,
        Func<RequestTrace, bool> accepts,
        int limit,
        DateTimeOffset now,
        CancellationToken cancellationToken)
    {
        // The filter includes its upper bound, whereas history excludes it.
        var latest = now + ClockTolerance;
        var to = (filter.To < latest ? filter.To.Value : latest).AddMilliseconds(1);
        var from = filter.From ?? DateTimeOffset.UnixEpoch;
        return filter.FailuresOnly
            ? history.ReadErrorTracesAsync(from, to, accepts, limit, cancellationToken)
            : history.ReadTracesAsync(from, to, accepts, limit, cancellationToken);
    }
}
