using System.Runtime.Versioning;
using DaprDynamo.HostTests.Node.Access;
using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.StateStore.Components;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Grpc.Core;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>The state store with the token of a named client.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(ScopedClusterCollection.Name)]
public sealed class ScopedTokenTests(ScopedCluster cluster) : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string _key = $"in/{NewKey()}";
    private readonly string _marker = $"outbox-{Guid.NewGuid()}";

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Component_reaches_only_the_keys_of_its_client()
    {
        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var sidecar = store.Connect();
        await sidecar.InitAsync(cluster.Node.Address, ScopedCluster.TokenOf("writer"));

        await sidecar.SetAsync(_key, "1");

        await AssertFailsAsync(sidecar.GetAsync("out/a"), 403, "writer:Read");
        await AssertFailsAsync(sidecar.BulkGetAsync(_key, "out/a"), 403, "writer:Read");
        await AssertFailsAsync(sidecar.SetAsync("out/a", "1"), 403, "writer:Write");
        await AssertFailsAsync(sidecar.BulkDeleteAsync(Delete("out/a"), Delete("out/b")), 403, "writer:Write");
        await AssertFailsAsync(sidecar.TransactAsync(Set(_key, "2"), Set(_marker, "0")), 403, "outboxKeyPrefix");
        Assert.Equal("1", await sidecar.ReadAsync(_key));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Outbox_markers_are_stored_under_the_configured_prefix()
    {
        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var sidecar = store.Connect();
        var entries = new Dictionary<string, string>
        {
            ["nodes"] = cluster.Node.Address.ToString(),
            ["apiToken"] = ScopedCluster.TokenOf("writer"),
            ["outboxKeyPrefix"] = "in/",
        };
        await sidecar.Grpc.InitAsync(new() { Metadata = new() { Entries = { entries } } });

        await sidecar.TransactAsync(Set(_key, "1"), Set(_marker, "0"));

        Assert.Equal("0", await sidecar.ReadAsync(_marker));
        Assert.Equal(200, (await cluster.As("api").CallAsync($"GET /v1/in/{_marker}")).Status);
        await sidecar.DeleteAsync(_marker);
        Assert.Null(await sidecar.ReadAsync(_marker));

        using var other = store.Connect();
        await AssertInitFailsAsync(other.InitAsync(cluster.Node.Address, entries["apiToken"]), StatusCode.AlreadyExists, "outboxKeyPrefix");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Name_in_use_takes_a_new_token_only_of_the_same_client()
    {
        await using var nodes = await TestCluster.StartAsync(1, new Dictionary<string, string?>
        {
            ["Dynamo:ApiToken"] = "api",
            ["Dynamo:Clients:cart:Tokens:0"] = "old",
            ["Dynamo:Clients:cart:Tokens:1"] = "new",
            ["Dynamo:Clients:other:Tokens:0"] = "other",
        });
        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var first = store.Connect();
        using var second = store.Connect();
        await first.InitAsync(nodes[1].Address, "old");

        await AssertInitFailsAsync(second.InitAsync(nodes[1].Address, "other"), StatusCode.AlreadyExists, "another 'apiToken'");
        await AssertInitFailsAsync(second.InitAsync(nodes[1].Address, "api"), StatusCode.AlreadyExists, "another 'apiToken'");
        await second.InitAsync(nodes[1].Address, "new");

        Assert.Equal("new", Assert.Single(new ComponentsFile(_folder.Path).Read()).Settings.ApiToken);
    }
}
