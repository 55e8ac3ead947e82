using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class LiveClusterTests
{
    [Fact]
    public void Late_result_from_a_nodes_former_address_is_ignored()
    {
        var cluster = new LiveCluster();
        cluster.Update(_ => TestSnapshots.Of(1));
        var address = cluster.Current.Nodes["node-1"].Address;

        cluster.UpdateNode(address with { Uri = new Uri("http://former/") }, node => node with { Error = "refused" });
        Assert.Null(cluster.Current.Nodes["node-1"].Error);

        cluster.UpdateNode(address, node => node with { Error = "refused" });
        Assert.Equal("refused", cluster.Current.Nodes["node-1"].Error);
    }
}
