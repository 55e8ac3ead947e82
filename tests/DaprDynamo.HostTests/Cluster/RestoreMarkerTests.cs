using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

public sealed class RestoreMarkerTests
{
    [Theory]
    [InlineData("restored")]
    [InlineData("Restored.txt")]
    [Trait("Tier", "Second")]
    public async Task Marker_declares_one_restore_and_stays_until_the_node_is_ready(string fileName)
    {
        await using var cluster = await TestCluster.StartAsync(
            2, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:Partitions"] = "16" });
        var marker = Path.Combine(cluster[1].Host.Services.GetRequiredService<NodeOptions>().DataDirectory, fileName);
        var original = Generation();
        await cluster.StopAsync("node-1");
        await cluster.StopAsync("node-2");
        var archive = Path.ChangeExtension(marker, "tar");
        await File.WriteAllTextAsync(marker, "");
        await File.WriteAllTextAsync(archive, "");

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
        Assert.True(File.Exists(archive));

        ulong Generation() => cluster[1].Host.Services.GetRequiredService<RunningNode>().Store.StorageGeneration;
    }

    [Theory]
    [InlineData("restored")]
    [InlineData("Restored")]
    [InlineData("RESTORED.TXT")]
    public async Task Marker_without_data_stops_the_start_and_creates_nothing(string fileName)
    {
        using var folder = new TempFolder();
        var marker = Path.Combine(folder.Path, fileName);
        await File.WriteAllTextAsync(marker, "");

        await Assert.ThrowsAsync<StartupFailureException>(() =>
            TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:DataDirectory"] = folder.Path }));

        Assert.Equal([marker], Directory.GetFiles(folder.Path));
    }
}
