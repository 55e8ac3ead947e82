using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

public sealed class ClusterFinderTests
{
    private static readonly ClusterConnectionSettings NoAddress = new([], ApiToken: null, ClusterToken: null);

    [Fact]
    public async Task Without_a_local_cluster_the_running_nodes_of_a_run_file_are_used()
    {
        await using var node = await TestNode.StartAsync();
        var unused = LoopbackPorts.FindFreeRange(2);
        var finder = new ClusterFinder(unused, [unused + 1, node.Address.Port]);

        Assert.Equal([node.Address], (await finder.FindAsync(NoAddress, default)).Addresses);
        Assert.False(await finder.IsLocalClusterAsync(NoAddress, default));
    }

    [Fact]
    public async Task Without_any_node_the_cluster_is_unavailable()
    {
        var unused = LoopbackPorts.FindFreeRange(2);

        var failure = await Assert.ThrowsAsync<ToolException>(() => new ClusterFinder(unused, [unused + 1]).FindAsync(NoAddress, default));

        Assert.Equal(ExitCodes.Unavailable, failure.ExitCode);
    }
}
