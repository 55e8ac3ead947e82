using DaprDynamo.HostTests.Client;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using DaprDynamo.Tool.Settings;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>
/// Checks that applications and operators can work through every node at every step of a rolling upgrade, with the current client and with
/// the previous release's tool, which contains that release's client.
/// </summary>
[Trait("Tier", "Release")]
public sealed class MixedClusterTests
{
    [Fact]
    public async Task Programs_of_the_previous_release_work_during_and_after_a_rolling_upgrade()
    {
        var tool = await ReleasedBuilds.ToolAsync(Release.Previous);
        await using var cluster = await NodeCluster.StartAsync(new() { Program = await ReleasedNode.GetAsync(Release.Previous) });

        foreach (var node in cluster.Nodes)
        {
            await RunThroughEveryNodeAsync(cluster, tool);
            await node.StopAsync();
            node.Program = NodeClusterOptions.CurrentNodeProgram;
            await node.RestartAsync();
            await cluster.WaitForStableRingAsync();
        }

        await Poll.UntilAsync(() => cluster.Nodes.All(node => node.OutputContains("The upgrade is final")), () => cluster.Output(20));
        await RunThroughEveryNodeAsync(cluster, tool);
    }

    private static async Task RunThroughEveryNodeAsync(NodeCluster cluster, string tool)
    {
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(ManualProgram.ExpectedOutput, await ManualProgram.RunAsync(node.Address));
        }

        // The first node is upgraded first. The status needs its statistics and problems, and a backup the coverage of its lists.
        await Poll.UntilAsync(async () => (await RunToolAsync("status")).ExitCode == 0, () => cluster.Output(20));
        var (exitCode, output) = await RunToolAsync("backup", "all.backup");
        Assert.True(exitCode == 0, output);

        async Task<(int ExitCode, string Output)> RunToolAsync(params string[] arguments)
        {
            using var folder = new TempFolder();
            Dictionary<string, string> variables = new() { [SettingsFile.PathVariable] = Path.Combine(folder.Path, "config.json") };
            await using var process =
                ChildProcess.Start("tool", tool, [.. arguments, "--address", cluster.Nodes[0].Address.ToString()], folder.Path, variables);
            return (await process.WaitForExitAsync(), process.Output.ToString());
        }
    }
}
