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
    private static readonly RecoveryState Restarted = Restart(DiskWatermarks.Empty with { Own = Stored });

    [Fact]
    public void Restored_node_gains_its_rights_stage_by_stage()
    {
        var witnessed = Respond(Restarted, "a", remembered: Stored + 1);
        var purging = witnessed.WithCompletedCheck() with { Transfer = TransferTask.None.WithNewRefill() };
        var refilling = Resolve(Purge(purging));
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
            Write,
            state => Respond(state, "b", remembered: Stored),
            state => Apply(state, rollback => rollback.WithHeartbeatFrom("a", Stored + 1)),
            state => Restart(DiskWatermarks.Decode(state.Rollback.DurableWatermarks.Encode())),
        ];
        List<RecoveryState> states = [Restarted];
        for (var length = 0; length < 6; length++)
        {
            states = [.. states.SelectMany(state => events.Select(apply => apply(state)))];
        }

        Assert.All(states, state =>
        {
            Assert.Equal(RecordExchange.Closed, state.ExchangeWith("a"));
            Assert.Equal(Stored, state.Rollback.VersionToReport("a", Self).Watermark);
            Assert.Equal(RecoveryStage.Purging, Respond(state, "a", remembered: Stored + 1).Stage);
        });
    }

    [Fact]
    public void Possibly_stale_peer_can_only_look_up_records_until_it_rules_out_its_restore()
    {
        var purging = Respond(Restarted.WithCompletedCheck(), "a", remembered: Stored + 1);
        var purged = Resolve(Purge(purging, "b"));
        var restarted = Restart(Save(purged).Rollback.DurableWatermarks).WithCompletedCheck();
        var doubtful = Respond(restarted, "b", remembered: 0, mayBeRolledBack: true);

        Assert.Equal([RecordAccess.Lookup], Enum.GetValues<RecordAccess>().Where(access => doubtful.MayExecute("b", access)));
        Assert.Equal(RecordExchange.Open, Respond(doubtful, "b", remembered: 0).ExchangeWith("b"));
    }

    [Theory]
    [InlineData(MemberState.Ready, RecordExchange.Closed)]
    [InlineData(MemberState.Pending, RecordExchange.Closed)]
    [InlineData(MemberState.New, RecordExchange.Open)]
    public void Member_learned_after_the_start_must_confirm_unless_it_has_yet_to_join(MemberState state, RecordExchange expected)
    {
        var written = Write(Restarted.WithCompletedCheck());
        var learned = Learn(written, "c", state);
        var confirmed = Respond(learned, "c", remembered: written.Rollback.VersionToReport("c", Self).Watermark);

        Assert.Equal(expected, learned.ExchangeWith("c"));
        Assert.Equal(RecordExchange.Open, Learn(confirmed, "c", MemberState.Ready).ExchangeWith("c"));
    }

    [Fact]
    public void Node_that_starts_empty_has_no_check_and_doubts_no_member()
    {
        var empty = RecoveryState.Start(DiskWatermarks.Empty, TransferTask.None, self: null, peerIds: null);
        var state = Learn(empty.WithDeclaredRestore(), "a", MemberState.Ready);

        Assert.Equal((RecoveryStage.CatchingUp, RecordExchange.Open), (state.Stage, state.ExchangeWith("a")));
    }

    [Fact]
    public void Heartbeat_without_news_leaves_nothing_to_write()
    {
        var saved = Save(Respond(Restarted, "a", remembered: Stored));

        Assert.True(Respond(Restarted, "a", remembered: Stored).Rollback.HasUnsavedChanges);
        Assert.False(Respond(saved, "a", remembered: Stored).Rollback.WithHeartbeatFrom("b", Stored).HasUnsavedChanges);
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

    [Fact]
    public void Random_histories_from_any_stored_watermarks_break_no_invariant()
    {
        for (var seed = 1; seed <= 300; seed++)
        {
            var random = new Random(seed);
            var stored = (DiskWatermarks.Empty with { Own = Stored }).WithPeers(
                ["a", "c"], (_, _) => new(new(Pick(random), []), new(new(Pick(random), Pick(random)), []), random.Next(2) == 0));
            var state = Restart(DiskWatermarks.Decode(stored.Encode()));
            for (var step = 0; step < 40; step++)
            {
                Assert.Equal((seed, step, null), (seed, step, state.FindViolation()));
                state = ApplyRandomEvent(state, random);
            }
        }
    }

    [Fact]
    public void Each_broken_invariant_is_named()
    {
        var good = Save(Respond(Restarted, "a", remembered: Stored)) with { Transfer = TransferTask.None.WithNewRefill() };
        var resolved = Resolve(Purge(good));
        var start = good.Rollback.ThisStart;
        (string Text, RecoveryState State)[] broken =
        [
            ("without starting a refill", Resolve(Restarted)),
            ("node's watermark has fallen", Replace(good, good.Watermarks with { Own = Stored - 1 })),
            ("continues the history", Replace(resolved, resolved.Watermarks with { Own = Stored })),
            ("remembers of a has fallen", Change(good, "a", peer => peer with { Remembered = null })),
            ("counts as a witness", Change(good, "b", peer => peer with { Witness = new(new(Stored, []), start) })),
            ("not a known member", Change(good, "c", peer => peer with { StartInDoubt = start })),
            ("still awaits", Change(resolved, "b", peer => peer with { StartInDoubt = start })),
            ("has moved", Change(good, "b", peer => peer with { StartInDoubt = start with { Version = new(0, Stored + 1) } })),
            ("lacks a storage generation", Change(good, "b", peer => peer with { StartInDoubt = Restarted.Rollback.ThisStart })),
        ];

        Assert.All(broken, each => Assert.Contains(each.Text, each.State.FindViolation(), StringComparison.Ordinal));

        static RecoveryState Replace(RecoveryState state, DiskWatermarks watermarks) =>
            Apply(state, rollback => rollback with { Watermarks = watermarks });

        static RecoveryState Change(RecoveryState state, string peerId, Func<PeerStanding, PeerStanding> change) =>
            Replace(state, state.Watermarks.WithPeer(peerId, change(state.Watermarks.StandingOf(peerId))));
    }

    private static ulong Pick(Random random) => (ulong)random.Next(20);

    private static RecoveryState ApplyRandomEvent(RecoveryState state, Random random)
    {
        var peerId = random.GetString("abcd", 1);
        var remembered = state.Watermarks.Own - Stored + Pick(random);
        var evidence = new RollbackEvidence(Pick(random), new(remembered, []), random.Next(2) == 0, Pick(random));
        var versions = ImmutableDictionary<string, DiskVersion>.Empty.Add(peerId, new(Pick(random), Pick(random)));
        var refilling = state with { Transfer = state.Transfer.WithNewRefill() };
        return random.Next(14) switch
        {
            0 => Restart(DiskWatermarks.Decode(state.Rollback.DurableWatermarks.Encode())),
            1 => state.WithDeclaredRestore(),
            2 => state.WithCompletedCheck(),
            3 => Write(state),
            4 => Learn(state, peerId, MemberState.New),
            5 => Learn(state, peerId, MemberState.Ready),
            6 => Apply(state, rollback => rollback.WithHeartbeatFrom(peerId, remembered)),
            7 => Apply(state, rollback => rollback.WithReceived(versions, ringEpoch: 1)),
            8 => Apply(state, rollback => rollback.WithLostRecord()),
            9 when state.Rollback.IsPending => Purge(refilling, peerId),
            10 when state.Rollback.IsPending => Save(Resolve(refilling)),
            _ => Apply(state, rollback => rollback.WithResponseFrom(peerId, evidence, Self)),
        };
    }

    private static MemberRecord Member(string nodeId, MemberState state) => MemberRecords.NewMemberRecord(nodeId) with { State = state };

    private static RecoveryState Restart(DiskWatermarks saved) => RecoveryState.Start(saved, TransferTask.None, Self, PeerIds);

    private static RecoveryState Apply(RecoveryState state, Func<RollbackDetection, RollbackDetection> transition) =>
        state with { Rollback = transition(state.Rollback) };

    private static RecoveryState Save(RecoveryState state) =>
        Apply(state, rollback => rollback with { DurableWatermarks = rollback.Watermarks });

    private static RecoveryState Write(RecoveryState state) => Save(Apply(state, rollback => rollback.WithNextWatermark(Self)));

    private static RecoveryState Learn(RecoveryState state, string peerId, MemberState memberState) =>
        Apply(state, rollback => rollback.WithMembers([Member(peerId, memberState)]));

    private static RecoveryState Purge(RecoveryState state, params string[] possiblyStaleIds) =>
        Apply(state, rollback => rollback.WithPurge(endedAt: 5, possiblyStaleIds));

    private static RecoveryState Resolve(RecoveryState state) =>
        Apply(state, rollback => rollback.WithResolvedRollback(rollback.ListWitnesses(), historyId: 7));

    private static RecoveryState Respond(RecoveryState state, string peerId, ulong remembered, bool mayBeRolledBack = false) => Apply(
        state,
        rollback => rollback.WithResponseFrom(peerId, new(Watermark: 1, new(remembered, []), mayBeRolledBack, StorageGeneration: 3), Self));
}
