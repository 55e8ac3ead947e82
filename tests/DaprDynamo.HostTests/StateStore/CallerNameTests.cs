using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>The names under which nodes report the state store, the typed client and the tool.</summary>
public sealed class CallerNameTests
{
    [Fact]
    public async Task State_store_is_named_after_the_app_whose_keys_it_sends()
    {
        using var folder = new TempFolder();
        var withoutLateAttempts = new AbandonedWrites(TimeProvider.System) { AttemptTime = TimeSpan.FromHours(1) };
        await using var store = await TestStateStore.StartAsync(folder.Path, handler: null, withoutLateAttempts);
        await using var cluster = await TestCluster.StartAsync(1);
        using var sidecar = store.Connect();
        await sidecar.InitAsync(cluster[1].Address);

        await sidecar.SetAsync("shop||a", "1");
        await sidecar.BulkGetAsync("bulk||a", "bulk||b");
        await sidecar.TransactAsync(Set("actors||Cart||1||a", "1"), Delete("actors||Cart||1||b"));
        await sidecar.BulkGetAsync("one||a", "two||a");
        await sidecar.GetAsync("no-prefix");
        await sidecar.GetAsync("caf\u00e9||a");

        // The last three requests and the probe of Init name no app. The first write also asks for the cluster time.
        Assert.Equal(
            [
                "actors (state store): 1", "bulk (state store): 1", $"daprdynamo-state-store/{ClientVersion.Current} at 127.0.0.1: 4",
                "shop (state store): 2",
            ],
            await WaitForCallersAsync(cluster[1], requestCount: 8));
    }

    [Fact]
    public async Task Typed_client_and_tool_are_named_with_their_version()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var client = new DaprDynamoClient(cluster.Http, LongTimeouts.Client with { BaseAddress = cluster[1].Address });
        await using var tool = await ClusterClients.ConnectAsync(
            new([cluster[1].Address], ApiToken: null, ClusterToken: null), ClusterApi.Keys, timeoutMs: null, default);

        await client.GetAsync<int>("a");
        await tool.Keys.GetAsync<int>("a");

        Assert.Equal(
            [$"DaprDynamo.Client/{ClientVersion.Current} at 127.0.0.1: 1", $"daprdynamo/{ClientVersion.Current} at 127.0.0.1: 1"],
            await WaitForCallersAsync(cluster[1], requestCount: 2));
    }

    private static async Task<List<string>> WaitForCallersAsync(TestNode node, int requestCount)
    {
        StatsResponse? stats = null;
        await Poll.UntilAsync(
            async () =>
            {
                stats = await node.Http.GetFromJsonAsync<StatsResponse>("/admin/stats");
                return stats!.Hot!.Callers.Total >= requestCount;
            },
            () => $"Only {stats?.Hot!.Callers.Total} requests were counted.");
        return [.. stats!.Hot!.Callers.Items.Select(caller => $"{caller.Name}: {caller.Count}").Order(StringComparer.Ordinal)];
    }
}
