using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>
/// Checks that programs compiled against an earlier release keep working at every step of a rolling upgrade: through old and new nodes, and
/// with both their original client library and the current one.
/// </summary>
[Trait("Check", "Release")]
public sealed class MixedClusterTests
{
    [Fact]
    public async Task Old_client_programs_work_during_a_rolling_upgrade_of_the_nodes()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            Program = await ReleasedNode.GetAsync(Release.Previous),
        });

        await RunThroughEveryNodeAsync(cluster);
        foreach (var node in cluster.Nodes)
        {
            await AssertRangesAreRejectedAsync(cluster);
            await node.StopAsync();
            node.Program = NodeClusterOptions.CurrentNodeProgram;
            await node.RestartAsync();
            await cluster.WaitForStableRingAsync();
            await RunThroughEveryNodeAsync(cluster);
        }
    }

    /// <summary>An old node ignores a list's bounds and rejects those of a delete, and a new node waits for the old ones.</summary>
    private static async Task AssertRangesAreRejectedAsync(NodeCluster cluster)
    {
        var range = new KeyRange("readings/") { End = "readings/2030" };
        foreach (var node in cluster.Nodes)
        {
            var client = new DaprDynamoClient(cluster.Http, LongTimeouts.Client with { BaseAddress = node.Address });
            var list = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => client.ListRangePageAsync(range));
            var delete = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => client.DeleteRangeAsync(range));
            Assert.All([list, delete], failure => Assert.Equal(ProblemTypes.NotSupportedYet, failure.ProblemType));
        }
    }

    private static async Task RunThroughEveryNodeAsync(NodeCluster cluster)
    {
        foreach (var (version, client) in Release.All.SelectMany(
            release => Enum.GetValues<ClientBuild>().Select(client => (release.Version, client))))
        {
            var program = new OldProgram(version, client);
            foreach (var node in cluster.Nodes)
            {
                Assert.Equal(
                    "created True, again False, read 2, deleted True, exists False",
                    await program.RunAsync("CreatePutDelete", node.Address));
                Assert.Equal("2 siblings, then eggs jam milk tea", await program.RunAsync("MergeSiblings", node.Address));
                Assert.Equal(
                    $"3 Ready Up, N=3, {node.Id}, 1 key, stored True, 4 planned", await program.RunAsync("ReadAdminApi", node.Address));
                if (Release.Since("0.3.0").Contains(Release.Of(version)))
                {
                    Assert.Equal("held True, rival False, successor True", await program.RunAsync("LeaseLock", node.Address));
                    Assert.Equal("coverage True, 1 expiring, sum 3", await program.RunAsync("CopySiblings", node.Address));
                    Assert.Equal("created True, sum 3, watched /a, deleted 2", await program.RunAsync("BatchListWatch", node.Address));
                }

                if (Release.Since("0.4.0").Contains(Release.Of(version)))
                {
                    Assert.Equal("opened True, again False, 7 and 3", await program.RunAsync("Transact", node.Address));
                }

                if (Release.Since("0.6.0").Contains(Release.Of(version)))
                {
                    Assert.Equal("1 2 3, above-max at 1", await program.RunAsync("IncrementAndPatch", node.Address));
                }
            }
        }
    }
}
