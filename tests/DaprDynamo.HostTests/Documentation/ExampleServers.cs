using DaprDynamo.Client;
using DaprDynamo.HostTests.Dapr;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>The servers that the examples assume, in this process: five nodes without tokens, one node with tokens, and sidecars.</summary>
public sealed class ExampleServers : IAsyncLifetime
{
    internal const string ApiToken = "the-api-token-of-the-examples";
    internal const string ClusterToken = "the-cluster-token-of-the-examples";

    private readonly Stack<IAsyncDisposable> _started = new();

    internal TestCluster Cluster { get; private set; } = null!;

    internal DaprDynamoClient Client { get; private set; } = null!;

    /// <summary>
    /// Maps each port in the documentation to the port of a test server, for documentation pages whose examples send no token.
    /// </summary>
    internal Dictionary<int, int> Ports { get; } = [];

    /// <summary>
    /// Maps each port in the documentation to the port of a test server, for documentation pages whose examples send a token.
    /// </summary>
    internal Dictionary<int, int> PortsWithTokens { get; } = [];

    public async ValueTask InitializeAsync()
    {
        Cluster = Own(await TestCluster.StartAsync(5));
        Client = new DaprDynamoClient(Cluster.Http, LongTimeouts.Client with { BaseAddress = Cluster[1].Address });
        for (var number = 1; number <= Cluster.Nodes.Count; number++)
        {
            Ports[5080 + number] = Cluster[number].Address.Port;
        }

        var secured = Own(await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:ApiToken"] = ApiToken,
            ["Dynamo:ClusterToken"] = ClusterToken,
        }));
        secured.Http.DefaultRequestHeaders.Authorization = new("Bearer", ApiToken);
        PortsWithTokens[5081] = secured.Address.Port;

        Ports[3501] = await StartSidecarAsync("node-2", Cluster[2]);
        PortsWithTokens[3500] = await StartSidecarAsync("daprdynamo", secured);
        await Task.WhenAll(Cluster.Nodes.Values.Append(secured).Select(WaitUntilServingAsync));
    }

    /// <summary>Deletes all keys from the five-node cluster, because different documentation pages use the same key names.</summary>
    internal async Task ClearAsync()
    {
        await foreach (var key in Client.ListAsync(""))
        {
            await Client.DeleteAsync(key);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _started)
        {
            await server.DisposeAsync();
        }
    }

    /// <summary>
    /// Waits until a node is ready and accepts a linearizable write with a TTL, which a node that has just started rejects.
    /// </summary>
    private static Task WaitUntilServingAsync(TestNode node) => Poll.UntilAsync(
        async () =>
        {
            using var ready = await node.Http.GetAsync("/healthz/ready");
            using var written = await node.Http.PutAsJsonAsync($"/v1/probe-{node.Address.Port}?overwrite=true&ttl=3600", new { value = 1 });
            return ready.IsSuccessStatusCode && written.IsSuccessStatusCode;
        },
        () => node.Output(30));

    private async Task<int> StartSidecarAsync(string appId, TestNode node)
    {
        var consul = Own(await FakeConsul.StartAsync());
        var sidecar = Own(await InProcessSidecar.StartAsync(appId, configure: options => options with
        {
            App = node.Address,
            Configuration = options.Configuration with { Consul = consul.Address },
        }));
        consul.Register(appId, sidecar.InternalAddress);
        return sidecar.HttpAddress.Port;
    }

    private T Own<T>(T server)
        where T : IAsyncDisposable
    {
        _started.Push(server);
        return server;
    }
}

/// <summary>Runs the tests that share the servers one at a time.</summary>
[CollectionDefinition(Name)]
public sealed class ExampleServersCollection : ICollectionFixture<ExampleServers>
{
    public const string Name = "The documentation's servers";
}
