namespace DaprDynamo.Portal.Live;

/// <summary>
/// A time in which a node may have served requests that the portal could not count, because the node stopped before it reported them,
/// or was unreachable for more than 15 minutes.
/// </summary>
/// <param name="From">When the node last reported its statistics.</param>
/// <param name="To">When the node had stopped or responded again, or the current time while the interval is open.</param>
public sealed record UnknownInterval(string NodeId, DateTimeOffset From, DateTimeOffset To)
{
    /// <summary>
    /// Whether the node is unresponsive but may still run. If it responds within 15 minutes and without a restart, its counts are
    /// recovered and the interval disappears.
    /// </summary>
    public bool IsOpen { get; init; }
}
