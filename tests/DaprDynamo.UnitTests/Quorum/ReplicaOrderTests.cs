using DaprDynamo.Core.Quorum;
using Xunit;

namespace DaprDynamo.UnitTests.Quorum;

public class ReplicaOrderTests
{
    [Theory]
    [InlineData("a b c", 5, 5, 5)]
    [InlineData("a b c", 40, 3, 3)]
    [InlineData("b c a", 300, 5, 5)]
    [InlineData("c b a", 900, 300, 5)]
    [InlineData("a b c", 300, 200, 150)]
    [InlineData("b c a", 300, 0, 0)]
    public void Much_slower_replicas_are_ordered_last(string expected, double firstMs, double secondMs, double thirdMs) =>
        Assert.Equal(expected, string.Join(' ', ReplicaOrder.MoveSlowToEnd([new("a", firstMs), new("b", secondMs), new("c", thirdMs)])));

    [Fact]
    public void Empty_replica_list_stays_empty() => Assert.Empty(ReplicaOrder.MoveSlowToEnd([]));
}
