namespace DaprDynamo.Cluster.Messages;

/// <summary>The facts that only a node's host knows, but every member needs. They travel in heartbeat responses.</summary>
/// <param name="LastBackup">The latest report that the node has received from a client or a peer; null if there is none.</param>
/// <param name="IsLowOnSpace">Whether the node's store or volume will soon be full.</param>
/// <param name="Requests">The key requests that the node received in the last minute.</param>
/// <param name="Failures">Those that got a 5xx.</param>
/// <param name="Rejections">Those that got 401, 403 or 429.</param>
public sealed record NodeBulletin(ReportedBackup? LastBackup, bool IsLowOnSpace, long Requests, long Failures, long Rejections)
{
    /// <summary>How full the volume of the node's data directory is; null if that is unknown.</summary>
    public int? DiskUsedPercent { get; init; }

    /// <summary>The space of the node's store; null if that is unknown.</summary>
    public StoreSpace? Space { get; init; }
}

/// <summary>A client's report of a complete backup.</summary>
/// <param name="StartedAtMs">When the backup began, in milliseconds since 1970.</param>
/// <param name="Sequence">Orders the reports. The highest wins, so that a start time from a wrong clock lasts only until the next.</param>
/// <param name="IntervalSeconds">The time between two moments of the continuous backup; 0 if none is expected.</param>
public sealed record ReportedBackup(long StartedAtMs, long Sequence, long IntervalSeconds);
