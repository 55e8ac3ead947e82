using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>The sort order of the trace list.</summary>
public enum TraceOrder
{
    /// <summary>By start time, newest first.</summary>
    Latest,

    /// <summary>By start time, oldest first.</summary>
    Earliest,

    /// <summary>By duration, longest first.</summary>
    Slowest,

    /// <summary>By duration, shortest first.</summary>
    Fastest,
}

internal static class TraceOrders
{
    /// <summary>Sorts traces, which must be ordered newest first.</summary>
    internal static IReadOnlyList<RequestTrace> Sort(this TraceOrder order, IReadOnlyList<RequestTrace> latestFirst) => order switch
    {
        TraceOrder.Latest => latestFirst,
        TraceOrder.Earliest => [.. latestFirst.Reverse()],
        _ => [.. latestFirst.OrderBy(trace => order.RankOf(trace))],
    };

    /// <summary>Returns a trace's sort key: the lower, the earlier in the list. Watches have no latency, so they sort last by it.</summary>
    internal static double RankOf(this TraceOrder order, RequestTrace trace) => order switch
    {
        TraceOrder.Earliest => trace.At.ToUnixTimeMilliseconds(),
        TraceOrder.Slowest => -trace.LatencyMs ?? double.MaxValue,
        TraceOrder.Fastest => trace.LatencyMs ?? double.MaxValue,
        _ => -trace.At.ToUnixTimeMilliseconds(),
    };
}
