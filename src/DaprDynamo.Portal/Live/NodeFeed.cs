using System.Net.Sockets;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Nodes;
using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Live;

/// <summary>Long-polls the events of every member, and reads its statistics every two seconds.</summary>
internal sealed class NodeFeed(
    PortalOptions options, DaprDynamoAdminClient api, LiveStores stores, TimeProvider time, INodeStarter? local = null) : IPollSource
{
    private const string ProcessingError = "The portal failed to process this node's events. See the portal's log.";

    private static readonly TimeSpan StatsInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    // A frozen node counts as lost only when the request times out. Its last report must stop vouching for it before that.
    private static readonly TimeSpan StaleAfter = TimeSpan.FromSeconds(2);

    // The portal records its own errors, and the passing of time, even if no node responds.
    private static readonly TimeSpan ActivityInterval = TimeSpan.FromSeconds(1);

    // A cursor outlives its member, so that the events of a node that joins again are not read twice.
    private readonly Dictionary<string, EventCursor> _cursors = new(StringComparer.Ordinal);

    public IEnumerable<PollJob> ListJobs()
    {
        yield return PollJob.Every(
            ActivityInterval, "record activity", () => stores.Activity.Advance(time.GetUtcNow(), stores.Cluster.Current.Nodes.ContainsKey));
        foreach (var snapshot in stores.Cluster.Current.Nodes.Values)
        {
            var node = snapshot.Address;

            // An idle node can still buffer events that history has already expired. They must not be stored again.
            _cursors.TryAdd(node.Name, new EventCursor(backlogStart: time.GetUtcNow() - options.HistoryDuration));
            var cursor = _cursors[node.Name];
            yield return new($"read the events of {node.Name}", cancellationToken => PollEventsAsync(node, cursor, cancellationToken))
            {
                OnFailure = () => SetEventsError(node, ProcessingError),
            };

            // The long poll is the first request to notice that a node has stopped.
            yield return new($"read the statistics of {node.Name}", cancellationToken => PollStatsAsync(node, cancellationToken))
            {
                Inputs = (node, snapshot.EventsError),
            };
        }
    }

    private async Task<TimeSpan> PollEventsAsync(NodeAddress node, EventCursor cursor, CancellationToken cancellationToken)
    {
        try
        {
            var isFirst = cursor.LastSequenceNumber == 0;
            var response = await api.ReadEventsByRequestAsync(node, cursor.LastSequenceNumber, cursor.PollTimeout, cancellationToken);
            var events = cursor.Advance(response);
            if (events is not null)
            {
                ApplyEvents(node, cursor, response with { Events = events }, isFirst);
                SetEventsError(node, error: null);
            }

            return cursor.PollPause;
        }
        catch (DaprDynamoException failure)
        {
            SetEventsError(node, failure.Message);
            return RetryInterval;
        }
    }

    private void ApplyEvents(NodeAddress node, EventCursor cursor, TelemetryResponse response, bool isFirst)
    {
        stores.Traces.Add(response.NodeId, response.Events.OfType<RequestEvent>());
        if (response.UntracedErrors is { } untracedErrors && untracedErrors > cursor.UntracedErrors)
        {
            stores.Traces.AddUntracedErrors(untracedErrors - cursor.UntracedErrors, time.GetUtcNow());
            cursor.UntracedErrors = untracedErrors;
        }

        foreach (var telemetryEvent in EventSelection.Of(response, time.GetUtcNow() - options.HistoryDuration, local?.StartingUntil))
        {
            stores.Events.Add(response.NodeId, telemetryEvent);
        }

        // The events that the node discarded before the first poll predate the portal's connection, so they do not count.
        var dropped = isFirst ? 0 : response.Dropped;
        stores.Cluster.UpdateNode(
            node, current => current with { EventsDropped = current.EventsDropped + dropped, UntracedRequestCount = response.SampledOut });
    }

    private async Task<TimeSpan> PollStatsAsync(NodeAddress node, CancellationToken cancellationToken)
    {
        try
        {
            var stats = await ReadStatsAsync(node, cancellationToken);
            stores.Activity.Add(node.Name, stats, time.GetUtcNow());

            // The hub publishes these statistics and the history stores them. Neither needs each node's list of hot keys.
            stores.Cluster.UpdateNode(node, current => WithResult(current, failure: null) with { Stats = stats with { Hot = null } });
        }
        catch (DaprDynamoException failure)
        {
            // Only a refused connection shows that the process has ended. After a timeout, the node may still serve other clients.
            if (failure.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
            {
                stores.Activity.RecordStop(node.Name, time.GetUtcNow());
            }

            stores.Cluster.UpdateNode(node, current => WithResult(current, failure));
        }

        return StatsInterval;
    }

    private async Task<StatsResponse> ReadStatsAsync(NodeAddress node, CancellationToken cancellationToken)
    {
        var request = api.ReadStatsAsync(node, cancellationToken);
        await ((Task)request.WaitAsync(StaleAfter, time, CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!request.IsCompleted)
        {
            stores.Cluster.UpdateNode(node, current => current with { IsStale = true });
        }

        return await request;
    }

    private NodeSnapshot WithResult(NodeSnapshot current, DaprDynamoException? failure)
    {
        var feed = failure is null ? FeedState.Live : FeedState.Lost;
        return current with
        {
            Feed = feed,
            IsStale = false,
            FeedSince = feed == current.Feed ? current.FeedSince : time.GetUtcNow(),
            Error = failure?.Message,
            Failure = failure is null ? null : ReportFailures.Classify(failure, failure.Status, failure.ProblemType),
        };
    }

    private void SetEventsError(NodeAddress node, string? error) =>
        stores.Cluster.UpdateNode(node, current => current with { EventsError = error });
}
