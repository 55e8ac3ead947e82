using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class MemberViewTests
{
    [Theory]
    [InlineData(MemberState.New, ChangePhase.None, MemberHealth.Up, "waiting to join")]
    [InlineData(MemberState.Pending, ChangePhase.Copying, MemberHealth.Up, "joining")]
    [InlineData(MemberState.Pending, ChangePhase.Switched, MemberHealth.Up, "joining")]
    [InlineData(MemberState.Ready, ChangePhase.None, MemberHealth.Up, "ready")]
    [InlineData(MemberState.Ready, ChangePhase.Copying, MemberHealth.Up, "rebalancing")]
    [InlineData(MemberState.Leaving, ChangePhase.Copying, MemberHealth.Up, "leaving")]
    [InlineData(MemberState.Ready, ChangePhase.None, MemberHealth.Suspect, "not responding")]
    [InlineData(MemberState.Left, ChangePhase.None, MemberHealth.Up, "left")]
    public void Member_label_reflects_state_phase_and_health(MemberState state, ChangePhase phase, MemberHealth health, string words)
    {
        var cluster = TestSnapshots.Of(3).With("node-2", member => member with { State = state, Phase = phase, Health = health });
        Assert.Equal(words, MemberView.Of(cluster).Single(view => view.Member.NodeId == "node-2").State);
    }

    [Fact]
    public void Node_that_the_portal_cannot_reach_is_shown_as_not_responding()
    {
        var cluster = TestSnapshots.Of(3).With("node-2", node => node with { Feed = FeedState.Lost });
        var view = MemberView.Of(cluster).Single(view => view.Member.NodeId == "node-2");
        Assert.Equal((Tone.Bad, "not responding", false), (view.Tone, view.State, view.IsResponsive));
    }

    [Fact]
    public void Load_of_a_member_is_shown_relative_to_the_mean_of_all_members()
    {
        Assert.All(MemberView.Of(TestSnapshots.Of(4, partitions: 16)), view => Assert.Equal(1, view.RelativeLoad!.Value, 6));
        Assert.Equal(1.2, MemberView.Of(TestSnapshots.Of(5, partitions: 16, replicas: 1))[0].RelativeLoad!.Value, 1);
    }

    [Fact]
    public void Removed_members_are_listed_after_current_members() => Assert.Equal(
        ["node-2", "node-3", "node-1"],
        MemberView.Of(TestSnapshots.Of(3).With("node-1", member => member with { IsRemoved = true })).Select(view => view.Member.NodeId));
}
