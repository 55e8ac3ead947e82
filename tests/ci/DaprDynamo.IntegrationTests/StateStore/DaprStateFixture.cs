using Dapr.Client;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>
/// Three durable nodes that require a token, the state store, and a real sidecar that reads the token from a secret store. The sidecar
/// loads the repository's component file. Without <c>daprd</c>, nothing is started and the tests are skipped.
/// </summary>
public sealed class DaprStateFixture : IAsyncLifetime, IDisposable
{
    internal const string Token = "state-token";

    /// <summary>The token of applications. It grants only the keys that start with their app ID.</summary>
    internal const string AppToken = "app-token";

    private const string TokenEntry = """
            - name: apiToken
              secretKeyRef: {name: STATE_TOKEN, key: STATE_TOKEN}
        auth: {secretStore: secrets}
        """;

    private readonly TempFolder _sockets = new();
    private ChildProcess? _stateStore;

    internal NodeCluster Cluster { get; private set; } = null!;

    internal StateSidecar Sidecar { get; private set; } = null!;

    internal DaprClient Dapr { get; private set; } = null!;

    internal HttpClient Http { get; } = new() { Timeout = TestTimeout.Max };

    internal IStateApi Api(string protocol) => protocol == "HTTP" ? new HttpStateApi(Http) : new SdkStateApi(Dapr);

    public async Task InitializeAsync()
    {
        Needs.Daprd();
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        Cluster = await NodeCluster.StartAsync(new()
        {
            MoreArguments =
            [
                $"--Dynamo:ApiToken={Token}", $"--Dynamo:Clients:app:Tokens:0={AppToken}",
                $"--Dynamo:Clients:app:Write:0={StateSidecar.AppId}||",
            ],
        });
        _stateStore = await StateStoreProcess.StartAsync(_sockets.Path);
        Sidecar = await StartSidecarAsync(Cluster.Nodes[0].Address);
        Http.BaseAddress = Sidecar.HttpAddress;
        Dapr = new DaprClientBuilder().UseGrpcEndpoint(Sidecar.GrpcAddress.ToString()).Build();
    }

    /// <summary>Starts a sidecar whose component names the given node and the cluster's second node.</summary>
    internal Task<StateSidecar> StartSidecarAsync(Uri node, string token = AppToken) => StateSidecar.StartAsync(
        _sockets.Path,
        [StateSidecar.Component("secrets", "secretstores.local.env", ""), ShippedComponent(node) + TokenEntry],
        new() { ["STATE_TOKEN"] = token });

    /// <summary>Starts an application with a sidecar of its own, which loads the repository's component file and the given ones.</summary>
    internal Task<DaprApplication> StartApplicationAsync(string[] command, string[]? moreComponents = null, bool hasServices = true)
    {
        var component = $"{ShippedComponent(Cluster.Nodes[0].Address)}    - {{name: apiToken, value: {AppToken}}}";
        return DaprApplication.StartAsync(command, _sockets.Path, [component, .. moreComponents ?? []], hasServices);
    }

    /// <summary>Kills the state store, which leaves a stale socket, and starts it again. The sidecar keeps running.</summary>
    internal async Task KillAndRestartStateStoreAsync()
    {
        await _stateStore!.DisposeAsync();
        _stateStore = null;
        _stateStore = await StateStoreProcess.StartAsync(_sockets.Path);
    }

    public async Task DisposeAsync()
    {
        foreach (var started in new IAsyncDisposable?[] { Sidecar, _stateStore, Cluster }.OfType<IAsyncDisposable>())
        {
            await started.DisposeAsync();
        }
    }

    public void Dispose()
    {
        Dapr?.Dispose();
        Http.Dispose();
        _sockets.Dispose();
    }

    private string ShippedComponent(Uri node)
    {
        var shipped = File.ReadAllText(Path.Combine(Programs.RepositoryRoot, "dapr", "state-store", "statestore.yaml"));
        var component = shipped.Replace("http://127.0.0.1:5081,http://127.0.0.1:5082", $"{node},{Cluster.Nodes[1].Address}");
        Assert.NotEqual(shipped, component);
        return component;
    }
}
