using System.Text;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Transactions;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.ScriptedProposer;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Scenarios of one key's proposer, as events in and messages out.</summary>
public sealed class KeyProposerTests : IAsyncLifetime
{
    private const PaxosPhase Read = PaxosPhase.Read;
    private const PaxosPhase Prepare = PaxosPhase.Prepare;
    private const PaxosPhase Accept = PaxosPhase.Accept;
    private const PaxosPhase Commit = PaxosPhase.Commit;

    private static readonly Key Anchor = Key.FromText("anchor");
    private static readonly ReadKey StrongRead = new(SomeKey, Quorum: null) { IsLinearizable = true };
    private static readonly Ballot Rival = new(Number: 7, ProposerId: 1);
    private static readonly PeerFailure Lost = new(PeerFailureKind.NoAnswer, "Lost.");

    private static readonly DottedVersionVectorSet RivalRecord =
        DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor(B, 1, 1), "rival"u8.ToArray(), out _);

    private ScriptedProposer _key = null!;

    public async ValueTask InitializeAsync() => _key = await ScriptedProposer.CreateAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public void First_write_is_acknowledged_when_all_accept_and_its_commit_is_deferred()
    {
        var write = _key.Submit(Overwrite("1"));
        _key.Expect($"Prepare to {A}", $"Prepare to {B}");
        _key.Grant(Prepare, A, B);
        _key.ExpectAtAll("Accept");

        _key.Grant(Accept, A, B);
        Assert.False(write.IsCompleted);
        _key.Grant(Accept, C);

        Assert.Equal(OperationStatus.Written, ResultOf(write).Status);
        _key.ExpectAtAll("Commit (deferred)");
        _key.Grant(Commit, A, B);
        Assert.Equal((true, 0, 0), (_key.IsIdle, _key.HeldViewCount, _key.ExpeditedCount));
    }

    [Fact]
    public void Write_waits_for_an_urgent_commit_if_one_replica_is_slow()
    {
        var write = SubmitWithBallot(Overwrite("1"));
        _key.ExpectAtAll("Accept");
        _key.Grant(Accept, A, B);

        _key.Advance(TimeSpan.FromMilliseconds(5));
        _key.ExpectAtAll("Commit");
        Assert.False(write.IsCompleted);
        _key.Grant(Commit, A, B);

        Assert.Equal(OperationStatus.Written, ResultOf(write).Status);
    }

    [Fact]
    public void Next_write_names_the_deferred_commit_instead_of_waiting_for_it()
    {
        var first = AcknowledgeEarly();

        var write = _key.Submit(Overwrite("2"));

        _key.ExpectAtAll("Accept");
        var accept = (AcceptRequest)_key.LastRequest;
        Assert.Equal((first.Id, 0), (accept.Predecessor, _key.ExpeditedCount));
        Assert.Equal(["2"], Scenario.ValuesOf(accept.Proposal.NewRecord.Merge(first.NewRecord)));
        _key.GrantAll();
        Assert.Equal(OperationStatus.Written, ResultOf(write).Status);
    }

    [Fact]
    public void Strong_read_expedites_a_deferred_commit_and_writes_nothing()
    {
        AcknowledgeEarly();

        var read = _key.Submit(StrongRead);
        _key.Expect();
        Assert.NotEqual(0, _key.ExpeditedCount);
        _key.Grant(Commit, A, B);
        _key.Expect($"Read to {A}", $"Read to {B}");
        _key.Grant(Read, A, B);

        _key.Expect();
        Assert.Equal(["1"], Scenario.ValuesOf(ResultOf(read).Versions));
    }

    [Fact]
    public void Write_starts_over_with_a_new_ballot_if_its_predecessor_fails_locally()
    {
        AcknowledgeEarly();
        var write = _key.Submit(Overwrite("2"));
        _key.ExpectAtAll("Accept");

        _key.Grant(Accept, B, C);
        Assert.False(write.IsCompleted);
        _key.Respond(Commit, A, _ => Lost);
        _key.Respond(Accept, A, _ => Lost);
        _key.Advance(TimeSpan.FromMilliseconds(50));

        _key.Expect($"Read to {A}", $"Read to {B}");
        _key.GrantAll();
        Assert.Equal(OperationStatus.Written, ResultOf(write).Status);
    }

    [Fact]
    public void Operations_that_arrive_during_a_batch_share_the_next_proposal()
    {
        _ = SubmitWithBallot(Overwrite("1"));
        _key.ExpectAtAll("Accept");
        Task<AttemptResult>[] creates = [_key.Submit(Overwrite("2")), _key.Submit(Overwrite("3")), _key.Submit(StrongRead)];
        _key.Expect();

        _key.Grant(Accept, A, B, C);
        _key.ExpectAtAll("Commit (deferred)");
        _key.Grant(Commit, A, B, C);
        _key.ExpectAtAll("Accept");
        _key.GrantAll();

        Assert.All(creates, each => Assert.True(ResultOf(each).IsFinal));
    }

    [Fact]
    public void Condition_is_checked_with_a_majority_and_fails_on_a_missed_write()
    {
        var create = SubmitWithBallot(Overwrite("1") with { Expected = Condition.NoValue }, deletes: true);
        _key.Expect($"Read to {A}", $"Read to {B}");

        _key.Grant(Read, A);
        _key.Respond(Read, B, response => response with { Versions = RivalRecord });

        _key.Expect($"WriteBack to {A}");
        _key.GrantAll();
        Assert.Equal(OperationStatus.ConditionFailed, ResultOf(create).Status);
        Assert.Equal(["rival"], Scenario.ValuesOf(ResultOf(create).Versions));
    }

    [Fact]
    public void Slow_reader_is_hedged_with_the_third_replica()
    {
        var read = _key.Submit(StrongRead);
        _key.Expect($"Read to {A}", $"Read to {B}");
        _key.Grant(Read, A);

        _key.Advance(TimeSpan.FromMilliseconds(10));
        _key.Expect($"Read to {C}");
        _key.Grant(Read, C);

        Assert.Equal(OperationStatus.NotFound, ResultOf(read).Status);
    }

    [Fact]
    public void Round_that_awaits_a_slow_replica_holds_no_large_record_after_its_batch()
    {
        _key.LocalRecord = RivalRecord;
        var read = _key.Submit(StrongRead, recordSizeBytes: 1024 * 1024);
        _key.Grant(Read, A);
        _key.Advance(TimeSpan.FromMilliseconds(10));
        _key.Grant(Read, C);
        var round = Assert.Single(_key.Unanswered).Round;

        _key.Grant(Read, B);

        Assert.Equal(RivalRecord, ResultOf(read).Versions);
        Assert.Equal([true, true, true], round.Responses.Select(response => response.Versions.IsEmpty));
    }

    [Fact]
    public void Takeover_completes_the_proposal_of_the_earlier_proposer_first()
    {
        var unfinished = new Proposal(new(Ballot.None with { ProposerId = 1 }, Step: 1), RivalRecord, Receipts: []);
        _ = _key.Submit(Overwrite("1"));
        _key.Grant(Prepare, A);
        _key.Respond(Prepare, B, WithProposal);
        _key.Grant(Read, A, B);

        _key.Grant(Prepare, A);
        _key.Respond(Prepare, B, WithProposal);
        _key.Respond(Prepare, C, _ => Lost);

        var again = Assert.IsType<AcceptRequest>(_key.LastRequest);
        Assert.Equal((RivalRecord, null), (again.Proposal.NewRecord, again.Basis));

        PeerResponse WithProposal(AcceptorResponse response) =>
            response with { Register = response.Register with { Accepted = unfinished } };
    }

    [Fact]
    public void Preempted_write_backs_off_and_has_an_unknown_outcome_at_its_deadline()
    {
        var write = SubmitWithBallot(Overwrite("1"));
        _key.ExpectAtAll("Accept");

        _key.Grant(Accept, A);
        _key.Respond(Accept, B, _ => new AcceptorResponse(IsGranted: false, Rival));
        _key.Respond(Accept, C, _ => new AcceptorResponse(IsGranted: false, Rival));
        _key.Expect();
        _key.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal((OperationStatus.QuorumNotReached, OperationEffect.Unknown), (ResultOf(write).Status, ResultOf(write).Effect));
        Assert.Equal((true, 0), (_key.IsIdle, _key.HeldViewCount));
    }

    [Fact]
    public void Ballot_is_not_raised_while_failures_leave_no_majority()
    {
        var full = new PeerFailure(PeerFailureKind.StoreFull, "Full.");
        _ = _key.Submit(Overwrite("1"));
        var first = ((PrepareRequest)_key.LastRequest).Ballot;
        _key.Respond(Prepare, A, _ => new AcceptorResponse(IsGranted: false, Rival));
        _key.Respond(Prepare, B, _ => full);
        _key.Respond(Prepare, C, _ => Lost);

        _key.Advance(TimeSpan.FromMilliseconds(50));
        _key.Grant(Read, A, B);

        Assert.Equal(first, ((PrepareRequest)_key.LastRequest).Ballot);
        _key.Respond(Prepare, A, _ => new AcceptorResponse(IsGranted: false, Rival));
        _key.Respond(Prepare, B, _ => new AcceptorResponse(IsGranted: false, Rival));
        _key.Advance(TimeSpan.FromMilliseconds(100));
        _key.Grant(Read, A, B);
        Assert.True(((PrepareRequest)_key.LastRequest).Ballot > Rival);
    }

    [Fact]
    public void Proposer_that_lacks_the_latest_record_stores_it_before_it_preempts_a_rival()
    {
        var latest = StoredRegisters.ProposalOf(Rival, "latest").NewRecord;
        _ = _key.Submit(Overwrite("1"));
        _key.Respond(Prepare, A, _ => new AcceptorResponse(IsGranted: false, Rival));
        _key.Respond(Prepare, B, _ => new AcceptorResponse(IsGranted: false, Rival));
        _key.Respond(Prepare, C, _ => Lost);
        _key.Advance(TimeSpan.FromMilliseconds(50));

        _key.Grant(Read, A);
        _key.Respond(Read, B, response => response with { Versions = latest });

        Assert.Equal(latest, Assert.IsType<MergeReplica>(_key.LastRequest).Versions);
        _key.Grant(PaxosPhase.WriteBack, A);
        Assert.True(((PrepareRequest)_key.LastRequest).Ballot > Rival);
    }

    [Fact]
    public void Blocked_write_inquires_after_a_delay_and_fails_without_effect()
    {
        Lock(attemptId: 1, startOrder: 5);

        var write = _key.Submit(Overwrite("1"));
        Assert.Empty(_key.Inquiries);
        _key.Advance(HeldProposal.InquiryDelay);
        Assert.Equal(Challenger.BlockedOperation, Assert.Single(_key.Inquiries).Challenger);
        _key.Advance(TimeSpan.FromMilliseconds(4_700));

        _key.Expect();
        Assert.Equal((OperationStatus.QuorumNotReached, OperationEffect.None), (ResultOf(write).Status, ResultOf(write).Effect));
    }

    [Theory]
    [InlineData(4, 1)]
    [InlineData(6, 0)]
    public void Only_an_older_transaction_challenges_the_lock_at_once(ulong startOrder, int inquiryCount)
    {
        Lock(attemptId: 1, startOrder: 5);

        _ = _key.Submit(Intent(attemptId: 2, startOrder));

        Assert.Equal(inquiryCount, _key.Inquiries.Count(inquiry => inquiry.Challenger == Challenger.OlderTransaction));
    }

    [Fact]
    public void Lock_passes_to_the_oldest_transaction_and_the_others_learn_that_they_wait()
    {
        Lock(attemptId: 1, startOrder: 1);
        var younger = _key.Submit(Intent(attemptId: 2, startOrder: 3));
        var older = _key.Submit(Intent(attemptId: 3, startOrder: 2));
        _key.Advance(ProposalQueue.WaitReportInterval);
        Assert.False(younger.IsCompleted);

        _ = _key.Submit(new Resolve(SomeKey, AttemptId: 1, IntentId: 0, IsCommitted: false));
        _key.ExpectAtAll("Commit");
        _key.GrantAll();

        Assert.IsType<IntentWritten>(ResultOf(older).Step);
        Assert.Equal((OperationStatus.StillQueued, OperationEffect.None), (ResultOf(younger).Status, ResultOf(younger).Effect));
    }

    [Fact]
    public void Observation_of_an_absent_key_changes_when_a_promise_does()
    {
        var floor = Ballot.HighestWithNumber(3);

        ulong[] ids = [ObserveWith(Ballot.None), ObserveWith(Ballot.None), ObserveWith(floor)];

        Assert.Equal((true, false), (ids[0] == ids[1], ids[1] == ids[2]));

        ulong ObserveWith(Ballot promised)
        {
            var observed = _key.Submit(new Observe(SomeKey, [], ExpiredUpToMs: 0));
            _key.Expect($"Read to {A}", $"Read to {B}");
            _key.Grant(Read, A);
            _key.Respond(Read, B, response => response with { Promised = promised, Register = new() { PromisedBallot = promised } });
            return Assert.IsType<Observed>(ResultOf(observed).Step).StateId;
        }
    }

    private static WriteKey Overwrite(string value) => WriteKey.Linearizable(SomeKey, null, Encoding.UTF8.GetBytes(value), Condition.None);

    private static WriteIntent Intent(ulong attemptId, ulong startOrder) =>
        new(SomeKey, attemptId, startOrder, [TransactionScenario.Put(SomeKey, "1")], Anchor) { ReportsWaiting = true };

    private static OperationResult ResultOf(Task<AttemptResult> operation) =>
        Assert.IsType<OperationResult>(operation.IsCompleted ? operation.Result : null);

    /// <summary>Submits an operation after an earlier write has prepared the ballot.</summary>
    /// <param name="deletes">Whether the earlier value is deleted first.</param>
    private Task<AttemptResult> SubmitWithBallot(KeyOperation operation, bool deletes = false)
    {
        _ = _key.Submit(Overwrite("0"));
        _key.GrantAll();
        if (deletes)
        {
            _ = _key.Submit(WriteKey.Linearizable(SomeKey, null, value: null, Condition.None));
            _key.GrantAll();
        }

        return _key.Submit(operation);
    }

    /// <returns>The proposal of "1", which all replicas have accepted and none has committed.</returns>
    private Proposal AcknowledgeEarly()
    {
        _ = SubmitWithBallot(Overwrite("1"));
        _key.ExpectAtAll("Accept");
        _key.Grant(Accept, A, B, C);
        _key.ExpectAtAll("Commit (deferred)");
        return ((CommitRequest)_key.LastRequest).Proposal;
    }

    private void Lock(ulong attemptId, ulong startOrder)
    {
        _ = _key.Submit(Intent(attemptId, startOrder));
        _key.GrantAll();
    }
}
