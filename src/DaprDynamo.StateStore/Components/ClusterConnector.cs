using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Configuration;

namespace DaprDynamo.StateStore.Components;

/// <summary>Probes the clusters of all components, and creates their clients. They share one pool of HTTP connections.</summary>
internal sealed class ClusterConnector(HttpMessageHandler handler, ILogger<DaprDynamoClient> logger) : IDisposable
{
    // The key need not exist.
    private const string ProbeKey = "daprdynamo||probe";

    // Each client applies its own timeout.
    private readonly HttpClient _http = new(handler, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>
    /// How long a probe waits for a node. It must be well below a sidecar's default <c>initTimeout</c> of five seconds, so that one
    /// unresponsive node does not fail Init.
    /// </summary>
    internal int ProbeTimeoutMs { get; init; } = 2000;

    internal static HttpMessageHandler CreateHandler() => new SocketsHttpHandler
    {
        // A host that is down never refuses a connection, so a short timeout leaves time to fail over.
        ConnectTimeout = TimeSpan.FromSeconds(2),

        // New connections resolve the nodes' names again.
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        UseCookies = false,

        // A sidecar sends no trace context to a component, so there is none to propagate.
        ActivityHeadersPropagator = null,
    };

    /// <summary>Asks every listed node for its cluster's members, once. That also checks the addresses and the token.</summary>
    internal async Task<ProbeResult> ProbeAsync(ClusterSettings settings, CancellationToken cancellationToken)
    {
        var results = await Task.WhenAll(settings.Nodes.Split(',').Select(node => ProbeAsync(node, settings.ApiToken, cancellationToken)));
        var clusters = results.SelectMany(static result => result.Clusters).DistinctBy(static cluster => cluster.ClusterId);

        // One node that accepts the token is enough. Otherwise, report a rejected token first, and then a failure that waiting may end.
        var failure = results.Select(static result => result.Failure).OrderBy(static failure => failure switch
        {
            null => 0,
            DaprDynamoUnauthorizedException => 1,
            { IsTransient: true } => 2,
            _ => 3,
        }).First();
        return new([.. clusters], failure);
    }

    /// <summary>Creates the client that serves a component's requests. This method sends no request.</summary>
    /// <param name="settings">The listed nodes and the token.</param>
    /// <param name="members">The members that are already known; null if there are none.</param>
    /// <param name="onMembersChanged">Is called in the background when the client's members may have changed.</param>
    internal ClusterClient CreateClient(ClusterSettings settings, ClusterMembers? members, Action onMembersChanged)
    {
        var options = new DaprDynamoClientOptions { Nodes = settings.Nodes.Split(','), BearerToken = settings.ApiToken };
        var router = new ClusterRouter(() => _http, options, TimeProvider.System, logger) { OnMapChanged = onMembersChanged };
        if (members is not null)
        {
            router.RestoreMembers(members.ClusterId, members.Nodes);
        }

        var client = new DaprDynamoClient(_http, options, router, TimeProvider.System);
        client.EnableCoalescing();
        return new(client, router);
    }

    public void Dispose() => _http.Dispose();

    private async Task<ProbeResult> ProbeAsync(string node, string? apiToken, CancellationToken cancellationToken)
    {
        var client = new DaprDynamoClient(_http, new() { BaseAddress = new(node), BearerToken = apiToken, TimeoutMs = ProbeTimeoutMs });
        var request = new KeyRequest(HttpMethod.Get, Key: "", Quorum: null) { MultiKeyPathAndQuery = KeyApi.NodesPath };
        try
        {
            using var response = await client.KeyConnection.SendAtMostOnceAsync(request, cancellationToken);
            if (response.Status is >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError)
            {
                // The portal and some proxies serve keys, but not the list of members.
                await client.GetAsync<RawJson>(ProbeKey, quorum: 1, cancellationToken);
                return new([], Failure: null);
            }

            var cluster = response.ReadBody(ApiJson.Context.NodesResponse);
            return new([new(cluster.Formation, cluster.Nodes)], Failure: null);
        }
        catch (DaprDynamoException failure)
        {
            var isAccepted = failure is (DaprDynamoOverloadedException or QuorumNotReachedException) and { ProblemType: not null };
            return new([], isAccepted ? null : failure);
        }
    }
}
