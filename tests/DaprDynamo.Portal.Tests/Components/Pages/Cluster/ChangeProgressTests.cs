using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class ChangeProgressTests
{
    private static readonly TransferResponse Transfer = new(49, 126, 1000, 3000, 500, 3.2);

    [Theory]
    [InlineData(MemberState.New, ChangePhase.None, ChangeStage.Waiting)]
    [InlineData(MemberState.Pending, ChangePhase.Copying, ChangeStage.Copying)]
    [InlineData(MemberState.Pending, ChangePhase.Switched, ChangeStage.Switching)]
    [InlineData(MemberState.Ready, ChangePhase.None, ChangeStage.Done)]
    // This case is a former member that is about to rejoin with the same ID.
    [InlineData(MemberState.Left, ChangePhase.None, ChangeStage.NotStarted)]
    public void Join_stage_is_derived_from_the_state_of_the_joining_node(MemberState state, ChangePhase phase, ChangeStage stage) =>
        Assert.Equal(stage, ProgressOf(RingChangeKind.Join, state, phase).Stage);

    [Theory]
    [InlineData(MemberState.Ready, ChangePhase.None, ChangeStage.Waiting)]
    [InlineData(MemberState.Leaving, ChangePhase.Copying, ChangeStage.Copying)]
    [InlineData(MemberState.Leaving, ChangePhase.Switched, ChangeStage.Switching)]
    [InlineData(MemberState.Left, ChangePhase.None, ChangeStage.Done)]
    public void Leave_stage_is_derived_from_the_state_of_the_leaving_node(MemberState state, ChangePhase phase, ChangeStage stage) =>
        Assert.Equal(stage, ProgressOf(RingChangeKind.Leave, state, phase).Stage);

    [Fact]
    public void Removal_progress_shows_Waiting_until_the_leaving_node_is_marked_as_removed()
    {
        Assert.Equal(ChangeStage.Waiting, ProgressOf(RingChangeKind.Remove, MemberState.Leaving, ChangePhase.Copying).Stage);
        Assert.Equal(
            ChangeStage.Copying, ProgressOf(RingChangeKind.Remove, MemberState.Leaving, ChangePhase.Copying, isRemoved: true).Stage);
        Assert.Equal(
            "node-3 has been removed", ProgressOf(RingChangeKind.Remove, MemberState.Left, ChangePhase.None, isRemoved: true).Text);
    }

    [Fact]
    public void Progress_sums_the_partitions_of_all_copying_nodes()
    {
        var cluster = TestSnapshots.Of(4).With("node-4", member => member with { State = MemberState.Leaving, Phase = ChangePhase.Copying })
            .With("node-1", member => member with { Transfer = Transfer })
            .With("node-2", member => member with { Transfer = Transfer with { SecondsLeft = null } });
        Assert.Equal(
            new ChangeProgress(ChangeStage.Copying, "98 of 252 partitions copied, 4 s left", 98, 252, 3.2),
            ChangeProgress.Of(new RingChange(RingChangeKind.Leave, "node-4"), cluster));
    }

    private static ChangeProgress ProgressOf(RingChangeKind kind, MemberState state, ChangePhase phase, bool isRemoved = false) =>
        ChangeProgress.Of(
            new RingChange(kind, "node-3"),
            TestSnapshots.Of(3).With("node-3", member => member with { State = state, Phase = phase, IsRemoved = isRemoved }));
}
