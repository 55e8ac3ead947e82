using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Compare;

/// <summary>A system that a comparison can leave out.</summary>
internal enum OptionalSystem
{
    /// <summary>DaprDynamo with links through Dapr sidecars.</summary>
    Dapr,

    /// <summary>DaprDynamo with a typed client that combines requests.</summary>
    Combined,

    /// <summary>The HTTP endpoint without storage.</summary>
    Bare,

    Etcd,

    Redis,

    Garnet,
}

/// <summary>
/// Starts the systems to compare: DaprDynamo, a baseline HTTP endpoint without storage, and the other stores if they are installed.
/// </summary>
internal sealed class SystemLauncher(CompareOptions options, int connections)
{
    /// <summary>The name, in the result table, of the baseline: an HTTP endpoint without storage.</summary>
    public const string BareEndpointName = "bare endpoint";

    /// <summary>The name, in the result table, of the system whose client combines requests.</summary>
    public const string CombinedName = "DaprDynamo, combined";

    // Node arguments that make heartbeats infrequent, so that an idle cluster takes no CPU time from the one that is being measured.
    private static readonly string[] InfrequentHeartbeats = [NodeClusterOptions.LongHeartbeatTimeout, "--Dynamo:HeartbeatIntervalMs=5000"];

    /// <summary>Starts the systems sequentially. The caller must dispose each one.</summary>
    public async IAsyncEnumerable<ComparedSystem> StartAsync()
    {
        if (options.UsesTypedClient && Includes(OptionalSystem.Combined))
        {
            yield return await StartDynamoAsync(CombinedName, "DaprDynamo.Node.dll", combinesRequests: true);
        }

        yield return await StartDynamoAsync("DaprDynamo", "DaprDynamo.Node.dll");
        foreach (var (index, folder) in options.Baselines.Index())
        {
            var name = index == 0 ? "DaprDynamo, baseline" : $"DaprDynamo, baseline {Text(index + 1)}";
            yield return await StartDynamoAsync(name, Path.Combine(Path.GetFullPath(folder), "DaprDynamo.Node.dll"));
        }

        if (Includes(OptionalSystem.Dapr) && Programs.Daprd is not null && Programs.Consul is not null)
        {
            yield return await StartDynamoAsync("DaprDynamo through Dapr", "DaprDynamo.Node.dll", throughDapr: true);
        }

        if (Includes(OptionalSystem.Bare))
        {
            yield return await StartBareAsync();
        }

        foreach (var etcd in Includes(OptionalSystem.Etcd) ? options.EtcdPrograms : [])
        {
            yield return await StartEtcdAsync(etcd);
        }

        if (Includes(OptionalSystem.Redis) && Programs.Find("redis-server") is { } redis)
        {
            yield return await StartRespAsync(
                "Redis, one, fsync",
                redis,
                port => ["--port", port, "--bind", "127.0.0.1", "--appendonly", "yes", "--appendfsync", "always", "--save", ""]);
        }

        if (Includes(OptionalSystem.Garnet) && Programs.Find("garnet-server") is { } garnet)
        {
            yield return await StartRespAsync(
                "Garnet, one, fsync",
                garnet,
                port => ["--port", port, "--bind", "127.0.0.1", "--aof", "--aof-commit-wait", "--device-type", "RandomAccess"]);
        }
    }

    private bool Includes(OptionalSystem system) => !options.ExcludedSystems.Contains(system);

    private async Task<ComparedSystem> StartDynamoAsync(
        string name, string program, bool throughDapr = false, bool combinesRequests = false)
    {
        var cluster = await NodeCluster.StartAsync(
            new NodeClusterOptions
            {
                Nodes = options.Nodes,
                Program = [program],
                MoreArguments = InfrequentHeartbeats,
                ThroughDapr = throughDapr,
            });
        List<Uri> addresses = [.. cluster.Nodes.Select(node => node.Address)];
        var load = options.UsesTypedClient ? TypedLoadOf(cluster.Http, addresses, combinesRequests) : KeyLoadOf(addresses);
        return new(name, load, () => ReadUsage(cluster), [cluster])
        {
            ReadAllocatedSizeBytesAsync = () => NodeMetrics.ReadAllocatedSizeBytesAsync(cluster),
        };
    }

