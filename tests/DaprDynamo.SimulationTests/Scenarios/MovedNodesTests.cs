using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Tests nodes that restart at new addresses, and can therefore find each other only through a seed.</summary>
public class MovedNodesTests
{
    private static readonly StorageNodeOptions Engine = new();

    [Theory]
    [InlineData(15)]
    [InlineData(600)]
    [Trait("Tier", "CI")]
    public void Nodes_at_new_addresses_reconnect_when_their_only_seed_starts_last(int delaySeconds)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.Cluster.Nodes;
        scenario.Put(nodes[0], "kept", VersionVector.Empty, quorum: 3);
        foreach (var node in nodes)
        {
            node.Crash();
            node.Host = $"moved-{node.NodeId}";
            node.Discovery = new FixedSeeds(node == nodes[2] ? [] : [new Seed("seed", new Uri("http://moved-node-3"))], isSelfFirst: false);
        }

        nodes[0].Start();
        nodes[1].Start();
        scenario.Run(TimeSpan.FromSeconds(delaySeconds));
        nodes[2].Start();
        scenario.Run(TimeSpan.FromSeconds(25));

        Assert.All(nodes, node => Assert.Equal(OperationStatus.Found, scenario.Get(node, quorum: 3).Status));
        Assert.All(nodes, node => Assert.Null(node.Engine!.NotReadyReason));
    }

    [Fact]
    public void Seeds_are_contacted_with_backoff_and_only_while_a_member_is_unreachable()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var asking = scenario.Cluster.Nodes[0];
        var dead = scenario.Cluster.Nodes[2];
        var requests = 0;
        scenario.Cluster.Network.OnRequestSending = (from, _, request) =>
            requests += from == asking.NodeId && request is SyncMembers ? 1 : 0;
        scenario.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(0, requests);

        dead.Crash();
        scenario.Run(TimeSpan.FromMinutes(5));

        Assert.InRange(requests, 15, 30);
    }
}
