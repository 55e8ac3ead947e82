using System.Collections.Immutable;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Recovery;
using DaprDynamo.UnitTests.Membership;
using Xunit;

namespace DaprDynamo.UnitTests.Recovery;

/// <summary>Drives the state machine of a node whose disk shows watermark 10.</summary>
public class RecoveryStateTests
{
    private const ulong Stored = 10;

    private static readonly MemberRecord Self = Member("self", MemberState.Ready);
    private static readonly ImmutableArray<string> PeerIds = ["a", "b"];
    private static readonly RecoveryState Restarted = Restart(SavedWatermarks.Empty with { Own = Stored });

    [Fact]
    public void Restored_node_gains_its_rights_stage_by_stage()
    {
        var witnessed = Respond(Restarted, "a", remembered: Stored + 1);
        var purging = witnessed.WithCompletedCheck() with { Transfer = TransferTask.None.WithNewRefill() };
        var refilling = purging.WithPurge(endedAt: 5, []).WithResolvedRollback(purging.Witnesses, historyId: 7);
        var fromOne = new CopySources(2, [new("a", 0, IsTransferComplete: true), new("b", 0, IsTransferComplete: false)]);
        var task = refilling.Transfer;
        var catchingUp = refilling with { Transfer = task.WithSources(0, fromOne).WithCopied(task.Number, 0, 1).WithFinished(task.Number) };
        var current = catchingUp.WithCaughtUp(true) with { Transfer = catchingUp.Transfer.WithSources(0, CopySources.Complete) };

        Assert.Equal((RecoveryStage.Checking, false, false), RightsOf(Restarted));
        Assert.Equal((RecoveryStage.Purging, false, false), RightsOf(purging));
        Assert.Equal((RecoveryStage.Refilling, true, true), RightsOf(refilling));
        Assert.Equal((RecoveryStage.CatchingUp, true, true), RightsOf(catchingUp));
        Assert.Equal((RecoveryStage.Current, true, true), RightsOf(current));
        Assert.Equal(
            [(false, false), (false, false), (true, false), (true, true)],
            new[] { purging, refilling, catchingUp, current }.Select(state => (state.MayRead(0), state.MayVote(0, isGained: false, []))));
        Assert.Equal((false, true), (current.MaySendRecordReadAt(4), current.MaySendRecordReadAt(5)));

        static (RecoveryStage, bool, bool) RightsOf(RecoveryState state) =>
            (state.Stage, state.MayServeClients, state.MayExecute("b", RecordAccess.Read));
    }

    /// <summary>Tries every sequence of six events. None of them is a response of the witness, so none may open the exchange.</summary>
    [Fact]
    public void No_write_restart_or_other_peer_hides_a_rollback_from_an_absent_witness()
    {
        Func<RecoveryState, RecoveryState>[] events =
        [
            state => state.WithCompletedCheck(),
            state => Save(state.WithNextWatermark(Self)),
            state => Respond(state, "b", remembered: Stored),
            state => state.WithHeartbeatFrom("a", Stored + 1),
            state => Restart(SavedWatermarks.Decode(state.DurableWatermarks.Encode())),
        ];
        List<RecoveryState> states = [Restarted];
        for (var length = 0; length < 6; length++)
        {
            states = [.. states.SelectMany(state => events.Select(apply => apply(state)))];
        }

        Assert.All(states, state =>
        {
            Assert.Equal(RecordExchange.Closed, state.ExchangeWith("a"));
            Assert.Equal(Stored, state.VersionToReport("a", Self).Watermark);
            Assert.Equal(RecoveryStage.Purging, Respond(state, "a", remembered: Stored + 1).Stage);
        });
    }

    [Fact]
    public void Possibly_stale_peer_can_only_look_up_records_until_it_rules_out_its_restore()
    {
        var purging = Respond(Restarted.WithCompletedCheck(), "a", remembered: Stored + 1);
        var purged = purging.WithPurge(endedAt: 5, ["b"]).WithResolvedRollback(purging.Witnesses, historyId: 7);
        var restarted = Restart(Save(purged).DurableWatermarks).WithCompletedCheck();
        var doubtful = restarted.WithResponseFrom("b", new(0, RememberedWatermarks.None, MayBeRolledBack: true, 0), Self);

        Assert.Equal([RecordAccess.Lookup], Enum.GetValues<RecordAccess>().Where(access => doubtful.MayExecute("b", access)));
        Assert.Equal(RecordExchange.Open, Respond(doubtful, "b", remembered: 0).ExchangeWith("b"));
    }

    [Theory]
    [InlineData(MemberState.Ready, RecordExchange.Closed)]
    [InlineData(MemberState.Pending, RecordExchange.Closed)]
    [InlineData(MemberState.New, RecordExchange.Open)]
    public void Member_learned_after_the_start_must_confirm_unless_it_has_yet_to_join(MemberState state, RecordExchange expected)
    {
        var written = Save(Restarted.WithCompletedCheck().WithNextWatermark(Self));
        var learned = written.WithMembers([Member("c", state)]);
        var confirmed = Respond(learned, "c", remembered: written.VersionToReport("c", Self).Watermark);

        Assert.Equal(expected, learned.ExchangeWith("c"));
        Assert.Equal(RecordExchange.Open, confirmed.WithMembers([Member("c", MemberState.Ready)]).ExchangeWith("c"));
    }

    [Fact]
    public void Node_that_starts_empty_has_no_check_and_doubts_no_member()
    {
        var state = RecoveryState.Start(SavedWatermarks.Empty, TransferTask.None, self: null, peerIds: null)
            .WithDeclaredRestore()
            .WithMembers([Member("a", MemberState.Ready)]);

        Assert.Equal((RecoveryStage.CatchingUp, RecordExchange.Open), (state.Stage, state.ExchangeWith("a")));
    }

    [Fact]
    public void Heartbeat_without_news_leaves_nothing_to_write()
    {
        var saved = Save(Respond(Restarted, "a", remembered: Stored));

        Assert.Equal(saved.DurableWatermarks, Respond(saved, "a", remembered: Stored).Watermarks);
    }

    [Theory]
    [InlineData(false, true, false, true, true)]
    [InlineData(false, false, true, true, true)]
    [InlineData(false, true, true, false, false)]
    [InlineData(true, true, false, false, true)]
    [InlineData(true, false, true, false, false)]
    [InlineData(true, false, false, true, false)]
    public void Only_a_starting_node_waits_for_incomplete_copies(bool isDeclared, bool own, bool peer, bool canComplete, bool waits)
    {
        var state = isDeclared ? Restarted.WithDeclaredRestore() : Restarted;
        var evidence = new CompletionEvidence(own, peer, canComplete);

        Assert.Equal(waits, state.MustAwaitCompleteCopies(evidence, isOverdue: false));
        Assert.Equal(waits && own, state.MustAwaitCompleteCopies(evidence, isOverdue: true));
        Assert.False(state.WithCaughtUp(true).MustAwaitCompleteCopies(evidence, isOverdue: false));
    }

    private static MemberRecord Member(string nodeId, MemberState state) => MemberRecords.NewMemberRecord(nodeId) with { State = state };

    private static RecoveryState Restart(SavedWatermarks saved) => RecoveryState.Start(saved, TransferTask.None, Self, PeerIds);

    private static RecoveryState Save(RecoveryState state) => state with { DurableWatermarks = state.Watermarks };

    private static RecoveryState Respond(RecoveryState state, string peerId, ulong remembered) =>
        state.WithResponseFrom(peerId, new(Watermark: 1, new(remembered, []), MayBeRolledBack: false, StorageGeneration: 3), Self);
}
