using DaprDynamo.Core.Membership;
using Xunit;

namespace DaprDynamo.UnitTests.Membership;

public class ClusterIdsTests
{
    private const string OfEarlierRelease = "test-1-3fa85f6457174562";

    private static readonly DateTimeOffset Now = new(2030, 1, 31, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("node-1")]
    [InlineData("t")]
    [InlineData("1at2-1at2")]
    public void ID_contains_its_time_whatever_the_node_is_called(string nodeId) =>
        Assert.Equal(Now.ToUnixTimeSeconds(), ClusterIds.CreatedAt(ClusterIds.Create(nodeId, Now, 7)));

    [Fact]
    public void Clusters_are_ordered_by_age_and_those_of_earlier_releases_come_first()
    {
        string[] oldestFirst =
        [
            OfEarlierRelease, ClusterIds.Create("z", DateTimeOffset.UnixEpoch, 9), ClusterIds.Create("b", Now, 1),
            ClusterIds.Create("b", Now, 2), ClusterIds.Create("a", Now.AddSeconds(1), 0),
        ];

        foreach (var (first, second) in oldestFirst.Index().SelectMany(first => oldestFirst.Index().Select(second => (first, second))))
        {
            Assert.Equal(first.Index < second.Index, ClusterIds.IsOlder(first.Item, second.Item));
        }
    }

    [Fact]
    public void Two_clusters_of_earlier_releases_have_no_order() =>
        Assert.False(ClusterIds.IsOlder("a-00000000000000ff", OfEarlierRelease));
}
