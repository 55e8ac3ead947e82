using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.SmokeTests;

public sealed class NodeProcessTests
{
    [Fact]
    public async Task Write_made_while_a_node_is_dead_survives_a_crash_of_all_nodes()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions());
        await cluster.Nodes[2].KillAsync();
        await ClientOf(cluster.Nodes[0]).CreateAsync("cart", "milk");

        await cluster.Nodes[0].KillAsync();
        await cluster.Nodes[1].KillAsync();
        await cluster.StartAllAsync();

        var read = await ClientOf(cluster.Nodes[2]).GetAsync<string>("cart");
        Assert.Equal("milk", read.Value);

        DaprDynamoClient ClientOf(NodeProcess node) => new(cluster.Http, LongTimeouts.Client with { Nodes = [node.Address.ToString()] });
    }
}
