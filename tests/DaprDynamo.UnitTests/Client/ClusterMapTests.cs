using System.Text;
using DaprDynamo.Client.Routing;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed class ClusterMapTests
{
    private const string Nodes =
        """[{"nodeId":"a","address":"http://a"},{"nodeId":"b","address":"nowhere"},{"nodeId":"c","address":"http://c"}]""";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(256)]
    [InlineData(4096)]
    public void Client_maps_keys_to_the_same_partitions_as_nodes(int partitions)
    {
        var map = Read(
            $$"""{"formation":"f","nodes":{{Nodes}},"replicas":[{{string.Join(',', Enumerable.Repeat("[0]", partitions))}}]}""")!;
        var space = new PartitionSpace(partitions);

        Assert.All(
            Enumerable.Range(0, 500).Select(static number => $"käse/{number}"),
            key => Assert.Equal(space.PartitionOf(Key.FromText(key)), map.PartitionOf(key)));
    }

    [Fact]
    public void Members_without_a_usable_address_are_left_out()
    {
        var map = Read($$"""{"formation":"f","nodes":{{Nodes}},"replicas":[[0,1,2],[2,1]]}""")!;

        Assert.Equal(["a", "c"], map.Nodes.Select(static node => node.Name));
        Assert.Equal(["0 1", "1"], map.Replicas.Select(static replicas => string.Join(' ', replicas)));
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("""{"formation":"f","nodes":[{}],"replicas":[[0]]}""")]
    [InlineData("""{"formation":"f","nodes":[{"nodeId":"a","address":"http://a"}],"replicas":[[1]]}""")]
    [InlineData("""{"formation":"f","nodes":[{"nodeId":"a","address":"http://a"}],"replicas":[["0"]]}""")]
    [InlineData("""{"formation":"f","nodes":[{"nodeId":"a","address":"http://a"}],"replicas":[[0],[0],[0]]}""")]
    [InlineData("""{"formation":"f","nodes":[{"nodeId":"a","address":"http://a"}],"replicas":[]}""")]
    [InlineData("""{"formation":1,"nodes":[],"replicas":[[]]}""")]
    public void Invalid_discovery_response_yields_no_cluster_map(string text) => Assert.Null(Read(text));

    private static ClusterMap? Read(string text) =>
        ClusterMap.Parse("tag", Encoding.UTF8.GetBytes(text), static (_, address) => address == "nowhere" ? null : new Uri(address));
}
