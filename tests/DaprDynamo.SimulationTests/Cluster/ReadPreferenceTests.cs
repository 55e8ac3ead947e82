using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Tests which replicas a coordinator reads from.</summary>
public class ReadPreferenceTests
{
    [Theory]
    [InlineData("a", 3, "a b d")]
    [InlineData("b", 3, "b d a")]
    [InlineData("d", 3, "d a b")]
    [InlineData("b", 4, "b a d")]
    [InlineData("d", 4, "d b a")]
    [InlineData("c", 4, "b a d")]
    public void Peers_are_in_ring_order_unless_every_member_is_a_replica(string coordinatorId, int memberCount, string expected) =>
        Assert.Equal(expected, string.Join(' ', new ReadPreference(coordinatorId).Order(["b", "a", "d"], memberCount)));

    [Theory]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(4, 3)]
    [InlineData(5, 1)]
    [InlineData(5, 3)]
    [InlineData(8, 3)]
    [InlineData(16, 3)]
    public void Reads_are_balanced_when_each_key_is_read_at_its_first_replica(int nodes, int zones)
    {
        var settings = new ClusterSettings("test", new PartitionSpace(256), new QuorumSettings(3, 2, 2));
        var members = Enumerable.Range(1, nodes).Select(number => ($"node-{number}", new Uri($"http://n{number}"), $"z{number % zones}"));
        var placement = new ClusterView(settings, InitialRing.Of(settings, members)).ReadPlacement;

        var readsByNode = Enumerable.Range(0, settings.Space.Count)
            .Select(partition => placement.PreferenceListOf(partition).ReplicaIds)
            .SelectMany(replicas => new ReadPreference(replicas[0]).Order(replicas, nodes).Take(2))
            .CountBy(nodeId => nodeId);

        var mean = 2.0 * settings.Space.Count / nodes;
        Assert.InRange(readsByNode.Max(reads => reads.Value) / mean, 1, 1.25);
    }

    [Fact]
    public void Coordinator_reads_all_keys_from_one_peer_until_that_peer_is_suspect()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { MinHedgeDelayMs = 500 }, nodes: 3);
        var (first, second, third) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1], scenario.Cluster.Nodes[2]);
        Assert.Equal([third.NodeId], ReadManyKeys(scenario, second));

        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { third.NodeId });
        scenario.RunUntil(() => second.Engine!.Admin.IsSuspect(third.NodeId), "the preferred peer is suspect");

        Assert.Equal([first.NodeId], ReadManyKeys(scenario, second));
    }

    /// <summary>Reads keys of many partitions, and returns the peers that the coordinator contacted.</summary>
    private static HashSet<string> ReadManyKeys(Scenario scenario, SimulatedNode coordinator)
    {
        HashSet<string> contactedIds = [];
        scenario.Cluster.Network.OnRequestSending = (_, to, request) => contactedIds.UnionWith(request is ReadReplica ? [to] : []);
        foreach (var key in ManyKeys.Of(60))
        {
            Assert.Equal(OperationStatus.NotFound, scenario.Execute(coordinator, new ReadKey(key, null)).Status);
        }

        return contactedIds;
    }
}
