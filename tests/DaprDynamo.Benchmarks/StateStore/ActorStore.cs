using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.StateStore;

/// <summary>A store that the <c>actors</c> benchmark can compare with DaprDynamo.</summary>
internal enum PeerStore
{
    /// <summary>A primary with two standbys and synchronous commit, behind version 2 of Dapr's component.</summary>
    PostgreSql,

    /// <summary>One process with an fsync for every write.</summary>
    Redis,

    /// <summary>One node of this build, which shows what a request costs before any replication.</summary>
    OneNode,
}

/// <summary>
/// A state store with its own application, sidecar, placement and scheduler, because a sidecar has only one store for actors.
/// </summary>
internal sealed class ActorStore : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Stack<IAsyncDisposable> _started = [];
    private Func<TimeSpan> _readProcessorTime = static () => TimeSpan.Zero;
    private DaprApplication? _application;
    private ThreadClocks? _services;

    private ActorStore(string name) => Name = name;

    public string Name { get; private set; }

    public DaprApplication Application => _application!;

    /// <summary>The CPU time of the store's own processes.</summary>
    public TimeSpan ProcessorTime => _readProcessorTime();

    /// <summary>The CPU time of the sidecar, which includes the components of the other stores.</summary>
    public TimeSpan SidecarProcessorTime => Application.Sidecar.Process.Usage.ProcessorTime;

    /// <summary>The CPU time of Dapr's scheduler and placement.</summary>
    public TimeSpan ServicesProcessorTime => _services!.Read();

    /// <summary>Starts three durable nodes and a state store.</summary>
    /// <param name="baselineFolder">The folder of another build, with the subfolders <c>node</c> and <c>state-store</c>; or null.</param>
    public static Task<ActorStore> StartDynamoAsync(string? baselineFolder) =>
        StartAsync(baselineFolder is null ? "DaprDynamo" : "DaprDynamo, baseline", store => store.StartNodesAsync(3, baselineFolder));

    public static Task<ActorStore> StartAsync(PeerStore peer) => StartAsync($"{peer}", store => peer switch
    {
        PeerStore.Redis => store.StartRedisAsync(),
        PeerStore.PostgreSql => store.StartPostgresAsync(),
        _ => store.StartNodesAsync(1, baselineFolder: null),
    });

    public async ValueTask DisposeAsync()
    {
        foreach (var started in _started)
        {
            await started.DisposeAsync();
        }

        _folder.Dispose();
    }

    /// <param name="startServersAsync">Starts the store's processes, and returns the text of its component file.</param>
    private static async Task<ActorStore> StartAsync(string name, Func<ActorStore, Task<string>> startServersAsync)
    {
        var store = new ActorStore(name);
        try
        {
            var component = await startServersAsync(store);
            store._services = await ThreadClocks.OfStartedAsync(() => store.StartApplicationAsync(component), "scheduler", "placement");
            Console.WriteLine($"Started {store.Name}");
            return store;
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    private static string Entry(string name, string value) => $"{{name: {name}, value: '{value}'}}";

    private static string Component(string type, string[] entries, string version = "v1") =>
        StateSidecar.Component("statestore", type, string.Join(", ", entries.Append(DaprApplication.ActorStateStoreEntry)), version);

    private async Task StartApplicationAsync(string component) =>
        _application = Own(await DaprApplication.StartAsync(["DaprDynamo.ActorApp.dll"], _folder.Path, [component]));

    private async Task<string> StartNodesAsync(int count, string? baselineFolder)
    {
        var servers = Own(new DynamoServers());
        await servers.StartAsync(count, _folder.Path, baselineFolder);
        _readProcessorTime = () => servers.ProcessorTime;
        return Component("state.daprdynamo", [Entry("nodes", $"{servers.Cluster.Nodes[0].Address}"), Entry("workflowLayout", "packed")]);
    }

    private async Task<string> StartPostgresAsync()
    {
        var cluster = Own(await PostgresCluster.StartAsync());
        Name = cluster.Name;
        _readProcessorTime = () => cluster.ProcessorTime;
        return Component("state.postgresql", [Entry("connectionString", cluster.ConnectionString)], "v2");
    }

    private async Task<string> StartRedisAsync()
    {
        var port = LoopbackPorts.FindFreeRange(1);
        var redis = Own(await RedisProcess.StartAsync(port, _folder.Path));
        _readProcessorTime = () => redis.Usage.ProcessorTime;
        return Component("state.redis", [Entry("redisHost", $"127.0.0.1:{port}")]);
    }

    private T Own<T>(T started)
        where T : IAsyncDisposable
    {
        _started.Push(started);
        return started;
    }
}
