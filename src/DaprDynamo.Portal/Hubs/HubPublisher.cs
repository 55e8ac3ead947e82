using System.Collections.Immutable;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Polling;
using Microsoft.AspNetCore.SignalR;

namespace DaprDynamo.Portal.Hubs;

/// <summary>
/// Sends updates to the hub's subscribers four times per second at most. It sends to each client individually, because a SignalR group send
/// completes only when the slowest client has accepted the message. It sleeps while there is no subscriber.
/// </summary>
internal sealed class HubPublisher(
    IHubContext<ClusterHub, IClusterHubClient> hub,
    HubSubscriptions subscriptions,
    LiveCluster cluster,
    KeyOperationLog operations,
    TimeProvider time)
    : IPollSource
{
    private const int MaxTraces = 500;
    private static readonly TimeSpan SendInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ActivityInterval = TimeSpan.FromSeconds(1);

    private (RingResponse? Ring, MembersResponse? Members, string? Nodes, string? Trouble) _lastRingState;
    private long _ringVersion;
    private (ImmutableSortedDictionary<string, NodeSnapshot>? Nodes, long At) _lastActivityState;
    private long _activityVersion;

    public IEnumerable<PollJob> ListJobs() =>
        subscriptions.IsEmpty ? [] : [PollJob.Every(SendInterval, "send updates to SignalR clients", PublishAll)];

    /// <summary>Sends pending updates to every subscriber that has no send in progress.</summary>
    internal void PublishAll()
    {
        PublishRing();
        PublishTraces();
        PublishActivity();
    }

    private void PublishRing()
    {
        if (subscriptions.GetSubscribers(ClusterHubGroups.Ring) is not { Count: > 0 } subscribers)
        {
            return;
        }

        var current = cluster.Current;
        // Summarize each node's connection state for change detection. Statistics are left out, so that they do not trigger a ring message.
        var nodes = string.Join(' ', current.Nodes.Select(node => $"{node.Key}:{node.Value.Feed}:{node.Value.EventsError}"));
        var next = (current.Ring, current.Members, nodes, current.Error);
        if (next != _lastRingState)
        {
            _lastRingState = next;
            _ringVersion++;
        }

        var message = new Lazy<RingMessage>(CreateRingMessage);
        foreach (var subscriber in subscribers.Where(subscriber => subscriber.ShouldSend(_ringVersion)))
        {
            subscriber.StartSend(_ringVersion, () => hub.Clients.Client(subscriber.ConnectionId).RingChanged(message.Value));
        }
    }

    private void PublishTraces()
    {
        var latest = operations.Entries.LastId;
        foreach (var subscriber in subscriptions.GetSubscribers(ClusterHubGroups.Traces).Where(subscriber => subscriber.ShouldSend(latest)))
        {
            var (added, lastId, missed) = operations.Entries.ReadSince(subscriber.SentVersion, MaxTraces);
            List<TraceMessage> entries = [.. added.Select(CreateTraceMessage)];
            subscriber.StartSend(lastId, () => hub.Clients.Client(subscriber.ConnectionId).TracesAdded(entries, missed));
        }
    }

    private void PublishActivity()
    {
        if (subscriptions.GetSubscribers(ClusterHubGroups.Activity) is not { Count: > 0 } subscribers)
        {
            return;
        }

        var nodes = cluster.Current.Nodes;
        if (_activityVersion == 0
            || (!ReferenceEquals(nodes, _lastActivityState.Nodes) && time.GetElapsedTime(_lastActivityState.At) >= ActivityInterval))
        {
            _lastActivityState = (nodes, time.GetTimestamp());
            _activityVersion++;
        }

        var message = new Lazy<ActivityMessage>(CreateActivityMessage);
        foreach (var subscriber in subscribers.Where(subscriber => subscriber.ShouldSend(_activityVersion)))
        {
            subscriber.StartSend(_activityVersion, () => hub.Clients.Client(subscriber.ConnectionId).ActivityTold(message.Value));
        }
    }

    private RingMessage CreateRingMessage()
    {
        var current = cluster.Current;
        var nodes = current.Nodes.Select(node =>
            new NodeMessage(node.Key, node.Value.Feed.ToString(), node.Value.FeedSince, node.Value.Error ?? node.Value.EventsError));
        return new(current.Ring, current.Members, [.. nodes], current.Error);
    }

    private ActivityMessage CreateActivityMessage() =>
        new(time.GetUtcNow(), [.. cluster.Current.Nodes.Values.Select(node => node.Stats).OfType<StatsResponse>()]);

    /// <summary>Converts an entry of <see cref="KeyOperationLog"/>. Its ID stays the same when it gains a second node's report.</summary>
    private static TraceMessage CreateTraceMessage(RequestTrace operation)
    {
        var coordination = operation.NodeReports.ElementAtOrDefault(1);
        return new(operation.FirstAssignedId, operation.NodeId, operation.Request, coordination?.NodeId, coordination?.Request);
    }
}
