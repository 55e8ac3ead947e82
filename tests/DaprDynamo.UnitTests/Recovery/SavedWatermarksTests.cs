using DaprDynamo.Core.Recovery;
using Xunit;

namespace DaprDynamo.UnitTests.Recovery;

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
        var peers = empty.Peers.Add("a", new(9, [new(1, 3), new(2, 5)]));
        var saved = new SavedWatermarks(true, 7, peers, empty.Unconfirmed.Add("b", new(new(4, 6), [11, 12])))
        {
            HistoryId = 8,
            PossiblyStaleIds = empty.PossiblyStaleIds.Add("c"),
        };

        var bytes = saved.Encode();
        var read = SavedWatermarks.Decode(bytes);

        Assert.Equal(Released, bytes[..Released.Length]);
        Assert.Equal(saved.Peers["a"].Received.ToList(), read.Peers["a"].Received.ToList());
        Assert.Equal((8UL, "c"), (read.HistoryId, Assert.Single(read.PossiblyStaleIds)));
        Assert.Equal(saved.Unconfirmed["b"].Version, read.Unconfirmed["b"].Version);
        Assert.Equal([11UL, 12UL], read.Unconfirmed["b"].LaterGenerations);
    }
}
