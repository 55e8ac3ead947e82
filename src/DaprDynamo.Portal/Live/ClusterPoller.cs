using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live.Rights;
using DaprDynamo.Portal.Nodes;
using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Polls one node for the member list and the ring. The portal only pulls, so nodes need no configuration and any number of portals can
/// run.
/// </summary>
internal sealed class ClusterPoller(
    PortalOptions options,
    DaprDynamoAdminClient api,
    LiveStores stores,
    KnownNodesFile remembered,
    ScopeTracker scope,
    TimeProvider time,
    ILogger<ClusterPoller> logger,
    INodeStarter? local = null)
    : IPollSource
{
    private const int BestMemberListRank = 3;
    private const string ProcessingError = "The portal failed to process a node's report. See the portal's log.";

    // Replaces the message of the 401, which names only settings of the nodes.
    private const string TokenError = "The nodes reject the portal's Portal:ClusterToken.";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    // How long the cluster must be unreachable before that is logged. Nodes that start at the same time as the portal need some time.
    private static readonly TimeSpan UnreachableLogDelay = TimeSpan.FromSeconds(10);

    private readonly PersistentErrorLogGate _unreachableLogGate = new(UnreachableLogDelay, time);

    public IEnumerable<PollJob> ListJobs() =>
    [
        new("read the cluster's members", PollAsync)
        {
            // An event announces each step of a ring change. The members' conditions come with the statistics instead.
            Inputs = stores.Events.Current,
            OnFailure = () => SetError(ClusterErrorKind.Processing, ProcessingError),
        },
    ];

    private async Task<TimeSpan> PollAsync(CancellationToken cancellationToken)
    {
        var starting = local?.StartingNodeCount;
        if (starting != stores.Cluster.Current.StartingNodeCount)
        {
            stores.Cluster.Update(snapshot => snapshot with { StartingNodeCount = starting });
        }

        var isServing = await RefreshAsync(cancellationToken);
        return isServing && starting is null ? PollInterval : RetryInterval;
    }

    /// <summary>Polls the nodes for the member list and the ring, and updates the cluster snapshot.</summary>
    /// <returns>True if a node that serves clients returned the member list.</returns>
    private async Task<bool> RefreshAsync(CancellationToken cancellationToken)
    {
        var clusterId = stores.Cluster.Current.Members?.Formation;
        (NodeAddress Node, MembersResponse Members)? best = null;
        DaprDynamoException? firstFailure = null;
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
                firstFailure ??= failure;
            }
        }

        if (best is not var (node, response))
        {
            ReportUnreachable(firstFailure);
            return false;
        }

        _unreachableLogGate.Reset();

        // Do this before the members are published, so that their first reports are not hidden for lack of a scope.
        await scope.RefreshAsync(node, response.HasClients, cancellationToken);
        var present = GetCurrentMembers(response);
        UpdateNodes(present);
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
            var updated = snapshot with { Members = response, Ring = ring };
            return updated with { Error = response.Trouble, ErrorKind = ClusterErrorKind.NotServing, ErrorSince = since };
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
    /// Returns whether the snapshot already contains the member list in this response. The caller then keeps the snapshot, because
    /// the hub sends its ring message only when something has changed. It compares JSON, because records compare lists by reference.
    /// </summary>
    internal static bool IsUnchanged(ClusterSnapshot snapshot, MembersResponse response) =>
        snapshot.Error == response.Trouble && JsonSerializer.Serialize(snapshot.Members) == JsonSerializer.Serialize(response);

    // Dapr's two tokens also cause a 401, and their errors name the variable to correct.
    private static bool IsClusterTokenRejected(DaprDynamoException? failure) =>
        failure is DaprDynamoUnauthorizedException && !failure.Message.Contains("APP_API_TOKEN", StringComparison.Ordinal);

    private void ReportUnreachable(DaprDynamoException? failure)
    {
        var (kind, error) = IsClusterTokenRejected(failure)
            ? (ClusterErrorKind.TokenRejected, TokenError)
            : (ClusterErrorKind.Unreachable, failure?.Message ?? "No node is configured.");

        // Do not log unreachable nodes of a local cluster: they run in this process and log their own startup progress.
        var shouldLog = local is null && _unreachableLogGate.RecordError();
        if (shouldLog)
        {
            logger.LogWarning(
                "Failed to read the cluster's members from any node. Check that the nodes are running and that Portal:Nodes is correct. "
                + "{Trouble}", error);
        }

        SetError(kind, error);
    }

    private void SetError(ClusterErrorKind kind, string error) => stores.Cluster.Update(snapshot => snapshot.Error == error
        ? snapshot
        : snapshot with { Error = error, ErrorKind = kind, ErrorSince = snapshot.ErrorSince ?? time.GetUtcNow() });

    /// <summary>
    /// Lists the nodes to poll, in order of preference: reachable members, configured seeds, other known members, and the members saved by
    /// the previous run.
    /// </summary>
    private IEnumerable<(NodeAddress Node, bool IsRemembered)> GetNodesToPoll(IEnumerable<NodeAddress> remembered)
    {
        var current = stores.Cluster.Current;

        // During an upgrade, only the nodes of the newer release report its state.
        var reachable = current.Nodes.Values.Where(node => node.Feed == FeedState.Live)
            .OrderByDescending(node => Version.TryParse(node.Stats?.Version, out var version) ? version : null)
            .Select(node => node.Address);
        var known = reachable.Concat(SeedNodes.Of(options, local)).Concat(current.Nodes.Values.Select(node => node.Address));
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

    private void UpdateNodes(Dictionary<string, NodeAddress> present) => stores.Cluster.Update(snapshot =>
    {
        var removed = snapshot.Nodes.Keys.Where(nodeId => !present.ContainsKey(nodeId)).ToList();
        var added = present.Where(node => snapshot.Nodes.GetValueOrDefault(node.Key)?.Address != node.Value)
            .Select(node => KeyValuePair.Create(node.Key, new NodeSnapshot(node.Value, FeedState.Connecting, time.GetUtcNow())))
            .ToList();
        return removed.Count + added.Count == 0
            ? snapshot
            : snapshot with { Nodes = snapshot.Nodes.RemoveRange(removed).SetItems(added) };
    });
}
