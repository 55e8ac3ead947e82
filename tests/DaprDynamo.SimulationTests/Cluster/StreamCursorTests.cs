using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Watches;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

public sealed class StreamCursorTests
{
    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public async Task Loss_in_one_of_three_logs_is_a_gap_if_the_other_members_have_yet_to_join(int ringSize, bool isGap)
    {
        var ring = (await IdleNode.CreateAsync(memberCount: ringSize)).Members.Current.ReadPlacement;
        var feeds = Enumerable.Range(1, 3).ToDictionary(static number => $"node-{number}", static _ => new FeedState(new(1, 5), 1));
        var cursor = new StreamCursor(from: null, feeds, writeQuorum: 2, () => ring, now: 0);

        cursor.AdvancePastLogPage("node-1", new ChangesRead(2, 0, default) { WasLogTruncated = true }, now: 1);

        Assert.Equal(isGap, cursor.MayHaveMissedChanges);
    }
}
