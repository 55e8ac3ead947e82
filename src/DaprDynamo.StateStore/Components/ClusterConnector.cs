using System.Diagnostics;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.Connections;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.StateStore.Configuration;

namespace DaprDynamo.StateStore.Components;

/// <summary>Probes the clusters of all components, and creates their clients. They share one pool of HTTP connections.</summary>
internal sealed class ClusterConnector(HttpMessageHandler handler, ILogger<DaprDynamoClient> logger) : IDisposable
{
    // The key need not exist.
    private const string ProbeKey = "daprdynamo||probe";

    // Each client applies its own timeout.
    private readonly HttpClient _http = new(handler, disposeHandler: false)
    {
        Timeout = Timeout.InfiniteTimeSpan,
        DefaultRequestHeaders = { { "User-Agent", CallerName.UserAgent } },
    };

    /// <summary>
    /// How long <see cref="ProbeAsync"/> tries. By default, a sidecar allows five seconds for Init, and then exits with a message that
    /// names no cause. The rest of that time is for the check of the component's name.
    /// </summary>
    internal int ProbeTimeoutMs { get; init; } = 3500;

    /// <summary>How long a probe waits for a node's list of members. It is shorter, because one hung node delays Init this long.</summary>
    internal int MembersTimeoutMs { get; init; } = 2000;

    /// <summary>The timeout of a component's requests.</summary>
    internal int RequestTimeoutMs { get; init; } = new DaprDynamoClientOptions().TimeoutMs;

    internal static HttpMessageHandler CreateHandler(IConfiguration configuration) => new SocketsHttpHandler
    {
        ConnectCallback = HappyEyeballs.ConnectCallback,

        // A host that is down never refuses a connection, so a short timeout leaves time to fail over.
        ConnectTimeout = TimeSpan.FromSeconds(2),

        // New connections resolve the nodes' names again.
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        UseCookies = false,

        // Without a propagator, a request gets neither a span nor a header, which would be wasted unless traces are exported.
        ActivityHeadersPropagator = configuration.ExportsTraces() ? DistributedContextPropagator.Current : null,
    };

    /// <summary>Checks a component's addresses and token, and asks every listed node for its cluster's members.</summary>
    internal async Task<ProbeResult> ProbeAsync(ClusterSettings settings, CancellationToken cancellationToken)
    {
        var read = ReadKeyAsync(settings, cancellationToken);
        var lists = await Task.WhenAll(settings.Urls.Select(url => FindMembersAsync(url, settings.ApiToken, cancellationToken)));
        var responses = lists.OfType<NodeList>().ToList();
        return new([.. responses.Select(static each => each.Members).DistinctBy(static cluster => cluster.ClusterId)], await read)
        {
            ClientName = responses.Select(static each => each.ClientName).FirstOrDefault(static name => name is not null),
        };
    }

    /// <summary>Creates the client that serves a component's requests. This method sends no request.</summary>
    /// <param name="settings">The listed nodes and the token.</param>
    /// <param name="members">The members to fall back to if no listed node responds; null if there are none.</param>
    /// <param name="abandoned">The table that the clients of all components share.</param>
    /// <param name="onMembersChanged">Is called in the background when the client's members may have changed.</param>
    internal ClusterClient CreateClient(
        ClusterSettings settings, ClusterMembers? members, AbandonedWrites abandoned, Action onMembersChanged)
    {
        var options = OptionsFor(settings) with { TimeoutMs = RequestTimeoutMs, CombineRequests = true };
        var router = new ClusterRouter(() => _http, options, TimeProvider.System, logger)
        {
            OnMapChanged = onMembersChanged,
            AbandonedWrites = abandoned,
        };
        if (members is not null)
        {
            router.SetFallbackMembers(members.ClusterId, members.Nodes);
        }

        var client = new DaprDynamoClient(_http, options, router, TimeProvider.System).ExtendLimits();
        client.KeyConnection.Sender.AddHeaders = CallerName.AddTo;
        return new(client, router, members);
    }

    public void Dispose() => _http.Dispose();

    private static DaprDynamoClientOptions OptionsFor(ClusterSettings settings) =>
        new() { Nodes = settings.Urls, BearerToken = settings.ApiToken, Json = ApiJson.Context.Options };

    /// <returns>The value of <see cref="ProbeResult.Failure"/>.</returns>
    private async Task<DaprDynamoException?> ReadKeyAsync(ClusterSettings settings, CancellationToken cancellationToken)
    {
        var client = new DaprDynamoClient(_http, OptionsFor(settings) with { TimeoutMs = ProbeTimeoutMs }, time: null, logger);
        try
        {
            await client.GetAsync<RawJson>(ProbeKey, ReadConsistency.Eventual, quorum: 1, cancellationToken);
            return null;
        }
        catch (DaprDynamoException denied) when (denied.ProblemType == ProblemTypes.MissingRight)
        {
            // The token is valid, but limited to its application's keys.
            return null;
        }
        catch (DaprDynamoException failure)
        {
            return failure is (DaprDynamoOverloadedException or QuorumNotReachedException) and { ProblemType: not null } ? null : failure;
        }
    }

    /// <returns>Null if the URL lists no members. The portal and some proxies serve only keys.</returns>
    private async Task<NodeList?> FindMembersAsync(string url, string? apiToken, CancellationToken cancellationToken)
    {
        var client = new DaprDynamoClient(_http, new() { BaseAddress = new(url), BearerToken = apiToken, TimeoutMs = MembersTimeoutMs });
        var request = new KeyRequest(HttpMethod.Get, Key: "", Quorum: null) { MultiKeyPathAndQuery = KeyApi.NodesPath };
        try
        {
            using var response = await client.KeyConnection.SendAtMostOnceAsync(request, cancellationToken);
            var cluster = response.ReadBody(ApiJson.Context.NodesResponse);
            return new(new(cluster.Formation, cluster.Nodes), response.ClientName);
        }
        catch (DaprDynamoException)
        {
            return null;
        }
    }

    private sealed record NodeList(ClusterMembers Members, string? ClientName);
}
