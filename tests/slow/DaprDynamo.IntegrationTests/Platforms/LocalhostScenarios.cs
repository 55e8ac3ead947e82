using System.Net;
using System.Net.Sockets;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Dapr;
using DaprDynamo.HostTests.StateStore;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.IntegrationTests.Platforms;

/// <summary>The child process of <see cref="WindowsLoopbackTests"/>. The test kit's servers listen only on 127.0.0.1.</summary>
internal static class LocalhostScenarios
{
    internal static readonly Dictionary<string, Func<Task>> All = new(StringComparer.Ordinal)
    {
        ["client"] = UseClientAsync,
        ["tool"] = UseToolAsync,
        ["portal"] = UsePortalAsync,
        ["state-store"] = UseStateStoreAsync,
        ["links"] = LinkNodesAsync,
        ["sidecar-and-seq"] = UseSidecarAndSeqAsync,
        ["other-clients"] = UsePlainHttpClientAsync,
    };

    internal static async Task<int> RunAsync(string name)
    {
        // Without the imitation, this would connect over IPv4 long before the scenario ends.
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        using var sequential = new TcpClient();
        var control = sequential.ConnectAsync("localhost", ((IPEndPoint)server.LocalEndpoint).Port);

        await All[name]().WithTimeoutAsync();

        Assert.False(control.IsCompleted, "The imitation of Windows has no effect.");
        return 0;
    }

    private static async Task UseClientAsync()
    {
        await using var node = await StartNodeAsync();
        var services = new ServiceCollection().AddLongConnectTimeout().AddDaprDynamoCache();
        services.AddDaprDynamoClient(options =>
        {
            options.Nodes = [ByName(node.Address)];
            options.TimeoutMs = LongTimeouts.ClientTimeoutMs;
        });
        await using var application = services.BuildServiceProvider();
        var cache = application.GetRequiredService<IDistributedCache>();

        await cache.SetAsync("cart", [1]);

        // Blocking calls open their own connections.
        Assert.Equal([1], await Task.Run(() => cache.Get("cart")));
    }

    private static async Task UseToolAsync()
    {
        await using var node = await StartNodeAsync();
        using var folder = new TempFolder();

        var (exitCode, text) = await LocalClusterProcess.RunAsync(folder, "put", "cart", "1", "--address", ByName(node.Address));

        Assert.True(exitCode == 0, text);
    }

    private static async Task UsePortalAsync()
    {
        await using var node = await StartNodeAsync();
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={ByName(node.Address)}"]);
        await portal.WaitUntilReadyAsync();

        await CreateKeyAsync($"{portal.Address}v1/cart");
    }

    private static async Task UseStateStoreAsync()
    {
        await using var node = await StartNodeAsync();
        using var folder = new TempFolder();
        await using var store = await TestStateStore.StartAsync(folder.Path);
        using var sidecar = store.Connect();

        await sidecar.InitAsync(new Uri(ByName(node.Address)));
        await sidecar.SetAsync("shop||cart", "1");

        Assert.Equal("1", await sidecar.ReadAsync("shop||cart"));
    }

    private static async Task LinkNodesAsync()
    {
        await using var first = await StartNodeAsync();
        await using var second = await StartNodeAsync(new()
        {
            ["Dynamo:NodeId"] = "node-2",
            ["Dynamo:Seeds:0"] = ByName(first.Address),
        });

        await CreateKeyAsync($"{second.Address}v1/cart?quorum=2");

        Assert.Contains("milk", await first.Http.GetStringAsync("/v1/cart"), StringComparison.Ordinal);
    }

    private static async Task UseSidecarAndSeqAsync()
    {
        await using var seq = await FakeSeq.StartAsync();
        await using var sidecar = await InProcessSidecar.StartAsync("node-1");
        var settings = InProcessSidecar.SettingsFor(ByName(sidecar.HttpAddress), ByName(sidecar.GrpcAddress));
        settings["Dynamo:NodeId"] = "node-1";
        settings["Dynamo:Transport"] = "Dapr";
        settings["Seq:ServerUrl"] = ByName(new Uri(seq.Url));

        await using var node = await TestNode.StartAsync(settings);

        await node.WaitUntilReadyAsync();
        await Poll.UntilAsync(() => seq.Events.Count > 0, () => node.Output(30));
    }

    private static async Task UsePlainHttpClientAsync()
    {
        using var folder = new TempFolder();
        var (process, port) = await LocalClusterProcess.StartReadyAsync(folder, nodes: 2, "--ephemeral");
        await using var cluster = process;

        await CreateKeyAsync($"http://localhost:{port + 1}/v1/on-a-node");
        await CreateKeyAsync($"http://localhost:{port}/v1/through-the-portal");
    }

    /// <summary>Starts a node that advertises <c>localhost</c>, so that discovery does not reveal its IP address.</summary>
    private static async Task<TestNode> StartNodeAsync(Dictionary<string, string?>? settings = null)
    {
        var port = LoopbackPorts.FindFreeRange(1);
        var node = await TestNode.StartAsync(new Dictionary<string, string?>(settings ?? [])
        {
            ["urls"] = $"http://127.0.0.1:{port}",
            ["Dynamo:AdvertisedAddress"] = $"http://localhost:{port}",
        });
        await node.WaitUntilReadyAsync();
        return node;
    }

    private static async Task CreateKeyAsync(string url)
    {
        using var http = new HttpClient();
        using var response = await http.PostAsJsonAsync(url, new { value = "milk" });
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private static string ByName(Uri address) => $"http://localhost:{address.Port}";
}
