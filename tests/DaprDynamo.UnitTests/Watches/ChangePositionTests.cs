using DaprDynamo.Cluster.Watches;
using Xunit;

namespace DaprDynamo.UnitTests.Watches;

/// <summary>
/// Tests the text form of a position in the change feed, which clients receive as an event ID and send back to resume a watch.
/// </summary>
public class ChangePositionTests
{
    [Fact]
    public void Position_survives_a_round_trip_through_text()
    {
        var position = ChangePosition.Of([new("node-1", new(ulong.MaxValue, 5)), new("node-2", new(7, long.MaxValue))]);

        Assert.True(ChangePosition.TryParse(position.ToString(), out var read));
        Assert.Equal(position.FeedPositionsByNode, read.FeedPositionsByNode);
        Assert.True(ChangePosition.TryParse(ChangePosition.Of([]).ToString(), out _));
    }

    [Theory]
    [InlineData("")]
    [InlineData("1")]
    [InlineData("42")]
    [InlineData("not an id")]
    [InlineData("AQZub2RlLTE")]
    [InlineData("AQZOT0RFLTEBAAAAAAAAAAEAAAAAAAAA")]
    [InlineData("Ag")]
    [InlineData("AQ==")]
    public void Malformed_position_is_rejected(string text) => Assert.False(ChangePosition.TryParse(text, out _));
}
