using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed class RespondingNodesTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 1)]
    [InlineData(3, 3)]
    public void Second_address_of_a_member_is_not_another_node(int reachableMembers, int expected)
    {
        NodeAddress[] members = [Member("n1"), Member("n2"), Member("n3")];
        var nodes = new NodeHealthTracker([new NodeAddress("alias", new Uri("http://alias"))], TimeProvider.System);
        nodes.ApplyMap(new ClusterMap(Tag: null, "one", [.. members], [[0, 1, 2]]));

        Array.ForEach(members[..reachableMembers], member => nodes.RecordProbe(member, isHealthy: true));

        Assert.Equal(expected, nodes.CountRespondingNodes());
    }

    private static NodeAddress Member(string id) => new(id, new Uri($"http://{id}")) { ClusterId = "one" };
}
