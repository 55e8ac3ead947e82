using System.Net.Sockets;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>Polls one node: long-polls its events, and reads its statistics every two seconds. It retries until cancelled.</summary>
internal sealed class NodeFeed(
    NodeAddress node, EventCursor cursor, DaprDynamoAdminClient api, LiveStores stores, Action onClusterEvent, TimeProvider time,
    ILogger logger) : IDisposable
{
    private static readonly TimeSpan StatsInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _statsRequested = new(0, 1);
    private readonly EvictedErrorCounts _evictedErrors = new(stores.Activity.PortalErrors.PortalId);

    internal NodeAddress Node => node;

    public void Dispose() => _statsRequested.Dispose();

    /// <summary>Polls the node until cancelled.</summary>
    internal Task RunAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(
            RunWithRetryAsync(
                PollEventsAsync,
                () => SetEventsError("The portal failed to process this node's events. See the portal's log."),
                cancellationToken),
            RunWithRetryAsync(PollStatsAsync, static () => { }, cancellationToken));

    /// <summary>Runs a polling loop and restarts it after an unexpected exception, so that one bad response cannot stop the feed.</summary>
    private async Task RunWithRetryAsync(Func<CancellationToken, Task> poll, Action onFailure, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await poll(cancellationToken);
            }
#pragma warning disable CA1031 // Logged and retried.
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                logger.LogError(failure, "Failed to process events from {NodeId}; reconnecting to the node", node.Name);
                onFailure();
                await Task.Delay(RetryInterval, time, cancellationToken);
            }
#pragma warning restore CA1031
        }
    }

    private async Task PollEventsAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var isFirst = cursor.LastSequenceNumber == 0;
                var response = await api.ReadEventsByRequestAsync(node, cursor.LastSequenceNumber, cursor.PollTimeout, cancellationToken);
                var events = cursor.Advance(response);
                if (events is not null)
                {
                    ApplyEvents(response with { Events = events }, isFirst);
                    SetEventsError(error: null);
                }

                await Task.Delay(cursor.PollPause, time, cancellationToken);
            }
            catch (DaprDynamoException failure)
            {
                SetEventsError(failure.Message);
                RequestStats();
                await Task.Delay(RetryInterval, time, cancellationToken);
            }
        }
    }

    private void ApplyEvents(TelemetryResponse response, bool isFirst)
    {
        stores.Traces.Add(response.NodeId, response.Events.OfType<RequestEvent>());
        if (response.UntracedErrors is { } untracedErrors && untracedErrors > cursor.UntracedErrors)
        {
            stores.Traces.AddUntracedErrors(untracedErrors - cursor.UntracedErrors, time.GetUtcNow());
            cursor.UntracedErrors = untracedErrors;
        }

        foreach (var telemetryEvent in response.Events.Where(telemetryEvent => telemetryEvent is not RequestEvent))
        {
            stores.Events.Add(response.NodeId, telemetryEvent);
            onClusterEvent();
        }

        // Count the events that the node discarded before the portal read them, except on the first poll: those predate the portal's
        // connection.
        if (response.Dropped > 0 && !isFirst)
        {
            UpdateSnapshot(current => current with { EventsDropped = current.EventsDropped + response.Dropped });
        }

        UpdateSnapshot(current =>
            current.UntracedRequestCount == response.SampledOut ? current : current with { UntracedRequestCount = response.SampledOut });
    }

    private async Task PollStatsAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var stats = await api.ReadStatsAsync(node, cancellationToken);
                stores.Activity.Add(node.Name, _evictedErrors.Restore(stats), time.GetUtcNow());

                // The hub publishes these statistics and the history stores them. Neither needs each node's list of hot keys.
                UpdateSnapshot(current => WithFeedState(current, FeedState.Live, null) with { Stats = stats with { Hot = null } });
            }
            catch (DaprDynamoException failure)
            {
                // Only a refused connection shows that the process has ended. After a timeout, the node may still serve other clients.
                if (failure.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
                {
                    stores.Activity.RecordStop(node.Name, time.GetUtcNow());
                }

                UpdateSnapshot(current => WithFeedState(current, FeedState.Lost, failure.Message));
            }

            await _statsRequested.WaitAsync(StatsInterval, cancellationToken);
        }
    }

    private NodeSnapshot WithFeedState(NodeSnapshot current, FeedState feed, string? error) => current.Feed == feed
        ? current with { Error = error }
        : current with { Feed = feed, FeedSince = time.GetUtcNow(), Error = error };

    private void SetEventsError(string? error) =>
        UpdateSnapshot(current => current.EventsError == error ? current : current with { EventsError = error });

    private void UpdateSnapshot(Func<NodeSnapshot, NodeSnapshot> change) => stores.Cluster.Update(
        snapshot =>
        {
            if (!snapshot.Nodes.TryGetValue(node.Name, out var current))
            {
                return snapshot;
            }

            var next = change(current);
            return ReferenceEquals(next, current) ? snapshot : snapshot with { Nodes = snapshot.Nodes.SetItem(node.Name, next) };
        },
        (before, after) => !after.Nodes[node.Name].RendersSameAs(before.Nodes[node.Name]));

    private void RequestStats()
    {
        if (_statsRequested.CurrentCount == 0)
        {
            _statsRequested.Release();
        }
    }
}
