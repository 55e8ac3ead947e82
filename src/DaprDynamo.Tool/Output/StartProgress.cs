namespace DaprDynamo.Tool.Output;

/// <summary>
/// Throttles progress messages and detects a stalled start. There is no overall timeout, so that a slow machine can still start a cluster.
/// </summary>
internal sealed class StartProgress(TimeProvider time)
{
    /// <summary>How long the local cluster's startup may make no progress before it counts as stalled.</summary>
    internal static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan MaxReportInterval = TimeSpan.FromSeconds(30);

    private TimeSpan _reportInterval = TimeSpan.FromSeconds(2);
    private long _lastReportTimestamp = time.GetTimestamp();
    private string? _lastStatus;
    private long _lastStatusChangeTimestamp = time.GetTimestamp();

    /// <summary>Returns whether a progress message is due. If so, it starts the next interval, which doubles up to 30 seconds.</summary>
    internal bool TryClaimProgressReport()
    {
        if (time.GetElapsedTime(_lastReportTimestamp) < _reportInterval)
        {
            return false;
        }

        _lastReportTimestamp = time.GetTimestamp();
        _reportInterval = _reportInterval * 2 < MaxReportInterval ? _reportInterval * 2 : MaxReportInterval;
        return true;
    }

    /// <summary>Records the nodes' current status.</summary>
    /// <param name="status">A text that changes whenever a node makes progress.</param>
    /// <returns>Whether nothing has changed for longer than <see cref="StallTimeout"/>.</returns>
    internal bool IsStalled(string status)
    {
        if (status != _lastStatus)
        {
            _lastStatus = status;
            _lastStatusChangeTimestamp = time.GetTimestamp();
        }

        return time.GetElapsedTime(_lastStatusChangeTimestamp) > StallTimeout;
    }
}
