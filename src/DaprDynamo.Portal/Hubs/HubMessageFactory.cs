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
    /// <param name="traces">Traces from the <see cref="TraceLog"/>.</param>
    /// <param name="lastSentId">The log's ID at the previous message. A row is sent again only if it has gained a report since.</param>
    internal static List<TraceMessage> CreateTraceMessages(IEnumerable<RequestTrace> traces, long lastSentId) =>
        [.. traces.SelectMany(trace => CreateMessagesOfTrace(trace, lastSentId))];

    private static IEnumerable<TraceMessage> CreateMessagesOfTrace(RequestTrace trace, long lastSentId)
    {
        var requestId = trace.ReportIds[0];
        foreach (var (rowIndex, operation) in trace.SplitByKeyOperation().Take(MessageIdsPerTrace).Index())
        {
            var coordination = operation.NodeReports.ElementAtOrDefault(1);
            var coordinationId = coordination is null ? requestId : trace.ReportIds[trace.NodeReports.IndexOf(coordination)];
            if (Math.Max(requestId, coordinationId) <= lastSentId)
            {
                continue;
            }

            // A coordinator's report that arrived first may have been sent alone. Reuse its message ID, so that clients replace it.
            var messageId = coordinationId < requestId ? coordinationId * MessageIdsPerTrace : (requestId * MessageIdsPerTrace) + rowIndex;
            yield return new(messageId, operation.NodeId, operation.Request, coordination?.NodeId, coordination?.Request);
        }
    }
}
