using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class RingAnimatorTests
{
    private static readonly TimeSpan FrameInterval = TimeSpan.FromMilliseconds(250);

    private readonly RingAnimator _animator = new();

    [Fact]
    public void Stable_ring_shows_no_moves()
    {
        _animator.Advance(ClusterSnapshot.Empty, FrameInterval);
        _animator.Advance(TestSnapshots.Of(3), FrameInterval);
        _animator.Advance(TestSnapshots.Of(3), FrameInterval);
        Assert.Null(_animator.Animation);
        Assert.False(_animator.LagsBehindCluster);
    }

    [Fact]
    public void Ring_change_that_finishes_quickly_is_animated_over_several_frames()
    {
        _animator.Advance(TestSnapshots.Of(3), FrameInterval);
        var counts = new List<int>();
        do
        {
            _animator.Advance(TestSnapshots.Of(4), FrameInterval);
            counts.Add(_animator.Animation?.ArrivedReplicaCount ?? -1);
        }
        while (_animator.LagsBehindCluster);

        Assert.Equal(RingAnimator.MinFrames + 1, counts.Count);
        Assert.Equal(counts[..^1].Order().Distinct(), counts[..^1]);
        Assert.Equal(-1, counts[^1]);
        Assert.Null(_animator.Animation);
    }

    [Fact]
    public void Animation_of_a_long_change_follows_the_transfer_progress()
    {
        var before = TestSnapshots.Of(3);
        var after = TestSnapshots.Of(4);
        _animator.Advance(before, FrameInterval);
        var ring = before.Ring! with { IsChanging = true, PreferenceListsAfter = after.Ring!.PreferenceLists };
        ClusterSnapshot Copied(int partitions) => (after with { Ring = ring })
            .With(
                "node-4",
                member => member with
                {
                    State = MemberState.Pending,
                    Phase = ChangePhase.Copying,
                    Transfer = new TransferResponse(partitions, 12, 0, null, 0, 40),
                });

        _animator.Advance(Copied(0), FrameInterval);
        Assert.Equal((0, 12), (_animator.Animation!.ArrivedReplicaCount, _animator.Animation.MoveCount));
        Assert.Equal(40, _animator.RingChangeSecondsLeft);
        _animator.Advance(Copied(1), FrameInterval);
        Assert.Equal(1, _animator.Animation.ArrivedReplicaCount);
        Assert.False(_animator.LagsBehindCluster);
        _animator.Advance(Copied(1), FrameInterval);
        Assert.Equal(1, _animator.Animation.ArrivedReplicaCount);
    }

    [Fact]
    public void New_ring_change_replaces_the_one_that_is_being_animated()
    {
        _animator.Advance(TestSnapshots.Of(3), FrameInterval);
        _animator.Advance(TestSnapshots.Of(4), FrameInterval);
        _animator.Advance(TestSnapshots.Of(5), FrameInterval);
        Assert.Contains("node-5", _animator.Animation!.Moves.Keys);
        Assert.All(_animator.Animation.PreferenceListsBefore, list => Assert.DoesNotContain("node-5", list));
    }
}
