using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Restarts;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Restarts;

public sealed class RestartRulesTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;
    private static readonly NodeObservation Unreachable = new NodeObservation.Unreachable("node-2 cannot be reached.");
    private static readonly NodeObservation CatchingUp = new NodeObservation.Restarted("It is copying.");
    private static readonly SafetyResponse TooSmall = Running(SafetyVerdict.Unsafe, isTooSmall: true).Safety;
    private static readonly ClusterSnapshot Healthy = TestSnapshots.Of(3).With("node-2", member => member with { IsSelf = true });

    [Fact]
    public void Node_passes_through_every_stage() => Assert.Equal(
        [RestartStage.Blocked, RestartStage.MayStop, RestartStage.Down, RestartStage.CatchingUp, RestartStage.Done],
        StagesAfter(
            Running(SafetyVerdict.Unsafe), Running(SafetyVerdict.Safe), Unreachable, CatchingUp, new NodeObservation.Restarted(null)));

    [Fact]
    public void Permission_to_stop_is_withdrawn_when_another_node_fails() => Assert.Equal(
        [RestartStage.MayStop, RestartStage.Blocked], StagesAfter(Running(SafetyVerdict.Safe), Running(SafetyVerdict.Unsafe)));

    [Fact]
    public void Node_that_was_only_unreachable_must_still_restart() => Assert.Equal(
        [RestartStage.MayStop, RestartStage.Down, RestartStage.MayStop],
        StagesAfter(Running(SafetyVerdict.Safe), Unreachable, Running(SafetyVerdict.Safe)));

    [Fact]
    public void Node_that_leaves_is_skipped() =>
        Assert.Equal([RestartStage.Down, RestartStage.Skipped], StagesAfter(Unreachable, new NodeObservation.Departed()));

    [Fact]
    public void Only_a_member_that_is_listed_as_gone_has_departed()
    {
        var cluster = Healthy.With("node-1", member => member with { IsRemoved = true });

        Assert.Equal(["node-1"], ((string[])["node-1", "node-2", "node-9"]).Where(nodeId => RestartRules.HasDeparted(nodeId, cluster)));
    }

    [Theory]
    [InlineData(SafetyVerdict.Unsafe, false, RestartStage.Blocked)]
    [InlineData(SafetyVerdict.Unsafe, true, RestartStage.MayStop)]
    [InlineData(SafetyVerdict.Unknown, false, RestartStage.MayStop)]
    public void Accepted_risk_overrides_only_verdicts_that_waiting_may_not_change(
        SafetyVerdict verdict, bool isTooSmall, RestartStage stage)
    {
        var node = new NodeRestart("node-2");

        Assert.Equal(RestartStage.Blocked, RestartRules.Advance(node, Running(verdict, isTooSmall), Now).Stage);
        Assert.Equal(stage, RestartRules.Advance(node with { IsRiskAccepted = true }, Running(verdict, isTooSmall), Now).Stage);
    }

    [Fact]
    public void Node_that_never_returns_becomes_overdue_and_then_ends_the_restart()
    {
        var down = RestartRules.Advance(new("node-2"), Unreachable, Now);
        var restart = new RollingRestart(new AuditEntry(Now, "ann", "restart", "started"), [down]);

        Assert.Equal(down, RestartRules.Advance(down, Unreachable, Now.AddMinutes(4)));
        Assert.True(RestartRules.Advance(down, Unreachable, Now.AddMinutes(5)).IsOverdue);
        Assert.False(RestartRules.Advance(down, CatchingUp, Now.AddMinutes(6)).IsOverdue);
        Assert.Null(RestartRules.FindOutcome(restart, Now.AddHours(23)));
        Assert.Equal(RestartOutcome.TimedOut, RestartRules.FindOutcome(restart, Now.AddHours(24)));
    }

    [Fact]
    public void Node_has_caught_up_only_when_it_is_ready_reachable_and_has_its_hints()
    {
        var hinted = Healthy.With("node-1", node => node with { Stats = TestStats.Of(1) });
        string? ReasonIn(ClusterSnapshot cluster) => RestartRules.FindCatchUpReason("node-2", cluster.Members!, cluster);

        Assert.Null(ReasonIn(Healthy));
        Assert.Equal("Copying.", ReasonIn(Healthy with { Members = Healthy.Members! with { NotReadyReason = "Copying." } }));
        Assert.Equal("node-2 is not ready yet.", ReasonIn(Healthy.With("node-2", member => member with { State = MemberState.Pending })));
        Assert.NotNull(ReasonIn(Healthy.With("node-2", member => member with { Health = MemberHealth.Suspect })));
        Assert.EndsWith("must still deliver: 5.", ReasonIn(hinted), StringComparison.Ordinal);
        Assert.Null(ReasonIn(hinted.With("node-1", node => node with { Feed = FeedState.Lost })));
    }

    [Fact]
    public void Risk_cannot_be_accepted_while_another_node_lacks_data()
    {
        var cluster = TestSnapshots.Of(5);
        string ReasonWith(Func<MemberResponse, MemberResponse> change)
        {
            var safety = RestartRules.RequireHealthyPeers("node-1", TooSmall, cluster.With("node-3", change).Members!, cluster);
            Assert.Equal((SafetyVerdict.Unsafe, false), (safety.Verdict, safety.NeedsMoreNodes));
            return Assert.Single(safety.Reasons);
        }

        Assert.Equal(
            "node-3 is being removed.",
            ReasonWith(member => member with { IsRemoved = true, State = MemberState.Leaving, Phase = ChangePhase.Copying }));
        Assert.Equal("node-3 is not ready.", ReasonWith(member => member with { IsReady = false }));
        Assert.Equal(
            "node-3 is copying missing data.", ReasonWith(member => member with { IncompleteCopies = new(1, []) }));
    }

    [Fact]
    public void Risk_cannot_be_accepted_while_only_the_portal_sees_a_fault()
    {
        var cluster = Healthy.With("node-3", member => member with { Disk = MemberDisk.Full });
        Assert.Equal(["node-3: disk full."], RestartRules.RequireHealthyPeers("node-1", TooSmall, Healthy.Members!, cluster).Reasons);
    }

    private static NodeObservation.NotRestarted Running(SafetyVerdict verdict, bool isTooSmall = false) =>
        new("old", new() { Verdict = verdict, PartitionsAtRisk = [], Reasons = [], NeedsMoreNodes = isTooSmall });

    private static List<RestartStage> StagesAfter(params NodeObservation[] observations)
    {
        var node = new NodeRestart("node-2");
        var stages = new List<RestartStage>();
        foreach (var observation in observations)
        {
            node = RestartRules.Advance(node, observation, Now);
            stages.Add(node.Stage);
        }

        return stages;
    }
}
