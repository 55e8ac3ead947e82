using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Follows the manual to restore data directories, one of which lacks an acknowledged write.</summary>
[Trait("Tier", "Release")]
public sealed class RestoreProcedureTests
{
    [Theory]
    [InlineData(1, 200)]
    [InlineData(3, 404)]
    public async Task Documented_restore_keeps_every_write_that_a_directory_holds(int restoredCount, int statusOfLaterKey)
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions());
        var api = new KeyApi(cluster.Http, cluster.Nodes[0].Address);
        await StopAndCopyAsync(cluster.Nodes[2]);
        Assert.Equal(201, (await api.PostAsync("earlier", "1")).Status);
        await StopAndCopyAsync(cluster.Nodes[1]);
        await StopAndCopyAsync(cluster.Nodes[0]);
        await cluster.StartAllAsync();
        Assert.Equal(201, (await api.PostAsync("later", "1")).Status);
        var restored = cluster.Nodes.Take(restoredCount).Reverse().ToList();

        var procedure = new DocumentedProcedure("Restore data directories");
        for (var step = 0; step < procedure.Blocks.Count; step++)
        {
            foreach (var node in restored)
            {
                await procedure.RunAsync(node, contact: node, step..(step + 1));
            }
        }

        Assert.All(restored, node => Assert.True(node.OutputContains("its files are copies"), node.Output(40)));
        Assert.Equal(200, await ReadAsync(api, "earlier"));
        Assert.Equal(statusOfLaterKey, await ReadAsync(api, "later"));
    }

    private static async Task StopAndCopyAsync(NodeProcess node)
    {
        Assert.Equal(0, await node.StopAsync());
        var copy = Directory.CreateDirectory(DocumentedProcedure.CopyPathOf(node));
        foreach (var file in new DirectoryInfo(node.DataDirectory).GetFiles())
        {
            file.CopyTo(Path.Combine(copy.FullName, file.Name));
        }
    }

    private static async Task<int> ReadAsync(KeyApi api, string key) => (await api.GetAsync(key, "?consistency=strong")).Status;
}
