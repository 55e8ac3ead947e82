using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

public class RejectedNodeTests
{
    [Fact]
    public void Peer_that_starts_to_reject_a_node_is_unreachable_although_it_is_not_suspect()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var admin = scenario.NodeOf("node-1").Engine!.Admin;
        Assert.True(admin.IsReachable("node-2"));

        scenario.Cluster.Network.Conditions.RejectedNodeId = "node-1";
        scenario.Run(TimeSpan.FromSeconds(5));

        Assert.False(admin.IsSuspect("node-2"));
        Assert.False(admin.IsReachable("node-2"));
        Assert.True(admin.IsReachable("node-1"));
    }
}
