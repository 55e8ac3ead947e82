using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Configuration;

namespace DaprDynamo.StateStore.Components;

/// <summary>Creates the clients of all components. They share one pool of HTTP connections.</summary>
internal sealed class ClusterConnector(HttpMessageHandler handler, ILogger<DaprDynamoClient> logger) : IDisposable
{
    // The key need not exist.
    private const string ProbeKey = "daprdynamo||probe";

    // Each client applies its own timeout.
    private readonly HttpClient _http = new(handler, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>
    /// How long <see cref="ProbeAsync"/> tries. A sidecar waits five seconds for Init, and then exits with a message that names no cause.
    /// The rest of that time is for the check of the component's name.
    /// </summary>
    internal int ProbeTimeoutMs { get; init; } = 3500;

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

    /// <summary>Reads a key, to find out whether a component's addresses and token are right.</summary>
    /// <returns>The failure; null if a node accepted the token, even if the cluster is currently overloaded or lacks replicas.</returns>
    internal async Task<DaprDynamoException?> ProbeAsync(ClusterSettings settings, CancellationToken cancellationToken)
    {
        var client = new DaprDynamoClient(_http, OptionsFor(settings) with { TimeoutMs = ProbeTimeoutMs }, time: null, logger);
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

    /// <summary>Creates the client that serves a component's requests.</summary>
    internal DaprDynamoClient CreateClient(ClusterSettings settings)
    {
        var client = new DaprDynamoClient(_http, OptionsFor(settings), time: null, logger);
        client.EnableCoalescing();
        return client;
    }

    public void Dispose() => _http.Dispose();

    private static DaprDynamoClientOptions OptionsFor(ClusterSettings settings) =>
        new() { Nodes = settings.Nodes.Split(','), BearerToken = settings.ApiToken };
}
