using DaprDynamo.Portal.Components.Pages.Overview;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class RingAnimationTests
{
    [Fact]
    public void Replica_moves_are_derived_from_the_difference_between_two_rings()
    {
        var animation = RingAnimation.Between([["a", "b"], ["b", "a"], ["a", "b"]], [["a", "b"], ["c", "b"], ["c", "a"]])!;
        Assert.Equal([new RingMove(1, "a", "c"), new RingMove(2, "b", "c")], animation.Moves["c"]);
        Assert.Equal((0, 2), (animation.ArrivedReplicaCount, animation.MoveCount));
    }

    [Fact]
    public void Added_replica_is_animated_as_a_move_from_the_primary() =>
        Assert.Equal([new RingMove(0, "a", "c")], RingAnimation.Between([["a", "b"]], [["a", "b", "c"]])!.Moves["c"]);

    [Fact]
    public void Reordering_the_same_replicas_produces_no_animation() => Assert.Null(RingAnimation.Between([["a", "b"]], [["b", "a"]]));

    [Fact]
    public void Animation_moves_a_limited_number_of_partitions_per_frame_and_never_goes_back()
    {
        var before = Enumerable.Range(0, 100).Select(_ => (IReadOnlyList<string>)["a"]).ToList();
        var after = before.Select((_, partition) => (IReadOnlyList<string>)[partition < 60 ? "b" : "c"]).ToList();
        var animation = RingAnimation.Between(before, after)!.Advance(nodeId => nodeId == "b" ? 60 : 1, minFrameCount: 10);
        Assert.Equal((6, 1), (animation.ArrivedReplicaCountByNode["b"], animation.ArrivedReplicaCountByNode["c"]));
        Assert.Equal(7, animation.ArrivedReplicaCount);

        // Progress never decreases, even if a restarted node reports a lower count.
        Assert.Equal(7, animation.Advance(_ => 0, minFrameCount: 10).ArrivedReplicaCount);
    }

    [Fact]
    public void Move_lines_connect_old_and_new_owners()
    {
        var before = Enumerable.Range(0, 1024).Select(partition => (IReadOnlyList<string>)[partition % 2 == 0 ? "a" : "b"]).ToList();
        var after = before.Select((_, partition) => (IReadOnlyList<string>)[partition % 4 < 2 ? "c" : before[partition][0]]).ToList();
        var animation = RingAnimation.Between(before, after)!;
        var ribbons = RingRibbons.Of(animation, RingLayout.Of(["a", "b", "c"], before, after));
        Assert.InRange(ribbons.Count, RingRibbons.MaxRibbons / 2, RingRibbons.MaxRibbons);
        Assert.Equal(ribbons.Count, ribbons.Select(ribbon => ribbon.Path).Distinct().Count());
        Assert.Equal(["a", "b"], ribbons.Select(ribbon => ribbon.FromId).Distinct().Order());
    }
}
