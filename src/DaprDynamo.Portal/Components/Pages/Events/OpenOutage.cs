namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>Tracks which nodes suspect one node, to decide when that node's outage has ended.</summary>
/// <param name="eventIndex">The position of the outage's event in the timeline that is being built.</param>
internal sealed class OpenOutage(int eventIndex)
{
    private readonly HashSet<string> _reporterIds = new(StringComparer.Ordinal);

    // The nodes that have stopped responding since their last report. If they restart, they never withdraw their suspicion.
    private readonly HashSet<string> _failedReporterIds = new(StringComparer.Ordinal);

    internal int EventIndex => eventIndex;

    /// <summary>The nodes that have reported the outage and no recovery.</summary>
    internal IReadOnlySet<string> ReporterIds => _reporterIds;

    internal bool IsLastReportRecovery { get; private set; }

    /// <summary>Whether a node has seen the recovery, and every node that has not seen it has had an outage of its own.</summary>
    internal bool HasEnded => IsLastReportRecovery && _reporterIds.IsSubsetOf(_failedReporterIds);

    internal void RecordReport(string reporterId, bool isSuspect)
    {
        IsLastReportRecovery = !isSuspect;
        _failedReporterIds.Remove(reporterId);
        if (isSuspect)
        {
            _reporterIds.Add(reporterId);
        }
        else
        {
            _reporterIds.Remove(reporterId);
        }
    }

    internal void RecordReporterOutage(string reporterId) => _failedReporterIds.Add(reporterId);
}
