using System.Collections.Immutable;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// An immutable snapshot of everything that the portal knows about the cluster. A part that has not changed is the same instance as in the
/// previous snapshot, so a page can compare parts by reference to decide whether to render.
/// </summary>
public sealed record PortalSnapshot
{
    /// <summary>The initial snapshot, before any node has responded.</summary>
    public static PortalSnapshot Empty { get; } = new();

    /// <summary>The members, the ring and the nodes' latest statistics.</summary>
    public ClusterSnapshot Cluster { get; init; } = ClusterSnapshot.Empty;

    /// <summary>The cluster's health; null until a node has reported the cluster's state.</summary>
    public ClusterHealth? Health { get; init; }

    /// <summary>The activity of all nodes in the last 15 minutes.</summary>
    public ActivityWindow Activity { get; init; } = new([], []);

    /// <summary>The metrics that the overview shows.</summary>
    public KeyMetrics Metrics { get; init; } = KeyMetrics.None;

    /// <summary>The most used keys, key prefixes and callers.</summary>
    public HotItems Hot { get; init; } = HotItems.None;

    /// <summary>The latest cluster events, oldest first.</summary>
    public IReadOnlyList<ClusterEvent> Events { get; init; } = [];

    /// <summary>The latest incidents.</summary>
    public ImmutableList<Incident> Incidents { get; init; } = [];

    /// <summary>The latest request traces, in the order in which they reached the portal.</summary>
    public IReadOnlyList<RequestTrace> Traces { get; init; } = [];

    /// <summary>The operations and callers that traces have shown, and the errors that have no trace.</summary>
    public TraceSummary TraceSummary { get; init; } = TraceSummary.Empty;
}
