using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Hubs;

/// <summary>Builds the hub's messages from the portal's cluster state.</summary>
internal sealed class HubMessageFactory(LiveCluster cluster, TimeProvider time)
{
    internal RingMessage CreateRingMessage()
    {
        var current = cluster.Current;
        var nodes = current.Nodes.Select(node =>
            new NodeMessage(node.Key, node.Value.Feed.ToString(), node.Value.FeedSince, node.Value.Error ?? node.Value.EventsError));
        return new(current.Ring, current.Members, [.. nodes], current.Error);
    }

    internal ActivityMessage CreateActivityMessage() =>
        new(time.GetUtcNow(), [.. cluster.Current.Nodes.Values.Select(node => node.Stats).OfType<StatsResponse>()]);

    /// <summary>Converts an entry of <see cref="KeyOperationLog"/>. Its ID stays the same when it gains a second node's report.</summary>
    internal static TraceMessage CreateTraceMessage(RequestTrace operation)
    {
        var coordination = operation.NodeReports.ElementAtOrDefault(1);
        return new(operation.FirstAssignedId, operation.NodeId, operation.Request, coordination?.NodeId, coordination?.Request);
    }
}
