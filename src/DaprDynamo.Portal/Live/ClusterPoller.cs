using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Nodes;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Keeps the portal's view of the cluster up to date. It polls one node for the member list and the ring, and runs a <see cref="NodeFeed"/>
/// for every member. The portal only pulls, so nodes need no configuration and any number of portals can run.
/// </summary>
internal sealed class ClusterPoller(
    PortalOptions options,
    DaprDynamoAdminClient api,
    LiveStores stores,
    KnownNodesFile remembered,
    TimeProvider time,
    ILogger<ClusterPoller> logger,
    INodeStarter? local = null)
    : BackgroundService
{
    private const int BestMemberListRank = 3;
    private const string ProcessingError = "The portal failed to process a node's report. See the portal's log.";
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinRefreshInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    // How long the cluster must be unreachable before that is logged. Nodes that start at the same time as the portal need some time.
    private static readonly TimeSpan UnreachableLogDelay = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _refreshRequested = new(0, 1);
    private readonly Dictionary<string, (NodeFeed Feed, CancellationTokenSource Stop, Task Run)> _feeds = new(StringComparer.Ordinal);
    private readonly Dictionary<string, EventCursor> _cursors = new(StringComparer.Ordinal);
    private readonly PersistentErrorLogGate _unreachableLogGate = new(UnreachableLogDelay, time);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                var succeeded = await TryRefreshAsync(stoppingToken);
                await _refreshRequested.WaitAsync(succeeded ? PollInterval : RetryInterval, stoppingToken);
                await Task.Delay(MinRefreshInterval, time, stoppingToken);
            }
        }
        finally
        {
            await Task.WhenAll(_feeds.Values.ToList().Select(StopFeedAsync));
        }
    }

    public override void Dispose()
    {
        _refreshRequested.Dispose();
        base.Dispose();
    }

    /// <summary>Refreshes the cluster state and catches all exceptions, so that an unexpected response cannot stop the portal.</summary>
    private async Task<bool> TryRefreshAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await RefreshAsync(cancellationToken);
        }
#pragma warning disable CA1031 // Logged and retried.
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            if (stores.Cluster.Current.Error != ProcessingError)
            {
                // Log only the first failure, because every retry is likely to fail in the same way.
                logger.LogError(failure, "Failed to process cluster state; retrying");
            }

            SetError(ProcessingError);
            return false;
        }
