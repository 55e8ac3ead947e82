using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class TombstoneFencesTests
{
    private static readonly Key SomeKey = Key.FromText("key");
    private static readonly Actor Writer = new("node-1", 1, 1);

    private static readonly DottedVersionVectorSet Replaced = DottedVersionVectorSet.Empty.Write(
        VersionVector.Empty, Writer, "1"u8.ToArray(), out _);
    private static readonly DottedVersionVectorSet Expired = Replaced.Write(
        Replaced.Context, Writer, "2"u8.ToArray(), out _, expiresAtMs: 100);
    private static readonly Tombstone ReapCandidate = new(SomeKey, Expired.WithoutValues());

    private readonly NodeClock _clock;
    private readonly TombstoneFences _fences;

    public TombstoneFencesTests()
    {
        _clock = new NodeClock(new ManualTime(), session: 7, TimeSpan.FromMinutes(2));
        _fences = new TombstoneFences(_clock, TimeSpan.FromMinutes(2), maxFences: 10);
        Assert.True(_fences.TryAddFence(ReapCandidate));
    }

    /// <summary>
    /// A stale replica proposes to reap a value that it considers expired, although the other replicas hold an extended expiry. That
    /// proposal raises a tombstone fence, which filters deleted values out of incoming records. The fence must not filter out the renewed
    /// value.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Renewed_value_survives_tombstone_reaping_based_on_its_old_expiry(bool isReaped)
    {
        var renewed = Expired.ExtendExpiry(200);
        if (isReaped)
        {
            _fences.MarkReaped(ReapCandidate);
        }

        Assert.Equal(renewed, Expired.Merge(FilterIncoming(renewed)));
        Assert.Equal(renewed, renewed.Merge(FilterIncoming(Expired)));
        Assert.Equal(renewed, renewed.Merge(_fences.TombstoneOf(SomeKey)));
        Assert.Equal("2"u8, Assert.Single(FilterIncoming(renewed).Siblings).Value.Span);
    }

    [Fact]
    public void Incoming_copies_of_overwritten_or_reaped_values_are_filtered_out()
    {
        Assert.False(FilterIncoming(Replaced).IsLive);

        _fences.MarkReaped(ReapCandidate);

        Assert.True(FilterIncoming(Replaced).IsEmpty);
        Assert.True(FilterIncoming(Expired).IsEmpty);
    }

    private DottedVersionVectorSet FilterIncoming(DottedVersionVectorSet record) =>
        _fences.RemoveDeletedValues(SomeKey, record, _clock.Now)!;
}
