using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Portal;

/// <summary>Tests the diagnosis of a real node that cannot open another file, not even to count its open files.</summary>
[Trait("Tier", "Release")]
public sealed class DescriptorExhaustionTests
{
    [Fact]
    public async Task Node_with_no_descriptor_left_is_diagnosed_over_an_open_connection()
    {
        Needs.Linux("it uses prlimit");
        var limiter = Needs.Program("prlimit");
        using var folder = new TempFolder();
        var processIdFile = Path.Combine(folder.Path, "pid");
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = 1 });
        var node = cluster.Nodes[0];
        await node.KillAsync();
        node.Launcher = [Needs.Program("sh"), "-c", "echo $$ > \"$0\" && exec \"$@\"", processIdFile];
        await cluster.StartAllAsync();

        // The first request also loads the assemblies that the second one needs.
        Assert.False(await IsLowOnDescriptorsAsync(node));
        var processId = (await File.ReadAllTextAsync(processIdFile)).Trim();
        await using var limiting = ChildProcess.StartProgram("prlimit", limiter, ["--pid", processId, "--nofile=3"], folder.Path);
        Assert.Equal(0, await limiting.WaitForExitAsync());

        await Poll.UntilAsync(async () => await IsLowOnDescriptorsAsync(node), () => node.Output(20));
    }

    private static async Task<bool> IsLowOnDescriptorsAsync(NodeProcess node) =>
        (await node.GetAsync<StatsResponse>("/admin/stats")).Problems!
            .Any(problem => problem.Kind == ClusterProblemKinds.FileDescriptorsLow);
}
