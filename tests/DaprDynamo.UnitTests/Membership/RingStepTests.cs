using DaprDynamo.Core.Membership;
using Xunit;

namespace DaprDynamo.UnitTests.Membership;

public class RingStepTests
{
    private readonly MemberRecords _members = MemberRecords.Of(5);

    [Theory]
    [InlineData("join")]
    [InlineData("leave")]
    [InlineData("removal")]
    [InlineData("replacement")]
    public void Only_consecutive_steps_of_a_change_are_adjacent(string kind)
    {
        var copying = kind switch
        {
            "join" => _members.PlanJoin("node-06"),
            "leave" => PlanLeave("node-02"),
            "removal" => RingPlans.Remove(_members.Space, _members.Replicas, _members.All, _members["node-02"]),
            _ => RingPlans.Replace(_members.All, MemberRecords.NewMemberRecord("node-06"), "node-02"),
        };
        var switched = RingPlans.SwitchReadsToNewOwners(copying);
        RingStep[] steps = [StepWith(), StepWith(copying), StepWith(switched), StepWith(RingPlans.FinishRingChange(switched))];

        var relations = steps.Select(sender => string.Concat(steps.Select(own => sender.RelationTo(own).ToString()[0])));

        Assert.Equal(["SPUU", "NSPU", "UNSP", "UUNS"], relations);
    }

    [Fact]
    public void Abort_follows_its_change_and_differs_from_the_ring_before()
    {
        var leaving = PlanLeave("node-02");
        var aborted = StepWith(RingPlans.AbortRingChange(leaving));

        Assert.Equal(RingRelation.Next, aborted.RelationTo(StepWith(leaving)));
        Assert.Equal(RingRelation.Previous, StepWith(leaving).RelationTo(aborted));
        Assert.Equal(RingRelation.Unrelated, aborted.RelationTo(StepWith()));
    }

    [Fact]
    public void Steps_of_different_changes_are_unrelated_whatever_their_epochs()
    {
        var (leaving, joining) = (PlanLeave("node-02"), _members.PlanJoin("node-06"));
        var switched = RingPlans.SwitchReadsToNewOwners(joining);
        RingStep[] hidden = [StepWith(leaving), StepWith(RingPlans.AbortRingChange(leaving))];
        RingStep[] join = [StepWith(joining), StepWith(switched), StepWith(RingPlans.FinishRingChange(switched))];

        Assert.All(hidden, one => Assert.All(join, other =>
            Assert.Equal((RingRelation.Unrelated, RingRelation.Unrelated), (one.RelationTo(other), other.RelationTo(one)))));
    }

    [Fact]
    public void Removed_member_that_has_aborted_its_own_leave_is_unrelated_to_its_removal()
    {
        var removal = RingPlans.Remove(_members.Space, _members.Replicas, _members.All, _members["node-02"]);

        Assert.Equal(RingRelation.Unrelated, StepWith(RingPlans.AbortRingChange(PlanLeave("node-02"))).RelationTo(StepWith(removal)));
    }

    [Fact]
    public void Ring_with_two_changes_has_no_adjacent_step()
    {
        var (leaving, joining) = (PlanLeave("node-02"), _members.PlanJoin("node-06"));

        Assert.Equal(RingRelation.Unrelated, StepWith(leaving).RelationTo(StepWith(leaving, joining)));
        Assert.Equal(RingRelation.Unrelated, StepWith(leaving, joining).RelationTo(StepWith(joining)));
    }

    [Fact]
    public void New_member_arrives_and_is_removed_without_a_step()
    {
        var newcomer = MemberRecords.NewMemberRecord("node-06");
        var removed = RingPlans.Remove(_members.Space, _members.Replicas, [.. _members.All, newcomer], newcomer);

        Assert.Equal([StepWith(), StepWith()], [StepWith(newcomer), StepWith(removed)]);
    }

    [Fact]
    public void Request_without_a_ring_is_related_to_no_step() => Assert.All(
        [StepWith(), StepWith(PlanLeave("node-02"))], own => Assert.Equal(RingRelation.Unrelated, RingStep.None.RelationTo(own)));

    private MemberRecord PlanLeave(string nodeId) => RingPlans.Leave(_members.Space, _members.Replicas, _members.All, _members[nodeId]);

    private RingStep StepWith(params MemberRecord[] changed)
    {
        List<MemberRecord> records = [.. changed.UnionBy(_members.All, record => record.NodeId)];
        return RingStep.Of(records, RingTransition.Of(_members.Space, _members.Replicas, records));
    }
}
