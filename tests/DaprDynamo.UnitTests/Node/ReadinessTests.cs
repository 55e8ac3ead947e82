using DaprDynamo.Cluster.Health;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.UnitTests.Membership;
using Xunit;

namespace DaprDynamo.UnitTests.Node;

/// <summary>Checks that a healthy node reports not ready when it cannot reach enough members for a quorum.</summary>
public class ReadinessTests
{
    [Theory]
    [InlineData(3, "", null)]
    [InlineData(3, "node-02", null)]
    [InlineData(
        3, "node-02 node-03", "The node cannot reach node-02, node-03. A request needs 2 members, and fewer are reachable.")]
    [InlineData(2, "node-02", "The node cannot reach node-02. A request needs 2 members, and fewer are reachable.")]
    [InlineData(1, "", null)]
    public void Node_that_reaches_too_few_members_is_not_ready(int members, string unreachable, string? reason)
    {
        var records = MemberRecords.Of(members);
        var view = new ClusterView(new ClusterSettings("shop", records.Space, new QuorumSettings(3, 2, 2)), records.All);

        var actual = ReadinessMonitor.DescribeIsolation(view, nodeId => unreachable.Split(' ').Contains(nodeId), static _ => false);

        Assert.StartsWith(reason ?? "", actual ?? "", StringComparison.Ordinal);
        Assert.Equal(reason is null, actual is null);
    }
}
