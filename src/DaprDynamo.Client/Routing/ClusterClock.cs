using System.Globalization;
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

    private readonly object _lock = new();
    private readonly Dictionary<NodeAddress, Report> _reports = [];
    private Report? _newestTime;

    /// <summary>Whether the nodes also take a limit on renewals and unconditional writes. They do once their upgrade is final.</summary>
    internal bool AreAllWritesLimited { get; private set; }

    /// <summary>Whether the node must be asked for the time first. False for one that has recently responded without it.</summary>
    internal bool MustAsk(NodeAddress node)
    {
        lock (_lock)
        {
            return FindReport(node) is null;
        }
    }

    /// <returns>The node's cluster time in milliseconds since 1970; null if it is unknown.</returns>
    internal long? EstimateMs(NodeAddress node)
    {
        lock (_lock)
        {
            return FindReport(node) is { TimeMs: { } timeMs } report
                ? timeMs + (long)time.GetElapsedTime(report.ReceivedAt).TotalMilliseconds
                : null;
        }
    }

    /// <summary>Records the response to a request that asked for the cluster time.</summary>
    internal void Record(NodeAddress node, HttpResponseMessage response)
    {
        var hasHeader = response.Headers.NonValidated.TryGetValues(KeyApi.ClusterTimeHeader, out var values);
        var hasTime = long.TryParse(hasHeader ? values.ToString() : null, NumberStyles.None, CultureInfo.InvariantCulture, out var timeMs);
        var report = new Report(hasTime ? timeMs : null, time.GetTimestamp());
        lock (_lock)
        {
            // A proxy's own error does not show that a known time is wrong.
            if (!hasHeader && FindReport(node) is { TimeMs: not null })
            {
                return;
            }

            if (_reports.Count >= MaxNodes)
            {
                _reports.Clear();
            }

            _reports[node] = report;
            AreAllWritesLimited = hasHeader ? response.Headers.NonValidated.Contains(KeyApi.LimitedWritesHeader) : AreAllWritesLimited;
            _newestTime = hasTime ? report : _newestTime;
        }
    }

    private Report? FindReport(NodeAddress node) => (IfRecent(_reports.GetValueOrDefault(node)), IfRecent(_newestTime)) switch
    {
        // The node's own time comes first, because the nodes can disagree while a clock is wrong.
        ({ TimeMs: not null } own, _) => own,

        // If all nodes have lost the time, they would reject every limit that their wall clocks have passed.
        ({ } withoutTime, var newest) when newest is null || withoutTime.ReceivedAt >= newest.ReceivedAt => withoutTime,
        (_, var newest) => newest,
    };

    private Report? IfRecent(Report? report) => report is not null && time.GetElapsedTime(report.ReceivedAt) < MaxReportAge ? report : null;

    /// <param name="TimeMs">The cluster time in milliseconds since 1970; null if the response had none.</param>
    /// <param name="ReceivedAt">When the response arrived, as a <see cref="TimeProvider"/> timestamp.</param>
    private sealed record Report(long? TimeMs, long ReceivedAt);
}