    private static ResourceUsage ReadUsage(NodeCluster cluster) => new(
        Sum(cluster.Nodes.Select(node => node.ProcessorTime + (node.Sidecar?.ProcessorTime ?? TimeSpan.Zero))),
        AllocatedSizeBytes: 0,
        cluster.Nodes.Max(node => node.MemorySizeBytes));

    private StoreLoad KeyLoadOf(IReadOnlyList<Uri> addresses) =>
        StoreLoad.OfKeyApi(addresses, connections, options.Keys, options.ValueSizeBytes);

    private StoreLoad TypedLoadOf(HttpClient http, IReadOnlyList<Uri> addresses, bool combinesRequests)
    {
        // The quotes of the JSON string count towards the size of the value.
        var client = TypedKeyClient.Connect(http, addresses, combinesRequests);
        var clients = Enumerable.Range(0, connections).Select(number =>
            new TypedKeyClient(client, number, KeysPerClient, Value[2..]) { OwnClient = TypedKeyClient.Connect(http, addresses) });
        return new([.. clients]);
    }

    private async Task<ComparedSystem> StartBareAsync()
    {
        var server = await BareEndpoint.StartAsync(options.ValueSizeBytes);
        return new(BareEndpointName, KeyLoadOf([server.Address]), () => ReadUsage(server.Process), [server]) { SupportsWrites = false };
    }

    private async Task<ComparedSystem> StartEtcdAsync(string program)
    {
        var cluster = await EtcdCluster.StartAsync(program, options.Nodes);
        var clients = Enumerable.Range(0, connections)
            .Select(number => new EtcdClient(cluster.Addresses[number % options.Nodes], number, KeysPerClient, Value));
        return new(cluster.Name, new StoreLoad([.. clients]), () => ReadUsage(cluster.Members), [cluster]);
    }

    private async Task<ComparedSystem> StartRespAsync(string name, string program, Func<string, string[]> arguments)
    {
        var folder = new TempFolder();
        var port = LoopbackPorts.FindFreeRange(1);
        var server = ChildProcess.StartProgram(name, program, arguments(Text(port)), folder.Path);
        await WaitUntilReadyAsync(server, async () =>
        {
            using var client = new RespClient(port, number: 0, keys: 1, Value);
            return await client.PutAsync() == 200;
        });
        var clients = Enumerable.Range(0, connections).Select(number => new RespClient(port, number, KeysPerClient, Value));
        return new(name, new StoreLoad([.. clients]), () => ReadUsage(server), [server, new AsyncDisposableFolder(folder)]);
    }

    private int KeysPerClient => options.Keys / connections;

    private string Value => new('v', options.ValueSizeBytes);

    internal static Task WaitUntilReadyAsync(ChildProcess server, Func<Task<bool>> isReadyAsync) => Poll.UntilAsync(
        async () =>
        {
            if (server.HasExited)
            {
                throw new InvalidOperationException($"{server.Name} exited.\n{server.Output}");
            }

            try
            {
                return await isReadyAsync();
            }
            catch (Exception notYet) when (notYet is HttpRequestException or System.Net.Sockets.SocketException)
            {
                return false;
            }
        },
        () => server.Output.ToString());

    private static ResourceUsage ReadUsage(params IEnumerable<ChildProcess> processes)
    {
        var usages = processes.Select(process => process.Usage).ToList();
        return new(Sum(usages.Select(usage => usage.ProcessorTime)), AllocatedSizeBytes: 0, usages.Max(usage => usage.MemorySizeBytes));
    }

    private static TimeSpan Sum(IEnumerable<TimeSpan> times) => times.Aggregate(TimeSpan.Zero, static (sum, time) => sum + time);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// Adapts a temporary folder to <see cref="IAsyncDisposable"/>, so that it is deleted after the processes that use it.
    /// </summary>
    private sealed class AsyncDisposableFolder(TempFolder folder) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            folder.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
