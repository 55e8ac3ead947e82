using DaprDynamo.Cluster.Membership;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class SavedWatermarksTests
{
    // A clean shutdown, watermark 7, and the peer "a" with watermark 9, as releases 0.2.0 and 0.3.0 store them.
    private static readonly byte[] Released = Convert.FromHexString("01" + "0700000000000000" + "01" + "0161" + "0900000000000000");

    [Fact]
    public void Released_format_opens_with_the_most_cautious_assumptions()
    {
        var saved = SavedWatermarks.Decode(Released);

        Assert.Equal((true, 7UL), (saved.IsShutDown, saved.Own));
        Assert.Equal(9UL, saved.Peers["a"].Latest);
        Assert.Empty(saved.Peers["a"].Received);
    }

    [Fact]
    public void New_fields_follow_the_released_format_and_survive_a_round_trip()
    {
        var empty = SavedWatermarks.Empty;
        var saved = new SavedWatermarks(true, 7, empty.Peers.Add("a", new(9, [3, 5])), empty.Unconfirmed.Add("b", new(6, [11, 12])));

        var bytes = saved.Encode();
        var read = SavedWatermarks.Decode(bytes);

        Assert.Equal(Released, bytes[..Released.Length]);
        Assert.Equal([3UL, 5UL], read.Peers["a"].Received.ToList());
        Assert.Equal(6UL, read.Unconfirmed["b"].Watermark);
        Assert.Equal([11UL, 12UL], read.Unconfirmed["b"].LaterGenerations);
    }
}
