using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Contracts.Hub;

/// <summary>
/// The messages that the portal's SignalR hub (<c>/hubs/cluster</c>) sends to its clients. A client subscribes and unsubscribes with the
/// hub methods <c>Watch(group)</c> and <c>Unwatch(group)</c>. <see cref="ClusterHubGroups"/> lists the groups.
/// </summary>
/// <example>
/// In JavaScript:
/// <code>
/// const hub = new signalR.HubConnectionBuilder().withUrl("http://localhost:5080/hubs/cluster").build();
/// hub.on("TracesAdded", requests => requests.forEach(({ nodeId, request }) =>
///     console.log(nodeId, request.verb, request.key, request.status)));
/// await hub.start();
/// await hub.invoke("Watch", "traces");
/// </code>
/// </example>
public interface IClusterHubClient
{
    /// <summary>
    /// Sent to the group <c>ring</c> when the client subscribes, and whenever the ring, a member or a node's reachability changes.
    /// </summary>
    Task RingChanged(RingMessage message);

    /// <summary>
    /// Sent to the group <c>traces</c> at most four times per second. The message contains the key operations that were traced since the
    /// previous message. A batch has an entry per key, and other requests without a key operation have none.
    /// </summary>
    /// <param name="messages">The most recent requests, oldest first.</param>
    /// <param name="missed">The number of requests that were omitted because the message was full or the client was too slow.</param>
    Task TracesAdded(IReadOnlyList<TraceMessage> messages, int missed);

    /// <summary>Sent to the group <c>activity</c> when the client subscribes, and then at most once per second.</summary>
    Task ActivityTold(ActivityMessage message);
}

/// <summary>Where clients connect to the hub.</summary>
public static class ClusterHubEndpoint
{
    /// <summary>The hub's path on the portal.</summary>
    public const string Path = "/hubs/cluster";
}

/// <summary>The names of the SignalR groups to which a client of the cluster hub can subscribe.</summary>
public static class ClusterHubGroups
{
    /// <summary>The ring and its members.</summary>
    public const string Ring = "ring";

    /// <summary>Live traces of client requests.</summary>
    public const string Traces = "traces";

    /// <summary>The nodes' statistics.</summary>
    public const string Activity = "activity";

    /// <summary>The names of all groups.</summary>
    public static IReadOnlyList<string> All { get; } = [Ring, Traces, Activity];
}

/// <summary>The cluster as the portal sees it.</summary>
/// <param name="Ring">The ring; null until a node has reported it.</param>
/// <param name="Members">The members; null until a node has reported them.</param>
/// <param name="Nodes">The nodes that the portal monitors.</param>
/// <param name="Trouble">Why the portal cannot determine the cluster's state; null if it can.</param>
public sealed record RingMessage(RingResponse? Ring, MembersResponse? Members, IReadOnlyList<NodeMessage> Nodes, string? Trouble);

/// <summary>A node that the portal monitors.</summary>
/// <param name="NodeId">The node's ID.</param>
/// <param name="Feed">The state of the portal's connection to the node: <c>Connecting</c>, <c>Live</c> or <c>Lost</c>.</param>
/// <param name="FeedSince">When the connection entered this state.</param>
/// <param name="Trouble">Why the node does not respond, or why the portal cannot read its events; null if there is no problem.</param>
public sealed record NodeMessage(string NodeId, string Feed, DateTimeOffset FeedSince, string? Trouble);

/// <summary>The trace of a client request.</summary>
/// <param name="Id">
/// The trace's ID. The hub can send a trace again with the same ID and more detail. Replace the earlier message with the later one.
/// </param>
/// <param name="NodeId">The node that received the request from the client.</param>
/// <param name="Request">The event that the receiving node recorded.</param>
/// <param name="CoordinatorId">The node to which the request was forwarded; null if it was not forwarded.</param>
/// <param name="Coordination">
/// The event that the coordinator recorded; null if the request was not forwarded, or the event is unavailable.
/// </param>
public sealed record TraceMessage(long Id, string NodeId, RequestEvent Request, string? CoordinatorId, RequestEvent? Coordination);

/// <summary>The nodes' cumulative statistics. Subtract the counters of two messages to get the activity between them.</summary>
/// <param name="At">When the portal sent the message.</param>
/// <param name="Nodes">The latest statistics of each node.</param>
public sealed record ActivityMessage(DateTimeOffset At, IReadOnlyList<StatsResponse> Nodes);
