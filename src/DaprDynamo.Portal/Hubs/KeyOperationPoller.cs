using DaprDynamo.Client;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Hubs;

/// <summary>
/// Fills <see cref="KeyOperationLog"/> from the default view of each node's events. It polls only while the hub's <c>traces</c> group has a
/// subscriber, so that it costs the nodes and the portal nothing otherwise.
/// </summary>
internal sealed class KeyOperationPoller(
    HubSubscriptions subscriptions,
    KeyOperationLog log,
    LiveCluster cluster,
    DaprDynamoAdminClient api,
    TimeProvider time,
    ILogger<KeyOperationPoller> logger)
    : BackgroundService
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    private readonly ChangeSignal _signal = new();
    private readonly Dictionary<NodeAddress, (CancellationTokenSource Stop, Task Run)> _feeds = [];

    private DateTimeOffset? FirstSubscribedAt =>
        subscriptions.GetSubscribers(ClusterHubGroups.Traces).Min(static subscriber => (DateTimeOffset?)subscriber.SubscribedAt);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var subscriberChanges = subscriptions.Changes.Subscribe(_signal.Set);
        while (true)
        {
            if (FirstSubscribedAt is null)
            {
                await _signal.WaitAsync(stoppingToken);
            }
            else
            {
                await PollWhileSubscribedAsync(stoppingToken);
            }
        }
    }

    /// <summary>Runs a feed for each member of the cluster, until the last subscriber has left.</summary>
    private async Task PollWhileSubscribedAsync(CancellationToken cancellationToken)
    {
        using var clusterChanges = cluster.Subscribe(_signal.Set);
        var cursors = new Dictionary<string, EventCursor>(StringComparer.Ordinal);
        try
        {
            while (FirstSubscribedAt is { } subscribedAt)
            {
                var nodes = cluster.Current.Nodes.Values.Select(static node => node.Address).ToList();
                await StopFeedsAsync([.. _feeds.Keys.Except(nodes)]);
                foreach (var node in nodes.Where(node => !_feeds.ContainsKey(node)))
                {
                    // A subscriber does not receive the operations that had ended before it subscribed.
                    cursors.TryAdd(node.Name, new EventCursor(backlogStart: subscribedAt));
                    var stop = new CancellationTokenSource();
                    _feeds[node] = (stop, PollAsync(node, cursors[node.Name], stop.Token));
                }

                await _signal.WaitAsync(cancellationToken);
            }
        }
        finally
        {
            await StopFeedsAsync([.. _feeds.Keys]);
            log.Entries.Clear();
        }
    }

    private async Task StopFeedsAsync(List<NodeAddress> nodes)
    {
        foreach (var node in nodes)
        {
            _feeds.Remove(node, out var feed);
            await feed.Stop.CancelAsync();
            await feed.Run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            feed.Stop.Dispose();
        }
    }

    /// <summary>Polls a node until cancelled.</summary>
    private async Task PollAsync(NodeAddress node, EventCursor cursor, CancellationToken cancellationToken)
    {
        while (true)
        {
            var pause = RetryInterval;
            try
            {
                var response = await api.ReadEventsAsync(node, cursor.LastSequenceNumber, cursor.PollTimeout, cancellationToken);
                var events = cursor.Advance(response) ?? [];
                log.Entries.Add(response.NodeId, events.OfType<RequestEvent>());
                pause = cursor.PollPause;
            }
            catch (DaprDynamoException)
            {
                // Retry without a report, because the node's main feed calls the same endpoint, and reports its errors to the ring group.
            }
#pragma warning disable CA1031 // Logged and retried, so that one bad response cannot stop the feed.
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                logger.LogError(failure, "Failed to process events from {NodeId} for SignalR clients; retrying", node.Name);
            }
#pragma warning restore CA1031

            await Task.Delay(pause, time, cancellationToken);
        }
    }
}
