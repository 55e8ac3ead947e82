using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Hubs;

/// <summary>Builds the hub's messages from the portal's cluster state.</summary>
internal sealed class HubMessageFactory(LiveCluster cluster, TimeProvider time)
{
    // Each row of a trace needs a message ID of its own that stays the same when the trace is sent again.
    private const int MessageIdsPerTrace = 100;

    internal RingMessage CreateRingMessage()
    {
        var current = cluster.Current;
        var nodes = current.Nodes.Select(node =>
            new NodeMessage(node.Key, node.Value.Feed.ToString(), node.Value.FeedSince, node.Value.Error ?? node.Value.EventsError));
        return new(current.Ring, current.Members, [.. nodes], current.Error);
    }

    internal ActivityMessage CreateActivityMessage() =>
        new(time.GetUtcNow(), [.. cluster.Current.Nodes.Values.Select(node => node.Stats).OfType<StatsResponse>()]);

    /// <summary>
    /// Converts traces to the form that released clients expect: one message per key operation, with one of the four verbs. A batch
    /// becomes a message per row, and a request without key operations becomes none.
    /// </summary>
    internal static List<TraceMessage> CreateTraceMessages(IEnumerable<RequestTrace> traces) =>
        [.. traces.SelectMany(static trace => trace.SplitByKeyOperation().Take(MessageIdsPerTrace).Select(CreateTraceMessage))];

    private static TraceMessage CreateTraceMessage(RequestTrace operation, int rowIndex) => new(
        (operation.FirstAssignedId * MessageIdsPerTrace) + rowIndex,
        operation.NodeId,
        operation.Request,
        operation.NodeReports.ElementAtOrDefault(1)?.NodeId,
        operation.NodeReports.ElementAtOrDefault(1)?.Request);
}
