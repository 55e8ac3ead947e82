using DaprDynamo.Client;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Tests backups and writes of siblings in a cluster in which one node is upgraded and two run release 0.2.0.</summary>
[Trait("Check", "Release")]
public sealed class BackupUpgradeTests
{
    [Fact]
    public async Task Mixed_cluster_gives_only_a_degraded_backup_and_never_drops_a_sibling()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            Program = await ReleasedNode.GetAsync(Release.Of("0.2.0")),
            MoreArguments = [NodeClusterOptions.LongRequestTimeout],
        });
        await cluster.Nodes[0].StopAsync();
        cluster.Nodes[0].Program = NodeClusterOptions.CurrentNodeProgram;
        await cluster.Nodes[0].RestartAsync();
        await cluster.WaitForStableRingAsync();
        using var tool = new ToolRun();
        var file = Path.Combine(tool.Folder, "a.backup");

        foreach (var node in cluster.Nodes.Take(2))
        {
            var client = new DaprDynamoClient(cluster.Http, new() { BaseAddress = node.Address });
            string[] address = ["--address", node.Address.ToString()];
            await client.OverwriteAsync("a", 1);

            var siblings = await Assert.ThrowsAnyAsync<DaprDynamoException>(
                () => client.OverwriteSiblingsAsync<int>("a", [new(2), new(3)]));
            var strict = (await tool.RunAsync(["backup", file, .. address])).ShouldEndWith(ExitCodes.Unavailable);
            var degraded = (await tool.RunAsync(["backup", file, "--allow-degraded", .. address])).ShouldSucceed();
            await client.DeleteAsync("a", quorum: 3);
            var restore = (await tool.RunAsync(["restore", file, .. address])).ShouldSucceed();

            Assert.All(
                [siblings.Message, strict.Messages, degraded.Messages, restore.Messages],
                message => Assert.Contains("runs a release before 0.3.0", message, StringComparison.Ordinal));
            Assert.Equal(1, (await client.GetAsync<int>("a")).Value);
        }
    }
}
