using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

public sealed class RestoreMarkerTests
{
    [Theory]
    [InlineData("restored")]
    [InlineData("Restored.txt")]
    public async Task Marker_declares_one_restore_and_stays_until_the_node_is_ready(string fileName)
    {
        await using var cluster = await TestCluster.StartAsync(
            2, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:Partitions"] = "16" });
        var marker = Path.Combine(cluster[1].Host.Services.GetRequiredService<NodeOptions>().DataDirectory, fileName);
        var original = Generation();
        await cluster.StopAsync("node-1");
        await cluster.StopAsync("node-2");
        await File.WriteAllTextAsync(marker, "");

        await cluster.RestartAsync("node-1");
        Assert.NotEqual(original, Generation());
        await cluster.StopAsync("node-1");
        Assert.True(File.Exists(marker));

        await cluster.RestartAsync("node-2");
        await cluster.RestartAsync("node-1");
        await Poll.UntilAsync(() => !File.Exists(marker), () => cluster.Output(30));
        var renewed = Generation();
        await cluster.StopAsync("node-1");
        await cluster.RestartAsync("node-1");

        Assert.Equal(renewed, Generation());

        ulong Generation() => cluster[1].Host.Services.GetRequiredService<RunningNode>().Store.StorageGeneration;
    }
}
