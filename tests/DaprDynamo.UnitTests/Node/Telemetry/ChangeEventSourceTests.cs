using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Telemetry;
using Xunit;
using static DaprDynamo.Contracts.Telemetry.MembershipChangeKind;
using static DaprDynamo.Contracts.Telemetry.MembershipChangeStage;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public sealed class ChangeEventSourceTests
{
    private static readonly PartitionSpace Space = new(16);
    private static readonly MemberRecord First = RingPlans.Bootstrap(Space, 3, Newcomer("node-1"));
    private static readonly MemberRecord Joining = RingPlans.Join(Space, 3, [First], Newcomer("node-2"));

    private readonly ChangeEventSource _source = new();

    [Fact]
    public void Aborted_join_and_its_next_attempt_are_two_changes()
    {
        var steps = Take(RingPlans.AbortRingChange(Joining));

        Assert.Equal([Waiting, Copying, Aborted, Waiting], steps.Select(step => step.Stage));
        Assert.Equal([3, 1], steps.GroupBy(step => step.ChangeId).Select(change => change.Count()));
    }

    [Fact]
    public void Removal_ends_the_change_of_its_member_and_is_no_leave()
    {
        var ready = RingPlans.FinishRingChange(RingPlans.SwitchReadsToNewOwners(Joining));
        Take(ready);
        var leaving = RingPlans.Leave(Space, 3, [First, ready], ready);

        Assert.Equal([(Removal, Copying)], Summarize(Take(RingPlans.Remove(Space, 3, [First, ready], ready))));
        Assert.Equal(
            [(Leave, Copying), (Leave, Aborted), (Removal, Copying)],
            Summarize(Take(RingPlans.Remove(Space, 3, [First, leaving], leaving))).Where(step => step.Stage != Unrecorded));
    }

    [Fact]
    public void Replacement_names_the_dead_member() =>
        Assert.Equal("node-1", Take(RingPlans.Replace([First], Newcomer("node-2"), "node-1"))[^1].Replaces);

    [Fact]
    public void Change_that_vanishes_from_the_record_still_ends()
    {
        Take(Joining);
        var ready = RingPlans.FinishRingChange(RingPlans.SwitchReadsToNewOwners(Joining)) with { Changes = [] };

        Assert.Equal([(Join, Unrecorded)], Summarize(Take(ready)));
    }

    [Fact]
    public void Removal_that_vanishes_from_the_record_is_completed()
    {
        var ready = RingPlans.FinishRingChange(RingPlans.SwitchReadsToNewOwners(Joining));
        var removing = RingPlans.Remove(Space, 3, [First, ready], ready);
        Take(removing);

        var removed = RingPlans.FinishRingChange(RingPlans.SwitchReadsToNewOwners(removing)) with { Changes = [] };

        Assert.Equal([(Removal, Completed)], Summarize(Take(removed)));
    }

    [Fact]
    public void Changes_follow_the_bytes_of_earlier_releases_and_do_not_alter_the_version()
    {
        var (dated, without) = (Joining.WithChangeTimes(5), Joining with { Changes = [] });

        var prefix = MemberRecordCodec.Encode(without);
        Assert.Equal(prefix, MemberRecordCodec.Encode(dated)[..prefix.Length]);
        Assert.Equal(without.WithFingerprint().Version, dated.WithFingerprint().Version);
    }

    private static MemberRecord Newcomer(string nodeId) =>
        new MemberRecord(nodeId, new($"http://{nodeId}"), "default", MemberState.New, Incarnation: 1, Version: 0, [])
            .WithNextVersion().WithNewChange(ChangeKind.Join, ChangeStage.Waiting);

    private static IEnumerable<(MembershipChangeKind Kind, MembershipChangeStage Stage)> Summarize(List<MembershipChangeEvent> steps) =>
        steps.Select(step => (step.Change, step.Stage));

    private List<MembershipChangeEvent> Take(MemberRecord record) =>
        _source.TakeNew("cluster", MemberRecordCodec.Decode(MemberRecordCodec.Encode(record.WithChangeTimes(5))), DateTimeOffset.UnixEpoch);
}
