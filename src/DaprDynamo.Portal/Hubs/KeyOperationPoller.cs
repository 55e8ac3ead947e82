using DaprDynamo.Client;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Hubs;

/// <summary>
/// Fills <see cref="KeyOperationLog"/> from the default view of each node's events. It polls only while the hub's <c>traces</c> group has a
/// subscriber, so that it costs the nodes and the portal nothing otherwise.
/// </summary>
internal sealed class KeyOperationPoller(
    HubSubscriptions subscriptions, KeyOperationLog log, LiveCluster cluster, DaprDynamoAdminClient api) : IPollSource
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, EventCursor> _cursors = new(StringComparer.Ordinal);

    public IEnumerable<PollJob> ListJobs()
    {
        var subscribedAt = subscriptions.GetSubscribers(ClusterHubGroups.Traces).MinBy(subscriber => subscriber.SubscribedAt)?.SubscribedAt;
        if (subscribedAt is null)
        {
            _cursors.Clear();
            log.Entries.Clear();
            yield break;
        }

        foreach (var node in cluster.Current.Nodes.Values.Select(node => node.Address))
        {
            // A subscriber does not receive the operations that had ended before it subscribed.
            _cursors.TryAdd(node.Name, new EventCursor(backlogStart: subscribedAt));
            var cursor = _cursors[node.Name];
            yield return new($"read the key operations of {node.Name}", cancellationToken => PollAsync(node, cursor, cancellationToken));
        }
    }

    private async Task<TimeSpan> PollAsync(NodeAddress node, EventCursor cursor, CancellationToken cancellationToken)
    {
        try
        {
            var response = await api.ReadEventsAsync(node, cursor.LastSequenceNumber, cursor.PollTimeout, cancellationToken);
            var events = cursor.Advance(response) ?? [];
            log.Entries.Add(response.NodeId, events.OfType<RequestEvent>());
            return cursor.PollPause;
        }
        catch (DaprDynamoException)
        {
            // Retry without a report, because the node's main feed calls the same endpoint, and reports its errors to the ring group.
            return RetryInterval;
        }
    }
}
