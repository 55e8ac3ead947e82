using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Configuration;

namespace DaprDynamo.StateStore.Components;

/// <summary>Creates the clients of all components. They share one pool of HTTP connections.</summary>
internal sealed class ClusterConnector(HttpMessageHandler handler, ILogger<DaprDynamoClient> logger) : IDisposable
{
    // The key need not exist.
    private const string ProbeKey = "daprdynamo||probe";

    // A sidecar exits if Init takes longer than five seconds, even if Init then succeeds.
    private const int BriefTimeoutMs = 2000;

    // Each client applies its own timeout.
    private readonly HttpClient _http = new(handler, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan };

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

    /// <summary>Reads a key, to find out whether a client's addresses and token are right.</summary>
    /// <returns>The failure; null if a node accepted the token, even if the cluster is currently overloaded or lacks replicas.</returns>
    internal static async Task<DaprDynamoException?> ProbeAsync(DaprDynamoClient client, CancellationToken cancellationToken)
    {
        try
        {
            await client.GetAsync<RawJson>(ProbeKey, quorum: 1, cancellationToken);
            return null;
        }
        catch (DaprDynamoException failure)
        {
            return failure is (DaprDynamoOverloadedException or QuorumNotReachedException) and { ProblemType: not null } ? null : failure;
        }
    }

    /// <summary>Like <see cref="ProbeAsync"/>, but reports a failure before a sidecar's Init would time out.</summary>
    internal Task<DaprDynamoException?> ProbeBrieflyAsync(ClusterSettings settings, CancellationToken cancellationToken) =>
        ProbeAsync(new(_http, OptionsFor(settings) with { TimeoutMs = BriefTimeoutMs }, time: null, logger), cancellationToken);

    internal DaprDynamoClient CreateClient(ClusterSettings settings) => new(_http, OptionsFor(settings), time: null, logger);

    public void Dispose() => _http.Dispose();

    private static DaprDynamoClientOptions OptionsFor(ClusterSettings settings) =>
        new() { Nodes = settings.Nodes.Split(','), BearerToken = settings.ApiToken };
}
