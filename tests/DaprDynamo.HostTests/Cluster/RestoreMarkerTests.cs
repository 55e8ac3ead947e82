using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

public sealed class RestoreMarkerTests
{
    [Theory]
    [InlineData("restored")]
    [InlineData("Restored.txt")]
    [Trait("Tier", "CI")]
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
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copied_files_declare_one_restore_and_moved_ones_none(bool isCopiedInPlace)
    {
        using var folder = new TempFolder();
        var (data, moved, copy) = (PathOf("data"), PathOf("moved"), PathOf("copy"));
        var original = await RunAsync(data);
        CopyFiles(data, copy);
        Directory.Move(data, moved);
        Assert.Equal(original, await RunAsync(moved));

        if (isCopiedInPlace)
        {
            CopyFiles(copy, moved);
        }

        var renewed = await RunAsync(isCopiedInPlace ? moved : copy);
        Assert.NotEqual(original, renewed);
        Assert.Equal(renewed, await RunAsync(isCopiedInPlace ? moved : copy));

        string PathOf(string name) => Path.Combine(folder.Path, name);

        static void CopyFiles(string from, string to)
        {
            Directory.CreateDirectory(to);
            Array.ForEach(
                Directory.GetFiles(from), path => File.WriteAllBytes(Path.Combine(to, Path.GetFileName(path)), File.ReadAllBytes(path)));
        }

        static async Task<ulong> RunAsync(string directory)
        {
            await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
            {
                ["Dynamo:Storage"] = "Sqlite",
                ["Dynamo:DataDirectory"] = directory,
                ["Dynamo:Partitions"] = "16",
            });
            await node.WaitUntilReadyAsync();
            await node.Host.Services.GetServices<IHostedService>().OfType<RestoreMarker>().Single().ExecuteTask!;
            return node.Host.Services.GetRequiredService<RunningNode>().Store.StorageGeneration;
        }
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