#pragma warning restore CA1031
    }

    /// <summary>Polls the nodes for the member list and the ring, and updates the cluster snapshot.</summary>
    /// <returns>True if a node that serves clients returned the member list.</returns>
    private async Task<bool> RefreshAsync(CancellationToken cancellationToken)
    {
        var clusterId = stores.Cluster.Current.Members?.Formation;
        (NodeAddress Node, MembersResponse Members)? best = null;
        string? firstError = null;
        foreach (var (candidate, isRemembered) in GetNodesToPoll(await remembered.ReadAsync(cancellationToken)))
        {
            try
            {
                var members = await api.ReadMembersAsync(candidate, cancellationToken);
                if (isRemembered && !members.Members.Any(member => member.IsSelf && member.NodeId == candidate.Name))
                {
                    // Skip a saved address that now belongs to a different node. The node ID is checked because files saved by releases
                    // before 0.3.0 contain no cluster ID.
                    continue;
                }

                if (best is null || RankMemberList(members, clusterId) > RankMemberList(best.Value.Members, clusterId))
                {
                    best = (candidate, members);
                }

                if (RankMemberList(members, clusterId) == BestMemberListRank)
                {
                    break;
                }
            }
            catch (DaprDynamoException failure)
            {
                firstError ??= failure.Message;
            }
        }

        if (best is not var (node, response))
        {
            ReportUnreachable(firstError ?? "No node is configured.");
            return false;
        }

        _unreachableLogGate.Reset();
        var present = GetCurrentMembers(response);
        await UpdateFeedsAsync(present, cancellationToken);
        if (response.Trouble is null)
        {
            await remembered.WriteAsync(present.Values, cancellationToken);
        }

        var ring = await ReadRingAsync(node, response, cancellationToken);
        stores.Cluster.Update(snapshot =>
        {
            if (IsUnchanged(snapshot, response) && ReferenceEquals(snapshot.Ring, ring))
            {
                return snapshot;
            }

            DateTimeOffset? since = response.Trouble is null ? null : snapshot.ErrorSince ?? time.GetUtcNow();
            return snapshot with { Members = response, Ring = ring, Error = response.Trouble, ErrorSince = since };
        });
        return response.Trouble is null;
    }

    /// <summary>
    /// Ranks a node's member list, to choose which one to display; higher is better. A list from the known cluster outranks one from
    /// another cluster, and a list from a node that serves clients outranks one from a node that does not.
    /// </summary>
    private static int RankMemberList(MembersResponse members, string? clusterId) =>
        (clusterId is null || members.Formation == clusterId ? 2 : 0) + (members.Trouble is null ? 1 : 0);

    /// <summary>
    /// Returns whether the snapshot already contains the member list in this response. The caller then keeps the snapshot, which avoids
    /// re-rendering pages and sending SignalR messages.
    /// </summary>
    private static bool IsUnchanged(ClusterSnapshot snapshot, MembersResponse response) =>
        snapshot.Members is { } known
            && known.Members.SequenceEqual(response.Members) && known with { Members = response.Members } == response
            && snapshot.Error == response.Trouble;

    private void ReportUnreachable(string error)
    {
        // Do not log unreachable nodes of a local cluster: they run in this process and log their own startup progress.
        var shouldLog = local is null && _unreachableLogGate.RecordError();
        if (shouldLog)
        {
            logger.LogWarning(
                "Failed to read the cluster's members from any node. Check that the nodes are running and that Portal:Nodes is correct. "
                + "{Trouble}", error);
        }

        SetError(error);
    }

    private void SetError(string error) => stores.Cluster.Update(snapshot => snapshot.Error == error
        ? snapshot
        : snapshot with { Error = error, ErrorSince = snapshot.ErrorSince ?? time.GetUtcNow() });

    /// <summary>
    /// Lists the nodes to poll, in order of preference: reachable members, configured seeds, other known members, and the members saved by
    /// the previous run.
    /// </summary>
    private IEnumerable<(NodeAddress Node, bool IsRemembered)> GetNodesToPoll(IEnumerable<NodeAddress> remembered)
    {
        var current = stores.Cluster.Current;
        var known = current.ReachableNodes.Concat(SeedNodes.Of(options, local)).Concat(current.Nodes.Values.Select(node => node.Address));
        return known.Select(node => (Node: node, IsRemembered: false))
            .Concat(remembered.Select(node => (Node: node, IsRemembered: true)))
            .DistinctBy(candidate => candidate.Node.Uri);
    }

    private async Task<RingResponse?> ReadRingAsync(NodeAddress node, MembersResponse members, CancellationToken cancellationToken)
    {
        var known = stores.Cluster.Current.Ring;
        var knownMembers = stores.Cluster.Current.Members;
        if (known is not null && (knownMembers?.ViewDigest, known.Epoch) == (members.ViewDigest, members.Epoch))
        {
            return known;
        }

        try
        {
            return await api.ReadRingAsync(node, key: null, cancellationToken);
        }
        catch (DaprDynamoException)
        {
            return known;
        }
    }

    private static Dictionary<string, NodeAddress> GetCurrentMembers(
        MembersResponse response) => response.Members.Where(member => member.IsPresent())
        .Select(member => new NodeAddress(member.NodeId, new Uri(member.Address)) { ClusterId = response.Formation })
        .ToDictionary(node => node.Name, StringComparer.Ordinal);

    private async Task UpdateFeedsAsync(Dictionary<string, NodeAddress> present, CancellationToken cancellationToken)
    {
        foreach (var (nodeId, feed) in _feeds.Where(feed => present.GetValueOrDefault(feed.Key) != feed.Value.Feed.Node).ToList())
        {
            _feeds.Remove(nodeId);
            await StopFeedAsync(feed);
        }

        stores.Cluster.Update(snapshot =>
        {
            var removed = snapshot.Nodes.Keys.Where(nodeId => !present.ContainsKey(nodeId)).ToList();
            var added = present.Where(node => snapshot.Nodes.GetValueOrDefault(node.Key)?.Address != node.Value)
                .Select(node => KeyValuePair.Create(node.Key, new NodeSnapshot(node.Value, FeedState.Connecting, time.GetUtcNow())))
                .ToList();
            return removed.Count + added.Count == 0
                ? snapshot
                : snapshot with { Nodes = snapshot.Nodes.RemoveRange(removed).SetItems(added) };
        });
        foreach (var (nodeId, address) in present.Where(node => !_feeds.ContainsKey(node.Key)))
        {
            var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            if (!_cursors.TryGetValue(nodeId, out var cursor))
            {
                // An idle node can still buffer events that history has already expired. They must not be stored again.
                cursor = new EventCursor(backlogStart: time.GetUtcNow() - options.HistoryDuration);
                _cursors[nodeId] = cursor;
            }

            var feed = new NodeFeed(address, cursor, api, stores, RequestRefresh, time, logger);
            _feeds[nodeId] = (feed, stop, feed.RunAsync(stop.Token));
        }
    }

    private void RequestRefresh()
    {
        // Signal a refresh only if none is pending, because one refresh serves all node pollers that request it.
        if (_refreshRequested.CurrentCount == 0)
        {
            try
            {
                _refreshRequested.Release();
            }
            catch (SemaphoreFullException)
            {
                // Another thread has just requested a refresh, so one is already pending.
            }
        }
    }

    private static async Task StopFeedAsync((NodeFeed Feed, CancellationTokenSource Stop, Task Run) feed)
    {
        await feed.Stop.CancelAsync();
        try
        {
            await feed.Run;
        }
        catch (OperationCanceledException)
        {
            // Expected: the feed was cancelled above.
        }

        feed.Stop.Dispose();
        feed.Feed.Dispose();
    }
}
