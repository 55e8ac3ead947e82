using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Ring;

public class ProposerOrderTests
{
    private static readonly PartitionSpace Space = new(64);
    private static readonly string[] Groups = ["a||b||c", "ä||||", "a|||b|||c", "||||", "a||b"];

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(12)]
    public void Order_holds_exactly_the_replicas_and_the_client_tries_them_in_that_order(int memberCount)
    {
        var placement = Placement.Of(Space, 3, RingBuilder.Build(Space, memberCount));
        var client = ClientOf(placement);

        foreach (var text in Groups.SelectMany(group => Enumerable.Range(0, 100).Select(number => $"{group}||{number}")))
        {
            var key = Key.FromText(text);
            var order = ProposerOrder.Of(key, placement);
            Assert.Equal(placement.PreferenceListOf(Space.PartitionOf(key)).ReplicaIds.Order(), order.Order());
            Assert.Equal(order, client.OrderNodesForKey(text).Take(order.Length).Select(node => node.Name));
        }
    }

    [Theory]
    [InlineData("shop||cart||17||", 1)]
    [InlineData("shop||cart||17||a||", 1)]
    [InlineData("shop||cart||", 3)]
    [InlineData("shop||", 3)]
    public void Only_the_keys_of_one_actor_share_their_first_proposer(string prefix, int proposerCount)
    {
        var placement = Placement.Of(Space, 3, RingBuilder.Build(Space, members: 3));

        var firsts = Enumerable.Range(0, 100).Select(number => ProposerOrder.Of(Key.FromText($"{prefix}{number}"), placement)[0]);

        Assert.Equal(proposerCount, firsts.Distinct().Count());
    }

    private static NodeHealthTracker ClientOf(Placement placement)
    {
        List<string> ids = [.. placement.Members.Select(member => member.NodeId)];
        var response = new NodesResponse
        {
            Formation = "f",
            Nodes = ids.ConvertAll(id => new NodeResponse(id, $"http://{id}")),
            Replicas = [.. Enumerable.Range(0, Space.Count).Select(IndexesOfReplicas)],
        };
        var map = ClusterMap.From(tag: null, response, (_, address) => new Uri(address));
        var tracker = new NodeHealthTracker(map.Nodes, TimeProvider.System);
        tracker.ApplyMap(map);
        map.Nodes.ToList().ForEach(node => tracker.RecordProbe(node, isHealthy: true));
        return tracker;

        int[] IndexesOfReplicas(int partition) => [.. placement.PreferenceListOf(partition).ReplicaIds.Select(id => ids.IndexOf(id))];
    }
}
