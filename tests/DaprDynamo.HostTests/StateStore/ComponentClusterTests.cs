using System.Collections.Concurrent;
using System.Net;
using System.Runtime.Versioning;
using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Components;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Grpc.Core;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>How the state store identifies a component's cluster, and finds its members while the listed nodes are down.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(StateStoreFixture.Collection)]
public sealed class ComponentClusterTests(StateStoreFixture cluster) : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string _key = NewKey();

    // The ports to which the state store cannot connect.
    private readonly ConcurrentDictionary<int, bool> _unreachablePorts = new();

    private ComponentsFile SavedFile => new(_folder.Path);

    [Fact]
    public async Task Name_in_use_accepts_other_URLs_of_the_same_cluster()
    {
        await using var store = await StartStoreAsync();
        using var first = store.Connect();
        using var second = store.Connect();
        await first.InitAsync(cluster.AddressOf(1));
        Disconnect(3);

        await second.InitAsync([cluster.AddressOf(1), cluster.AddressOf(3)]);
        await second.InitAsync(cluster.AddressOf(2));

        await first.SetAsync(_key, "1");
        Assert.Equal("1", await second.ReadAsync(_key));
    }

    [Fact]
    public async Task Name_in_use_accepts_other_URLs_if_its_members_were_never_saved()
    {
        await using var store = await StartStoreWithoutSavedMembersAsync();
        using var first = store.Connect();
        using var second = store.Connect();

        // An invalid request marks the name as used, but reaches no node.
        await AssertFailsAsync(first.GetAsync(""), 400, "key");

        await second.InitAsync(cluster.AddressOf(2));
    }

    [Fact]
    public async Task Name_in_use_accepts_another_URL_after_its_cluster_was_recreated()
    {
        SaveMembersOfReplacedCluster();
        await using var store = await StartStoreAsync();
        using var first = store.Connect();
        using var second = store.Connect();

        // An invalid request marks the name as used, but reaches no node.
        await AssertFailsAsync(first.GetAsync(""), 400, "key");

        await second.InitAsync([cluster.AddressOf(1), cluster.AddressOf(2)]);

        Assert.Equal(2, Assert.Single(SavedFile.Read()).Settings.Urls.Length);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Name_in_use_keeps_its_URLs_if_an_added_one_lists_no_members()
    {
        await using var store = await StartStoreBehindKeyOnlyProxyAsync();
        using var first = store.Connect();
        using var second = store.Connect();
        await first.InitAsync(cluster.AddressOf(1));

        await second.InitAsync([cluster.AddressOf(1), cluster.AddressOf(2)]);

        Assert.Single(Assert.Single(SavedFile.Read()).Settings.Urls);
        await Poll.UntilAsync(() => store.Output.Contains("keeps using"), store.Output.ToString);
        await AssertInitFailsAsync(second.InitAsync(cluster.AddressOf(2)), StatusCode.AlreadyExists, "could not be confirmed");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Name_in_use_keeps_a_token_that_the_cluster_still_accepts()
    {
        await using var store = await StartStoreAsync();
        using var first = store.Connect();
        using var second = store.Connect();
        await first.InitAsync(cluster.NodeAddress, "operator");

        await AssertInitFailsAsync(second.InitAsync(cluster.NodeAddress, "viewer"), StatusCode.AlreadyExists, "another 'apiToken'");

        Assert.Equal("operator", Assert.Single(SavedFile.Read()).Settings.ApiToken);
    }

    [Fact]
    public async Task Init_accepts_URLs_of_two_clusters_with_a_warning()
    {
        await using var otherNode = await TestNode.StartAsync();
        await otherNode.WaitUntilReadyAsync();
        await using var store = await StartStoreAsync();
        using var sidecar = store.Connect();

        await sidecar.InitAsync([cluster.NodeAddress, otherNode.Address]);

        await Poll.UntilAsync(() => store.Output.Contains("belong to different clusters"), store.Output.ToString);
    }

    [Fact]
    public async Task Requests_fail_over_if_the_listed_node_stops_right_after_Init()
    {
        await using var store = await StartStoreAsync();
        using var sidecar = store.Connect();
        await sidecar.InitAsync(cluster.AddressOf(1));

        Disconnect(1);

        await SetAfterFailoverAsync(sidecar);
    }

    [Theory]
    [InlineData("false", 5000)]
    [InlineData("Yes", 0)]
    public async Task Sidecars_limit_transactions_unless_one_of_them_stores_workflows(string actorStateStore, int expected)
    {
        await using (var earlier = await StartStoreAsync())
        {
            using var first = earlier.Connect();
            await first.Grpc.InitAsync(new()
            {
                Metadata = new() { Entries = { ["nodes"] = $"{cluster.NodeAddress}", ["actorStateStore"] = actorStateStore } },
            });
            using var second = earlier.Connect();
            await second.InitAsync(cluster.NodeAddress);
        }

        await using var store = await StartStoreAsync();
        using var sidecar = store.Connect();

        Assert.Equal(expected, (await sidecar.Limits.MultiMaxSizeAsync(new())).MaxOperations);
    }

    [Fact]
    public async Task Restarted_state_store_fails_over_while_the_listed_node_is_down()
    {
        await using (var earlier = await StartStoreAsync())
        {
            using var initializing = earlier.Connect();
            await initializing.InitAsync(cluster.AddressOf(1));
        }

        Disconnect(1);
        await using var store = await StartStoreAsync();
        using var sidecar = store.Connect();

        await SetAfterFailoverAsync(sidecar);
    }

    [Fact]
    public async Task Restarted_state_store_follows_a_URL_that_now_leads_to_another_cluster()
    {
        await using var otherNode = await TestNode.StartAsync();
        await otherNode.WaitUntilReadyAsync();
        await using (var earlier = await StartStoreAsync())
        {
            using var initializing = earlier.Connect();
            await initializing.InitAsync(cluster.NodeAddress);
            await initializing.SetAsync(_key, "1");
        }

        var saved = Assert.Single(SavedFile.Read());
        SavedFile.Write([saved with { Settings = new(otherNode.Address.GetLeftPart(UriPartial.Authority), ApiToken: null) }]);
        await using var store = await StartStoreAsync();
        using var sidecar = store.Connect();

        await sidecar.SetAsync(_key, "2");
        await Poll.UntilAsync(
            async () =>
            {
                Assert.Equal("2", await sidecar.ReadAsync(_key));
                return Assert.Single(SavedFile.Read()).Members!.ClusterId != saved.Members!.ClusterId;
            },
            store.Output.ToString);

        Assert.Equal("2", await sidecar.ReadAsync(_key));
    }

    [Fact]
    public async Task Server_at_a_saved_members_address_gets_no_request_without_the_ID()
    {
        SaveMembersOfReplacedCluster();
        var paths = new ConcurrentQueue<string>();
        using var handler = new StubHandler(request =>
        {
            if (request.RequestUri!.Port == cluster.NodeAddress.Port)
            {
                throw new HttpRequestException(HttpRequestError.ConnectionError);
            }

            paths.Enqueue(request.RequestUri.AbsolutePath);
            return new(HttpStatusCode.OK) { Content = new StringContent("{}", Encoding.UTF8, "application/json") };
        });
        await using var store = await TestStateStore.StartAsync(_folder.Path, handler);
        using var sidecar = store.Connect();

        await Assert.ThrowsAsync<RpcException>(() => sidecar.SetAsync(_key, "1"));
        await Assert.ThrowsAsync<RpcException>(() => sidecar.DeleteAsync(_key));

        Assert.Equal([KeyApi.NodesPath], paths.Distinct());
    }

    [Fact]
    public async Task Members_that_are_discovered_after_Init_are_saved()
    {
        await using var store = await StartStoreWithoutSavedMembersAsync();
        using var sidecar = store.Connect();

        await Poll.UntilAsync(
            async () =>
            {
                await sidecar.GetAsync(_key);
                return (await File.ReadAllTextAsync(SavedFile.FullPath)).Contains("node-3", StringComparison.Ordinal);
            },
            store.Output.ToString);
    }

    [Fact]
    public async Task Saved_member_gets_no_write_after_another_cluster_took_its_address()
    {
        await using var otherNode = await TestNode.StartAsync();
        await using (var earlier = await StartStoreAsync())
        {
            using var initializing = earlier.Connect();
            await initializing.InitAsync(cluster.AddressOf(1));
        }

        var saved = await File.ReadAllTextAsync(SavedFile.FullPath);
        var changed = saved.Replace(cluster.AddressOf(2).ToString(), otherNode.Address.ToString(), StringComparison.Ordinal);
        Assert.NotEqual(saved, changed);
        await File.WriteAllTextAsync(SavedFile.FullPath, changed);
        Disconnect(1);
        await using var store = await StartStoreAsync();
        using var sidecar = store.Connect();

        await SetAfterFailoverAsync(sidecar);

        Assert.True((await cluster.ClientOfNode(3).GetAsync<int>(_key, quorum: 3)).Exists);
    }

    [Fact]
    public async Task Restarted_state_store_uses_a_cluster_that_replaced_the_saved_one()
    {
        SaveMembersOfReplacedCluster();
        await using var store = await StartStoreAsync();
        using var sidecar = store.Connect();

        await sidecar.SetAsync(_key, "1");
    }

    [Fact]
    public async Task Init_waits_for_a_cluster_that_starts_later_only_if_asked_to()
    {
        await using var store = await StartStoreAsync();
        using var sidecar = store.Connect();
        Disconnect(1);

        await AssertInitFailsAsync(sidecar.InitAsync(cluster.AddressOf(1)), StatusCode.Unavailable, "No DaprDynamo node responds");
        Assert.False(store.Output.Contains("is waiting for a node"), store.Output.ToString());

        var init = sidecar.Grpc.InitAsync(
            new() { Metadata = new() { Entries = { ["nodes"] = cluster.AddressOf(1).AbsoluteUri, ["initWaitSeconds"] = "600" } } })
            .ResponseAsync;
        await Poll.UntilAsync(() => init.IsCompleted || store.Output.Contains("is waiting for a node"), store.Output.ToString);
        _unreachablePorts.Clear();

        await init;
    }

    [Fact]
    public async Task Init_accepts_a_proxy_that_serves_only_the_key_API()
    {
        await using var store = await StartStoreBehindKeyOnlyProxyAsync();
        using var sidecar = store.Connect();

        await sidecar.InitAsync(cluster.NodeAddress);

        await sidecar.SetAsync(_key, "1");
    }

    public void Dispose() => _folder.Dispose();

    private void Disconnect(int node) => _unreachablePorts[cluster.AddressOf(node).Port] = true;

    // Retries, because a member's probe can time out on a busy machine.
    private async Task SetAfterFailoverAsync(FakeSidecar sidecar) => await Poll.ForValueAsync(
        async () => await Record.ExceptionAsync(() => sidecar.SetAsync(_key, "1")), failure => failure is null, "No member took over.");

    /// <summary>Saves a component that lists node 1, with the addresses of nodes 1 and 2 as members of a cluster that is gone.</summary>
    private void SaveMembersOfReplacedCluster()
    {
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        var node = cluster.NodeAddress.GetLeftPart(UriPartial.Authority);
        var members = new ClusterMembers("replaced", [new("node-1", node), new("node-2", cluster.AddressOf(2).AbsoluteUri)]);
        SavedFile.Write([new("statestore", new(node, ApiToken: null), Sidecars: [], members)]);
    }

    private Task<TestStateStore> StartStoreBehindKeyOnlyProxyAsync() => TestStateStore.StartAsync(
        _folder.Path,
        new InterceptingHandler(async (request, send) =>
            request.RequestUri!.AbsolutePath == KeyApi.NodesPath ? new(HttpStatusCode.NotFound) : await send()));

    private Task<TestStateStore> StartStoreAsync() => TestStateStore.StartAsync(_folder.Path, new InterceptingHandler((request, send) =>
        _unreachablePorts.ContainsKey(request.RequestUri!.Port)
            ? throw new HttpRequestException(HttpRequestError.ConnectionError)
            : send()));

    /// <summary>Starts a state store with a file in the format of release 0.3.0, which saved no members.</summary>
    private async Task<TestStateStore> StartStoreWithoutSavedMembersAsync()
    {
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        var node = cluster.AddressOf(1).GetLeftPart(UriPartial.Authority);
        SavedFile.Write([]);
        await File.WriteAllTextAsync(
            SavedFile.FullPath, $$"""[{"name":"statestore","settings":{"nodes":"{{node}}","apiToken":null},"sidecars":[]}]""");
        return await StartStoreAsync();
    }
}
