using DaprDynamo.Core.Recovery;
using Xunit;

namespace DaprDynamo.UnitTests.Recovery;

public class DiskWatermarksTests
{
    // A clean shutdown, watermark 7, and the peer "a" with watermark 9, as releases 0.2.0 and 0.3.0 store them.
    private static readonly byte[] Released = Convert.FromHexString("01" + "0700000000000000" + "01" + "0161" + "0900000000000000");

    // One line each: the versions received from "a" with the ring epoch, the start in doubt for "b", and the history with the stale "c".
    private static readonly byte[] AddedInRelease4 = Convert.FromHexString(
        "02" + "0100000000000000" + "0300000000000000" + "0200000000000000" + "0500000000000000" + "0000000000000000"
        + "01" + "0162" + "0400000000000000" + "0600000000000000" + "02" + "0B00000000000000" + "0C00000000000000"
        + "0800000000000000" + "01" + "0163");

    [Fact]
    public void Released_format_opens_with_the_most_cautious_assumptions()
    {
        var saved = DiskWatermarks.Decode(Released);

        Assert.Equal((true, 7UL), (saved.IsShutDown, saved.Own));
        Assert.Equal(9UL, saved.RememberedOf("a").Latest);
        Assert.Empty(saved.RememberedOf("a").Received);
    }

    [Fact]
    public void New_fields_follow_the_released_format_and_survive_a_round_trip()
    {
        var saved = new DiskWatermarks(IsShutDown: true, Own: 7) { HistoryId = 8 }
            .WithPeer("a", PeerStanding.Unknown with { Remembered = new(9, [new(1, 3), new(2, 5)]) })
            .WithPeer("b", PeerStanding.Unknown with { StartInDoubt = new(new(4, 6), [11, 12]) })
            .WithPeer("c", PeerStanding.Unknown with { IsPossiblyStale = true })
            .WithPeer("d", PeerStanding.Unknown with { IsKnownMember = true, IsAdmitted = true });

        var bytes = saved.Encode();

        Assert.Equal([.. Released, .. AddedInRelease4], bytes);
        Assert.Equal(bytes, DiskWatermarks.Decode(bytes).Encode());
    }
}
