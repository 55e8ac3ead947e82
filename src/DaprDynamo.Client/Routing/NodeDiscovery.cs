using System.Net;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Errors;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Routing;

/// <summary>
/// Discovers the cluster's members with <c>GET /nodes</c>, and probes new and unresponsive nodes. Requests trigger this work, but it runs
/// in the background and never delays them.
/// </summary>
/// <param name="nodes">Receives the results.</param>
/// <param name="http">Returns the HTTP client for discovery and probes.</param>
/// <param name="options">The configured addresses and the token.</param>
/// <param name="log">Logs rejected discovery requests and nodes of other clusters.</param>
/// <param name="time">The clock of the probes' timeout.</param>
/// <param name="onMapChanged">Is called after a new cluster map has been applied.</param>
internal sealed class NodeDiscovery(
    NodeHealthTracker nodes,
    Func<HttpClient> http,
    DaprDynamoClientOptions options,
    ClientLog log,
    TimeProvider time,
    Action onMapChanged)
{
    private const int MaxNodesPerRefresh = 4;
    private const int MaxConcurrentProbes = 8;
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    private int _isRunning;

    /// <summary>Starts discovery in the background if it is due and not already running.</summary>
    internal void StartIfDue()
    {
        if (!options.UsesDiscovery || !nodes.IsDiscoveryDue)
        {
            return;
        }

        var wasIdle = Interlocked.CompareExchange(ref _isRunning, 1, 0) == 0;
        if (wasIdle)
        {
            // Queue the discovery without the caller's execution context, so that it does not become part of the current request's trace.
            ThreadPool.UnsafeQueueUserWorkItem(static search => _ = search.RunAsync(), this, preferLocal: false);
        }
    }

    /// <summary>Applies a map from an earlier run, and probes its members, which get no request before that succeeds.</summary>
    internal Task RestoreAsync(ClusterMap map)
    {
        nodes.ApplyMapIfUnknown(map);
        return ProbeDueNodesAsync(http());
    }

    private async Task RunAsync()
    {
        try
        {
            var client = http();
            if (nodes.IsClusterMapRefreshDue)
            {
                var map = await FetchClusterMapAsync(client).ConfigureAwait(false);
                nodes.ApplyMap(map);
                if (map is not null)
                {
                    onMapChanged();
                }
            }

            await ProbeDueNodesAsync(client).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            // Stop discovery, because the application has disposed its HTTP client or its service provider.
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    private async Task ProbeDueNodesAsync(HttpClient client)
    {
        foreach (var chunk in nodes.FindNodesToProbe().Chunk(MaxConcurrentProbes))
        {
            await Task.WhenAll(chunk.Select(node => ProbeAndRecordAsync(client, node))).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Asks a few nodes for the member list. If a configured address now leads to a cluster with a different ID, the client switches to
    /// that cluster, but only if none of the asked nodes still belongs to the cluster that it has been using.
    /// </summary>
    /// <returns>Null if nothing has changed, or no node returned the members.</returns>
    private async Task<ClusterMap?> FetchClusterMapAsync(HttpClient client)
    {
        ClusterMap? replacement = null;
        var isClusterAlive = false;
        foreach (var node in nodes.OrderNodesForKey("").Take(MaxNodesPerRefresh).Union(options.ConfiguredNodes.Take(MaxNodesPerRefresh)))
        {
            var probe = await ProbeAndRecordAsync(client, node).ConfigureAwait(false);
            if (probe.IsMember)
            {
                return probe.Map;
            }

            isClusterAlive |= probe.IsClusterIdConfirmed;
            replacement ??= options.IsConfigured(node) ? probe.Map : null;
        }

        if (isClusterAlive || replacement is null)
        {
            return null;
        }

        log.WarnClusterIdChanged(nodes.Map.ClusterId, replacement.ClusterId);
        return replacement;
    }

    /// <summary>Probes a node and records the result.</summary>
    private async Task<Probe> ProbeAndRecordAsync(HttpClient client, NodeAddress node)
    {
        var probe = await ProbeAsync(client, node).ConfigureAwait(false);

        // Decide whether this address counts as healthy as soon as it is reachable, even without returning a member list. That applies to
        // an address from the client's options, because it may be the portal, which does not serve /nodes. It does not apply if the address
        // was found to lead to another cluster, because a response such as 401 does not show that this has changed.
        var isTrusted = options.IsConfigured(node) && !probe.IsInOtherCluster && !nodes.LeadsToOtherCluster(node);
        nodes.RecordProbe(node, probe.IsMember || (probe.IsReachable && isTrusted));
        if (probe.IsInOtherCluster)
        {
            nodes.MarkAsInOtherCluster(node);
            log.WarnNodeOfOtherCluster(node);
        }

        return probe;
    }

    /// <summary>
    /// Whether a request for <c>/nodes</c> was rejected with a 4xx status, for example by a token check, a proxy or a sidecar. "No such
    /// path" does not count, because the portal does not serve that path.
    /// </summary>
    private static bool IsDiscoveryBlocked(HttpStatusCode status, ErrorBody? error) =>
        status is >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError && error?.ProblemType != ProblemTypes.NoSuchPath;

    /// <summary>Asks a node for the members.</summary>
    private async Task<Probe> ProbeAsync(HttpClient client, NodeAddress node)
    {
        using var limit = new CancellationTokenSource(ProbeTimeout, time);
        using var request = new HttpRequestMessage(HttpMethod.Get, node.Uri.AppendPath(KeyApi.NodesPath));
        request.AddClientHeaders(options.BearerToken);
        ClusterGuard.AddClusterId(request, node);
        if (nodes.Map.Tag is { } tag)
        {
            request.Headers.TryAddWithoutValidation("If-None-Match", tag);
        }

        try
        {
            using var response = await client.SendAsync(request, limit.Token).ConfigureAwait(false);
            var body = await response.Content.ReadAsByteArrayAsync(limit.Token).ConfigureAwait(false);
            var error = response.IsSuccessStatusCode ? null : ErrorBody.Parse(body);
            if (ClusterGuard.IsWrongClusterRejection(response))
            {
                return new Probe { IsReachable = true, IsInOtherCluster = true };
            }

            if (IsDiscoveryBlocked(response.StatusCode, error))
            {
                log.WarnDiscoveryRejected(node, (int)response.StatusCode, error?.Summary.Detail ?? error?.Summary.Message ?? "");
            }

            var map = response.StatusCode == HttpStatusCode.OK
                ? ClusterMap.Parse(response.Headers.ETag?.Tag, body, options.ResolveMemberAddress)
                : null;
            var isForeign = map is not null && nodes.Map.ClusterId is { } known && map.ClusterId != known;
            return new Probe
            {
                IsReachable = response.StatusCode < HttpStatusCode.InternalServerError,

                // The node is a member if it returned this cluster's member list, or status 304. A 304 is proof too, because the ETag of
                // /nodes depends on the cluster ID.
                IsMember = response.StatusCode == HttpStatusCode.NotModified || (map is not null && !isForeign),
                IsInOtherCluster = isForeign,
                IsClusterIdConfirmed = ClusterGuard.EchoesClusterId(response),
                Map = map,
            };
        }
        catch (Exception failure) when (ConnectionFailures.Includes(failure) || failure is OperationCanceledException)
        {
            return default;
        }
    }

    /// <summary>The result of asking one node for the member list.</summary>
    /// <param name="IsReachable">Whether the node responded without a server error.</param>
    /// <param name="IsMember">
    /// Whether the node belongs to the client's cluster. Until the client has learned its cluster's ID, any cluster counts.
    /// </param>
    /// <param name="IsInOtherCluster">Whether the node belongs to another cluster.</param>
    /// <param name="IsClusterIdConfirmed">Whether the response confirmed the expected cluster ID. Even an overloaded member confirms
    /// it.</param>
    /// <param name="Map">The members that the node returned; null if it returned none.</param>
    private readonly record struct Probe(
        bool IsReachable, bool IsMember, bool IsInOtherCluster, bool IsClusterIdConfirmed, ClusterMap? Map);
}
