using System.Collections.Immutable;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live;

/// <summary>An immutable snapshot of the portal's view of the cluster.</summary>
public sealed record ClusterSnapshot
{
    /// <summary>The initial snapshot, before any node has responded.</summary>
    public static ClusterSnapshot Empty { get; } = new();

    /// <summary>The ring; null until a node has reported it.</summary>
    public RingResponse? Ring { get; init; }

    /// <summary>The member list from the last polled node, including former members; null until a node has reported it.</summary>
    public MembersResponse? Members { get; init; }

    /// <summary>The nodes that the portal polls, by node ID.</summary>
    public ImmutableSortedDictionary<string, NodeSnapshot> Nodes { get; init; } =
        ImmutableSortedDictionary.Create<string, NodeSnapshot>(StringComparer.Ordinal);

    /// <summary>The node that a rolling restart expects to be out of service; null if there is none.</summary>
    public string? RestartingNodeId { get; init; }

    /// <summary>The number of nodes with which the local cluster is starting; null if it has started, or there is none.</summary>
    public int? StartingNodeCount { get; init; }

    /// <summary>The error that prevents the portal from refreshing this snapshot; null if it is up to date.</summary>
    public string? Error { get; init; }

    /// <summary>The cause of <see cref="Error"/>, if there is one.</summary>
    public ClusterErrorKind ErrorKind { get; init; }

    /// <summary>When refreshing began to fail; null if the snapshot is up to date.</summary>
    public DateTimeOffset? ErrorSince { get; init; }

    /// <summary>The keys that the portal may show now. It is not stored with the snapshot.</summary>
    internal KeyScope Scope { get; init; } = KeyScope.All;

    /// <summary>The cluster's name; null if it is unknown, or is the default, which only repeats the product's.</summary>
    internal string? DistinctName => Ring?.ClusterName is { } name and not NodeDefaults.ClusterName ? name : null;

    /// <summary>The nodes that currently respond to the portal, ordered by node ID.</summary>
    public IEnumerable<NodeAddress> ReachableNodes => Nodes.Values.Where(node => node.Feed == FeedState.Live).Select(node => node.Address);

    /// <summary>
    /// Counts the hints that reachable nodes hold for a node. The counts of unreachable nodes are out of date, and those nodes cannot
    /// deliver their hints anyway.
    /// </summary>
    internal long CountDeliverableHints(string nodeId) =>
        Nodes.Values.Where(node => node.Feed == FeedState.Live).Sum(node => node.Stats?.Hints.Pending.GetValueOrDefault(nodeId) ?? 0);
}

/// <summary>The portal's view of one node.</summary>
/// <param name="Feed">The state of the portal's connection to the node.</param>
/// <param name="FeedSince">When the connection entered that state.</param>
public sealed record NodeSnapshot(NodeAddress Address, FeedState Feed, DateTimeOffset FeedSince)
{
    /// <summary>The error from the last statistics request; null if it succeeded.</summary>
    public string? Error { get; init; }

    /// <summary>The kind of <see cref="Error"/>.</summary>
    public ReportFailure? Failure { get; init; }

    /// <summary>The error that prevents the portal from reading the node's events; null if there is none.</summary>
    public string? EventsError { get; init; }

    /// <summary>The latest statistics; null until the node has reported any.</summary>
    public StatsResponse? Stats { get; init; }

    /// <summary>Whether the next statistics are overdue, as when the node has just frozen.</summary>
    public bool IsStale { get; init; }

    /// <summary>The number of events that the node discarded before the portal read them.</summary>
    public long EventsDropped { get; init; }

    /// <summary>The number of requests that the node did not trace because it samples under heavy load.</summary>
    public long UntracedRequestCount { get; init; }
}

/// <summary>Why the portal cannot refresh its snapshot.</summary>
public enum ClusterErrorKind
{
    /// <summary>No node has returned its member list.</summary>
    Unreachable,

    /// <summary>The nodes respond, but none serves clients.</summary>
    NotServing,

    /// <summary>The nodes reject the portal's token.</summary>
    TokenRejected,

    /// <summary>The portal has failed to process a report.</summary>
    Processing,
}

/// <summary>The state of the portal's connection to a node.</summary>
public enum FeedState
{
    /// <summary>The first request has not completed yet.</summary>
    Connecting,

    /// <summary>The node responds.</summary>
    Live,

    /// <summary>The node does not respond. The portal keeps retrying.</summary>
    Lost,
}
