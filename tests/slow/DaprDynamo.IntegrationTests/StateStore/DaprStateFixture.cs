using Dapr.Client;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>
/// Three durable nodes that require a token, the state store, and a real sidecar that reads the token from a secret store. The sidecar
/// loads the repository's component file. Without <c>daprd</c>, nothing is started and the tests are skipped.
/// </summary>
public sealed class DaprStateFixture : IAsyncLifetime
{
    internal const string Token = "state-token";

    /// <summary>The token of applications. It grants only the keys that start with their app ID.</summary>
    internal const string AppToken = "app-token";

    private const string LayoutEntry = "    - name: workflowLayout\n      value: packed\n";

    private const string TokenEntry = """
            - name: apiToken
              secretKeyRef: {name: STATE_TOKEN, key: STATE_TOKEN}
        auth: {secretStore: secrets}
        """;

    private readonly TempFolder _sockets = new();
    private readonly HttpClient _http = new() { Timeout = TestTimeout.Max };
    private NodeCluster? _cluster;
    private ChildProcess? _stateStore;
    private StateSidecar? _sidecar;
    private DaprClient? _dapr;

    internal NodeCluster Cluster => Started(_cluster);

    internal StateSidecar Sidecar => Started(_sidecar);

    internal DaprClient Dapr => Started(_dapr);

    internal HttpClient Http => Started(_http);

    /// <summary>A client of the second node, because tests kill the first.</summary>
    internal DaprDynamoClient Client =>
        new(Cluster.Http, LongTimeouts.Client with { BaseAddress = Cluster.Nodes[1].Address, BearerToken = Token });

    internal StoredWorkflows Stored => new(Client);

    internal Dictionary<string, string> ToolVariables => new(StringComparer.Ordinal)
    {
        [ClusterConnectionSettings.AddressVariable] = Cluster.Nodes[1].Address.ToString(),
        [ClusterConnectionSettings.ApiTokenVariable] = Token,
    };

    internal IStateApi Api(string protocol) => protocol == "HTTP" ? new HttpStateApi(Http) : new SdkStateApi(Dapr);

    public async ValueTask InitializeAsync()
    {
        // A fixture cannot skip its tests, so they skip themselves when they first use it.
        if (Programs.Daprd is null || OperatingSystem.IsWindows())
        {
            return;
        }

        _cluster = await NodeCluster.StartAsync(new()
        {
            MoreArguments =
            [
                $"--Dynamo:ApiToken={Token}", $"--Dynamo:Clients:app:Tokens:0={AppToken}",
                $"--Dynamo:Clients:app:Write:0={StateSidecar.AppId}||", "--Dynamo:AllowAnonymous=true",
            ],
        });
        _stateStore = await StateStoreProcess.StartAsync(_sockets.Path);
        _sidecar = await StartSidecarAsync(Cluster.Nodes[0].Address);
        Http.BaseAddress = Sidecar.HttpAddress;
        _dapr = new DaprClientBuilder().UseGrpcEndpoint(Sidecar.GrpcAddress.ToString()).Build();
    }

    /// <summary>Starts a sidecar whose component names the given node and the cluster's second node.</summary>
    internal Task<StateSidecar> StartSidecarAsync(Uri node, string token = AppToken) => StateSidecar.StartAsync(
        _sockets.Path,
        [StateSidecar.Component("secrets", "secretstores.local.env", ""), ShippedComponent(node) + TokenEntry],
        new() { ["STATE_TOKEN"] = token });

    /// <summary>Starts an application with a sidecar of its own, which loads the repository's component file and the given ones.</summary>
    /// <param name="isPacked">False to remove the file's <c>workflowLayout</c>.</param>
    /// <param name="socketsFolder">The folder of another state store; null for the fixture's.</param>
    /// <param name="moreEntries">YAML to append to the file.</param>
    internal Task<DaprApplication> StartApplicationAsync(
        string[] command,
        string[]? moreComponents = null,
        bool hasServices = true,
        bool isPacked = true,
        DaprOptions? options = null,
        string? socketsFolder = null,
        string moreEntries = "")
    {
        var component = $"{ShippedComponent(Cluster.Nodes[0].Address)}    - {{name: apiToken, value: {AppToken}}}\n{moreEntries}";
        string[] components = [isPacked ? component : component.Replace(LayoutEntry, ""), .. moreComponents ?? []];
        return DaprApplication.StartAsync(command, socketsFolder ?? _sockets.Path, components, hasServices, options);
    }

    /// <summary>Runs one of the tool's commands against the cluster.</summary>
    internal async Task<ToolResult> RunToolAsync(params string[] arguments)
    {
        using var tool = new ToolRun(ToolVariables.Select(static variable => (variable.Key, variable.Value)));
        return await tool.RunAsync(arguments);
    }

    /// <summary>Waits for a workflow's result. A timeout shows what is stored, because the processes' latest output is of others.</summary>
    internal async Task ExpectResultAsync(DaprApplication app, string id, int result)
    {
        try
        {
            await app.ExpectResultAsync(id, result);
        }
        catch (TimeoutException timeout)
        {
            var shown = await RunToolAsync("workflows", "show", id);
            var events = string.Join('\n', await Stored.ListEventsAsync(id));
            throw new TimeoutException($"{id} has not completed.\n{shown.Output}{shown.Messages}\n{events}", timeout);
        }
    }

    /// <summary>Deletes every key, so that the cases of a theory can use the same IDs.</summary>
    internal async Task ClearAsync()
    {
        foreach (var keys in (await Client.ListAsync().ToListAsync()).Chunk(50))
        {
            var transaction = new KeyTransaction();
            Array.ForEach(keys, key => transaction.Delete(key));
            Assert.True((await Client.TransactAsync(transaction)).Committed);
        }
    }

    /// <summary>Kills the state store, which leaves a stale socket, and starts it again. The sidecar keeps running.</summary>
    internal async Task KillAndRestartStateStoreAsync()
    {
        await _stateStore!.DisposeAsync();
        _stateStore = null;
        _stateStore = await StateStoreProcess.StartAsync(_sockets.Path);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var started in new IAsyncDisposable?[] { _sidecar, _stateStore, _cluster }.OfType<IAsyncDisposable>())
        {
            await started.DisposeAsync();
        }

        _dapr?.Dispose();
        _http.Dispose();
        _sockets.Dispose();
    }

    private string ShippedComponent(Uri node)
    {
        var shipped = File.ReadAllText(Path.Combine(Programs.RepositoryRoot, "dapr", "state-store", "statestore.yaml"))
            .Replace("  version: v1", $"  version: v1\n  {StateSidecar.LongInitTimeout}", StringComparison.Ordinal);
        var component = shipped.Replace("http://127.0.0.1:5081,http://127.0.0.1:5082", $"{node},{Cluster.Nodes[1].Address}");
        Assert.NotEqual(shipped, component);
        return component;
    }

    private static T Started<T>(T? part)
        where T : class
    {
        Needs.Daprd();
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        return part ?? throw new InvalidOperationException("The fixture has not started.");
    }
}
