using System.Runtime.Versioning;
using DaprDynamo.Client;
using DaprDynamo.HostTests.StateStore;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Applications may upgrade their client and state store before the nodes.</summary>
[Trait("Tier", "Release")]
[UnsupportedOSPlatform("windows")]
public sealed class OldNodeStateStoreTests
{
    [Fact]
    public async Task Every_kind_of_write_succeeds_on_old_nodes_and_while_they_are_upgraded()
    {
        using var folder = new TempFolder();
        await using var store = await TestStateStore.StartAsync(folder.Path);
        await using var cluster = await NodeCluster.StartAsync(new() { Program = await ReleasedNode.GetAsync(Release.Previous) });
        using var sidecar = store.Connect();
        await sidecar.InitAsync(cluster.Nodes.Select(static node => node.Address));
        var client = new DaprDynamoClient(cluster.Http, LongTimeouts.Client with { BaseAddress = cluster.Nodes[^1].Address });
        await WriteAndReadAsync(sidecar, client);

        cluster.Nodes[0].Program = NodeClusterOptions.CurrentNodeProgram;
        await cluster.Nodes[0].StopAsync();
        await cluster.Nodes[0].RestartAsync();
        await cluster.WaitForStableRingAsync();

        // With many keys, old and new nodes each coordinate some.
        for (var round = 0; round < 10; round++)
        {
            await WriteAndReadAsync(sidecar, client);
        }
    }

    private static async Task WriteAndReadAsync(FakeSidecar sidecar, DaprDynamoClient client)
    {
        var (a, b, c) = (NewKey(), NewKey(), NewKey());

        await sidecar.SetAsync(a, "1");
        await sidecar.BulkSetAsync(Set(b, "2"), Set(c, "3"));
        await sidecar.TransactAsync(Set(a, "4", await sidecar.ETagOfAsync(a)), Delete(b));
        await sidecar.DeleteAsync(c);
        Assert.True((await client.TryCreateAsync(b, 5)).Created);

        Assert.Equal(("4", "5", null), (await sidecar.ReadAsync(a), await sidecar.ReadAsync(b), await sidecar.ReadAsync(c)));
    }
}
