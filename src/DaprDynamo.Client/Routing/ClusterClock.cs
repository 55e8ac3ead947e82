using System.Globalization;
using System.Net;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Routing;

/// <summary>
/// Estimates the cluster time from the nodes' responses and the monotonic clock, because the local wall clock may be wrong. A response
/// takes time to arrive, so the estimate is a little early, which only shortens a write's limit. Thread-safe.
/// </summary>
internal sealed class ClusterClock(TimeProvider time)
{
    /// <summary>An ordinary quartz drifts by 30 ms in this time, which is within the margin of a <see cref="WriteLimit"/>.</summary>
    internal static readonly TimeSpan MaxReportAge = TimeSpan.FromMinutes(10);

    // A full table is cleared, because departed members are never removed individually.
    private const int MaxNodes = 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeAddress, Report> _reports = [];
    private Report? _newestTime;

    /// <summary>Whether the node must be asked for the time first. False for one that has recently responded without it.</summary>
    internal bool MustAsk(NodeAddress node)
    {
        lock (_lock)
        {
            return FindReport(node) is null;
        }
    }

    /// <summary>Whether the time for a node is the cluster's. Until then, every request asks for it.</summary>
    internal bool HasClusterTime(NodeAddress node)
    {
        lock (_lock)
        {
            return FindReport(node) is { IsClusterTime: true };
        }
    }

    /// <returns>The time by which the node judges limits, in milliseconds since 1970; null if it is unknown.</returns>
    internal long? EstimateMs(NodeAddress node)
    {
        lock (_lock)
        {
            return EstimateFrom(FindReport(node));
        }
    }

    /// <returns>The cluster time in milliseconds since 1970, by the latest report of any node; null if it is unknown.</returns>
    internal long? EstimateMs()
    {
        lock (_lock)
        {
            return EstimateFrom(IfRecent(_newestTime));
        }
    }

    /// <summary>Records the response to a request that asked for the cluster time.</summary>
    internal void Record(NodeAddress node, HttpResponseMessage response)
    {
        var hasHeader = response.Headers.NonValidated.Contains(KeyApi.ClusterTimeHeader);
        var clusterTimeMs = ReadTime(response, KeyApi.ClusterTimeHeader);
        var report = new Report(clusterTimeMs ?? ReadTime(response, KeyApi.NodeTimeHeader), clusterTimeMs is not null, time.GetTimestamp());

        // Only a result without the header shows that a proxy removes it. An error may be the proxy's own.
        var isResult = response.StatusCode is < HttpStatusCode.BadRequest or HttpStatusCode.NotFound;
        lock (_lock)
        {
            if (!hasHeader && (!isResult || FindReport(node) is { TimeMs: not null }))
            {
                return;
            }

            if (_reports.Count >= MaxNodes)
            {
                _reports.Clear();
            }

            _reports[node] = report;
            _newestTime = report.IsClusterTime ? report : _newestTime;
        }
    }

    private static long? ReadTime(HttpResponseMessage response, string header) =>
        response.Headers.NonValidated.TryGetValues(header, out var values)
        && long.TryParse(values.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var timeMs) ? timeMs : null;

    private long? EstimateFrom(Report? report) =>
        report?.TimeMs is { } timeMs ? timeMs + (long)time.GetElapsedTime(report.ReceivedAt).TotalMilliseconds : null;

    private Report? FindReport(NodeAddress node) => (IfRecent(_reports.GetValueOrDefault(node)), IfRecent(_newestTime)) switch
    {
        // The node's own report comes first, because the nodes can disagree while a clock is wrong.
        ({ IsClusterTime: true } own, _) => own,

        // A node that has lost the cluster time judges by its wall clock.
        ({ } own, var newest) when newest is null || own.ReceivedAt >= newest.ReceivedAt => own,
        (_, var newest) => newest,
    };

    private Report? IfRecent(Report? report) => report is not null && time.GetElapsedTime(report.ReceivedAt) < MaxReportAge ? report : null;

    /// <param name="TimeMs">The time in milliseconds since 1970; null if the response had none.</param>
    /// <param name="IsClusterTime">False if it is only the node's own time.</param>
    /// <param name="ReceivedAt">When the response arrived, as a <see cref="TimeProvider"/> timestamp.</param>
    private sealed record Report(long? TimeMs, bool IsClusterTime, long ReceivedAt);
}
