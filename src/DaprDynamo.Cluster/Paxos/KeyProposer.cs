using System.Collections.Immutable;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The Paxos proposer of one key, as a synchronous state machine: operations, responses and timeouts go in, and messages
/// (<see cref="IProposerHost"/>) and results come out. It executes one batch at a time, in the rounds that the
/// <see cref="BatchPlanner"/> picks:
/// <list type="number">
/// <item><b>Read</b>: a batch that changes nothing reads from a majority, and writes the result back if a majority lacks it.</item>
/// <item><b>Prepare</b>: a majority promises a ballot, and a proposal that an earlier proposer left in progress is completed. As in
/// Multi-Paxos, the ballot is reused until it is lost or the ring changes. Conditions then only need a check that no unconditional write
/// was missed.</item>
/// <item><b>Accept</b>: the new record and its receipts (<see cref="ProposalPlan"/>) are chosen once a majority has persisted them.</item>
/// <item><b>Commit</b>: the replicas merge the record. If all of them have accepted it, writes are acknowledged first, and the commit
/// leaves with the next message. A transaction's proposal stays uncommitted, and so locks the key until a <see cref="Resolve"/>
/// step.</item>
/// </list>
/// No write is applied twice: an attempt first checks whether an earlier one was chosen after all.
/// </summary>
internal sealed class KeyProposer
{
    /// <summary>
    /// How many attempts may fail before proposing (<see cref="ProposalBatch.FailureCount"/>). Only the deadline limits the others, unless
    /// no client waits for them.
    /// </summary>
    private const int MaxFailedAttempts = 3;

    /// <summary>How long phase 1 waits for the remaining acceptors, if their responses can save it a proposal.</summary>
    private static readonly TimeSpan MaxWaitForAllPromises = TimeSpan.FromMilliseconds(100);

    /// <summary>The least time that the remaining acceptors get for an accept, because scheduling alone can delay them that long.</summary>
    private static readonly TimeSpan MinWaitForAllVotes = TimeSpan.FromMilliseconds(5);

    private readonly Key _key;
    private readonly IProposerHost _host;
    private readonly ProposalQueue _queue;
    private readonly PendingCommit _commit;
    private readonly OperationResponder _responder;
    private Phase _phase;
    private ProposalBatch? _batch;

    // The batch's latest read, prepare or accept, and the plan that an accept proposes. Recovery has no plan.
    private AcceptorRound? _round;
    private ProposalPlan? _plan;

    // A write to this node's store, or a commit, that follows from that round and for which the batch waits.
    private AcceptorRound? _localWrite;
    private AcceptorRound? _awaitedCommit;

    // The end of the current phase's optional wait, such as a backoff.
    private Deadline _waitUntil;

    internal KeyProposer(Key key, IProposerHost host)
    {
        _key = key;
        _host = host;
        _queue = new(host.Node, State);
        _commit = new(host, State);
        _responder = new(host.Node);
    }

    private enum Phase
    {
        Idle,
        Starting,
        Planning,
        Loading,
        Reading,
        StoringReadRecord,
        WritingBack,
        CheckingBasis,
        StoringMissedWrites,
        Preparing,
        AwaitingAllPromises,
        StoringPromisedRecord,
        Accepting,
        AwaitingAllVotes,
        AwaitingOwnVote,
        Committing,
    }

    internal ProposerState State { get; } = new();

    internal bool IsIdle => _batch is null && _queue.IsEmpty && !_commit.IsPending && _responder.IsIdle;

    /// <summary>Whether the proposer is idle, and no recent transaction needs its state.</summary>
    internal bool MayBeEvicted => IsIdle && !(State.IsUsedByTransaction && Time.GetElapsedTime(State.LastStepAt) < OpenAttempts.Retention);

    private NodeContext Node => _host.Node;

    private TimeProvider Time => Node.Time;

    private ProposalBatch Batch => _batch!;

    private AcceptorRound Round => _round!;

    /// <summary>Whether the latest accept repeats an earlier proposer's proposal.</summary>
    [MemberNotNullWhen(false, nameof(_plan))]
    private bool IsCompletingEarlierProposal => _plan is null;

    private BatchRounds Rounds => new(_host, Batch);

    /// <inheritdoc cref="ProposalQueue.LimitFor"/>
    internal long LimitFor(QueuedOperation queued, int limit) => _queue.LimitFor(queued, limit);

    internal void Enqueue(QueuedOperation queued)
    {
        queued.HasWaited = _batch is not null;
        _queue.Add(queued);
    }

    internal void OnLoaded(LocalCopy local) => Batch.OnLoaded(local);

    /// <summary>Does all that is possible without waiting. Call it after each event, and when it has asked to be woken.</summary>
    internal void Step()
    {
        _queue.FailOverdue();
        _batch?.FailOverdue();
        PollCommit();
        for (var next = Advance(); next is not null; next = Advance())
        {
            _phase = next.Value;
            PollCommit();
        }

        _responder.PollWriteQuorums();
        _host.WakeBy(_queue.NextTimeout.Min(_batch?.FailOverdue() ?? Deadline.Never));
    }

    /// <summary>
    /// Frees the value of a transaction that is stuck, for example because another of its keys has no majority. That costs nothing, because
    /// the replicas would reject its commit as too old.
    /// </summary>
    internal void DropValueIfHeldTooLong()
    {
        if (_batch is null && State.Held is { } held && Time.GetElapsedTime(held.ReadAt).TotalMilliseconds > Node.Options.MessageLifetimeMs)
        {
            held.DropValue();
        }
    }

    /// <summary>Fails the current batch because of an error. The key's next batch starts afresh.</summary>
    internal void Fail(Exception error)
    {
        var level = error is StoreException ? LogLevel.Warning : LogLevel.Error;
        Node.Logger.Log(level, error, "Failed to execute linearizable operations on key {KeyHash}", _key.HashText);
        State.GiveUpBallot();
        _phase = _batch is null ? Phase.Idle : FailBatch(error switch
        {
            StoreFullException => OperationStatus.StoreFull,
            StoreBusyException => OperationStatus.Overloaded,

            // The key's corrupt record or register is being repaired from the other replicas, so the failure is temporary.
            StoreCorruptException { Key: not null } => OperationStatus.QuorumNotReached,
            _ => OperationStatus.Failed,
        });
    }

    /// <returns>The next phase; null to wait for an event.</returns>
    private Phase? Advance() => _phase switch
    {
        Phase.Idle => StartBatch(),
        Phase.Starting => StartAttempt(),
        Phase.Planning => Plan(),
        Phase.Loading => Batch.Local is null ? null : Phase.Planning,
        Phase.Reading => AfterMajority(static self => self.OnRead()),
        Phase.StoringReadRecord => AfterLocalWrite(static _ => Phase.Planning),
        Phase.WritingBack => AfterMajority(static self => self.OnWrittenBack()),
        Phase.CheckingBasis => AfterMajority(static self => self.OnBasisChecked()),
        Phase.StoringMissedWrites => AfterLocalWrite(static self => self.Retry()),
        Phase.Preparing => PollPromises(),
        Phase.AwaitingAllPromises => Round.Poll(int.MaxValue, _waitUntil) == RoundState.Pending ? null : OnPromised(),
        Phase.StoringPromisedRecord => AfterLocalWrite(static self => self.TakeOver()),
        Phase.Accepting => PollVotes(),
        Phase.AwaitingAllVotes =>
            Round.Poll(int.MaxValue, _waitUntil) == RoundState.Pending ? null : OnVotesGathered(Round.IsMarkedEverywhere),
        Phase.AwaitingOwnVote => Round.IsOwnResponsePending ? null : EndBatch(),
        _ => PollAwaitedCommit(),
    };

    // Batches and attempts.

    private Phase? StartBatch()
    {
        var operations = _queue.TakeBatch();
        if (operations is null)
        {
            WaitForTransaction();
            return null;
        }

        foreach (var queued in operations)
        {
            queued.Operation.Trace?.Calls.NoteDequeued(queued.HasWaited, batchedWith: operations.Count - 1);
            var hasMemory = queued.TryReclaimMemory();
            if (!hasMemory)
            {
                queued.TrySetResult(new NeedsMemory(queued.Operation.RecordSizeBytes));
            }
        }

        // In arrival order, the clients nearest to this node would win every race for a contended key.
        _host.Random.Shuffle(CollectionsMarshal.AsSpan(operations));
        _batch = new(Node, _host.AcquireView(), operations);
        _waitUntil = default;
        State.GiveUpBallotIfRingChanged(Batch.View.RingEpoch);
        if (State.Held is { HasValue: false } && Batch.Step is Resolve or Decide or WriteIntent)
        {
            // These steps may need the value. Phase 1 finds it in the acceptors' registers, as after a restart.
            State.GiveUpBallot();
        }

        State.LastStepAt = Batch.Step is null ? State.LastStepAt : Time.GetTimestamp();
        return Phase.Starting;
    }

    /// <summary>Asks about the transaction that blocks the queue, unless its coordinator still has time to finish it.</summary>
    private void WaitForTransaction()
    {
        if (_queue.IsEmpty || State.Held is not { } held)
        {
            return;
        }

        var challenger = _queue.BlockBehind(held.Role);
        if (held.NextInquiryFor(challenger).HasPassed(Time))
        {
            _host.Inquire(held.BeginInquiry(_key, challenger));
        }

        _host.WakeBy(held.NextInquiryFor(challenger));
    }

    private Phase? StartAttempt()
    {
        Batch.RemoveCompleted();
        var isRecovery = Batch.Operations.Exists(static queued => queued.IsProposalRecovery);

        // A recovery is repeated later, when the obstacle, such as a corrupt record on a replica, may be gone.
        var isUnattended = Batch.Operations.TrueForAll(static queued => queued.IsProposalRecovery);
        var failureCount = isUnattended ? Batch.AttemptCount : Batch.FailureCount;
        if (Batch.Operations.Count == 0 || failureCount >= MaxFailedAttempts || !Batch.View.IsReplica(Node.SelfId, _key))
        {
            return FailBatch(OperationStatus.QuorumNotReached);
        }

        if (!_waitUntil.HasPassed(Time))
        {
            _host.WakeBy(_waitUntil);
            return null;
        }

        if (_commit.IsPending && !_commit.MayBeOverlappedBy(Batch))
        {
            _commit.Expedite();
            return null;
        }

        if (isRecovery && Batch.AttemptCount == 0)
        {
            State.OnProposalInProgress();
        }

        Batch.BeginAttempt(predecessor: _commit.Proposal, State.Leadership);
        return Phase.Planning;
    }

    /// <summary>Without a ballot, it first backs off for a random time. Otherwise two proposers could preempt each other forever.</summary>
    private Phase Retry()
    {
        _waitUntil = State.Leadership is null ? Deadline.After(ContentionBackoff.After(Batch.AttemptCount, _host.Random), Time) : default;
        return Phase.Starting;
    }

    /// <summary>
    /// Retries after a round without a majority, unless an acceptor has withheld a record for which the batch has no memory.
    /// </summary>
    private Phase RetryWithoutMajority()
    {
        if (Round.WithheldSizeBytes is not (> 0 and var sizeBytes))
        {
            return Retry();
        }

        // No operation has been proposed, or the attempt would have had no limit. They can therefore start over.
        Batch.Operations.ForEach(queued => queued.TrySetResult(new NeedsMemory(sizeBytes)));
        return EndBatch();
    }

    /// <summary>Returns the batch to the queue, because a transaction has locked the key.</summary>
    private Phase Block()
    {
        // A write that was proposed cannot wait. Another batch could fill the gap of its dot, and make it look chosen.
        foreach (var queued in Batch.Operations.Where(static queued => queued.WasProposed))
        {
            queued.Fail(OperationStatus.QuorumNotReached);
        }

        Batch.RemoveCompleted();
        _queue.PutBack(Batch.Operations);
        return EndBatch();
    }

    private Phase FailBatch(OperationStatus status)
    {
        Batch.Operations.ForEach(queued => queued.Fail(status));
        return EndBatch();
    }

    private Phase EndBatch()
    {
        Batch.ReleaseMemory();
        _host.ReleaseView(Batch.View);
        (_batch, _round, _plan, _localWrite, _awaitedCommit) = (null, null, null, null, null);
        return Phase.Idle;
    }

    private Phase Plan()
    {
        Batch.RemoveCompleted();
        var next = new BatchPlanner(_host, State, _queue, Batch, hasPredecessor: _commit.IsPending).Plan();
        return next.Action switch
        {
            BatchAction.End => EndBatch(),
            BatchAction.Block => Block(),
            BatchAction.Retry => Retry(),
            BatchAction.Load => StartLoad(),
            BatchAction.Read => Await(Rounds.Read(), Phase.Reading),
            BatchAction.WriteBack => Await(Rounds.WriteBack(), Phase.WritingBack),
            BatchAction.CheckBasis => Await(Rounds.Read(Batch.Basis), Phase.CheckingBasis),
            BatchAction.Prepare => StartPrepare(),
            BatchAction.Propose => Propose(next.Plan!),
            BatchAction.Resolve => StartResolve((Resolve)Batch.Step!, State.Held!),
            BatchAction.Reply => Reply(next.Reply),
            BatchAction.RespondFromRead => RespondToAll(next.Plan!, Batch.Read),
            BatchAction.RespondAfterWriteQuorum => RespondToAll(next.Plan!, Rounds.WriteBack()),
            _ => throw new UnreachableException(),
        };
    }

    private Phase Await(AcceptorRound round, Phase phase)
    {
        _round = round;
        return phase;
    }

    private Phase Reply(PlannedResult result)
    {
        _responder.Respond(result, round: null);
        return EndBatch();
    }

    private Phase RespondToAll(ProposalPlan plan, AcceptorRound? round)
    {
        foreach (var result in plan.Results)
        {
            _responder.Respond(result, round);
        }

        return EndBatch();
    }

    // Reads.

    private Phase StartLoad()
    {
        var hasAllReceipts = State.Leadership is { } leadership
            && (!leadership.MayLackReceipts
                || Time.GetElapsedTime(leadership.PreparedAt).TotalMilliseconds > Node.Options.Paxos.ReceiptRetentionMs);
        var requestIds = hasAllReceipts && !Batch.HasLookedUpReceipts ? Batch.Receipts.RequestIdsToLookUp : [];
        Batch.HasLookedUpReceipts |= hasAllReceipts;
        _host.Load(new(_key, requestIds, Batch.DotCount, IncludesRegister: State.Leadership is null));
        return Phase.Loading;
    }

    private Phase? AfterMajority(Func<KeyProposer, Phase> continuation)
    {
        var state = Round.PollMajority();
        Batch.FailureCount += state == RoundState.Failed ? 1 : 0;
        return state switch
        {
            RoundState.Pending => null,
            RoundState.Reached => continuation(this),
            _ => RetryWithoutMajority(),
        };
    }

    private Phase OnRead()
    {
        var before = Batch.Record;
        var joined = Batch.MergeRecordsOf(Round);
        MergeReceipts();
        Batch.Read = Round;
        if (joined.Accepted is not null || BallotRules.MayHaveActiveRival(joined, Round, _host.Ids))
        {
            State.OnProposalInProgress();
        }

        var hadBallot = State.Leadership is not null;
        State.OnPromiseSeen(joined.PromisedBallot);
        if (hadBallot && State.Leadership is null)
        {
            return Retry();
        }

        // Proposals start from the local record. Store it before phase 1, so that a node with a full disk preempts no other proposer.
        var mayPropose = hadBallot || State.MayHaveProposalInProgress;
        return mayPropose && !before.Equals(Batch.Record) ? StartLocalWrite(Batch.Record, Phase.StoringReadRecord) : Phase.Planning;
    }

    private Phase OnBasisChecked()
    {
        MergeReceipts();
        var basis = ((PrepareRequest)Round.Request).ProposerRecordSummary!;
        foreach (var grant in Round.Grants)
        {
            if (basis.HasMissedWritesIn(grant.Versions))
            {
                return StartLocalWrite(Batch.TakeMissedWritesOf(Round), Phase.StoringMissedWrites);
            }
        }

        Batch.IsBasisConfirmed = true;
        return Phase.Planning;
    }

    /// <returns>False if a majority has no receipt of the key at all.</returns>
    private bool MergeReceipts()
    {
        var mayHaveReceipts = Batch.MergeReceiptsOf(Round);
        if (!mayHaveReceipts)
        {
            State.OnNoReceiptsFound();
        }

        return mayHaveReceipts;
    }

    private Phase OnWrittenBack()
    {
        Batch.Read = Round;
        Batch.RecordStoredOnMajority = Batch.Record;
        return Phase.Planning;
    }

    private Phase StartLocalWrite(DottedVersionVectorSet record, Phase phase)
    {
        _localWrite = Rounds.WriteLocally(record);
        return phase;
    }

    private Phase? AfterLocalWrite(Func<KeyProposer, Phase> continuation)
    {
        if (_localWrite!.IsOwnResponsePending)
        {
            return null;
        }

        if (_localWrite.GrantOf(Node.SelfId) is not null)
        {
            return continuation(this);
        }

        Batch.FailureCount++;
        State.GiveUpBallot();
        return Retry();
    }

    // Phase 1. A majority promises a new ballot, so an earlier proposer can get nothing more chosen. Any two majorities intersect, so the
    // responses contain every proposal that it did get chosen: either committed, in the record, or still in progress, in the register.

    private Phase StartPrepare()
    {
        if (Batch.Local!.Register is not { } stored)
        {
            // The ballot was lost after the attempt had begun.
            return Retry();
        }

        if (!Batch.HasReadFromMajority && BallotRules.NeedsReadFirst(State, stored))
        {
            return Await(Rounds.Read(), Phase.Reading);
        }

        var choice = BallotRules.Choose(State, stored, _host.Ids);
        if (choice.Origin == BallotOrigin.New)
        {
            State.OnBallotCreated(choice.Ballot);
        }

        _round = Rounds.Prepare(choice);
        Batch.Read = null;
        Batch.IsRecovering = choice.IsRecovering;
        if (choice.IsRecovering)
        {
            Round.SendToAll();
        }

        return Phase.Preparing;
    }

    private Phase? PollPromises()
    {
        var state = Round.PollMajority();
        if (state == RoundState.Pending || Round.IsOwnResponsePending)
        {
            return null;
        }

        var ballot = ((PrepareRequest)Round.Request).Ballot;
        var own = Round.ResponseOf(Node.SelfId);
        var isPromised = state == RoundState.Reached && own is AcceptorResponse { IsGranted: true };
        State.OnPromiseSeen(Round.HighestPromise);
        State.FailedPrepare = isPromised ? null : Round.TrackFailures();
        if (own is PeerFailure { Kind: PeerFailureKind.StoreFull } full)
        {
            // Another replica may be able to propose.
            Fail(new StoreFullException(full.Detail));
            return Phase.Idle;
        }

        if (!isPromised)
        {
            var isPreempted = Round.HighestPromise > ballot && State.FailedPrepare is { RuleOutEveryBallot: false };
            Batch.FailureCount += isPreempted ? 0 : 1;
            return RetryWithoutMajority();
        }

        var registers = ImmutableArray.CreateRange(Round.Grants, static grant => grant.Register);
        if (!Batch.IsRecovering && !ReusedBallot.MayContinue(ballot, registers))
        {
            State.OnProposalInProgress();
            return StartPrepare();
        }

        // The remaining acceptors may prove that an uncommitted proposal was not chosen, so that it need not be completed.
        _waitUntil = Batch.Context.Deadline.Min(Deadline.After(MaxWaitForAllPromises, Time));
        return registers.Any(static register => register.Accepted is not null) ? Phase.AwaitingAllPromises : OnPromised();
    }

    private Phase OnPromised()
    {
        var joined = Batch.MergeRecordsOf(Round);
        var mayHaveReceipts = MergeReceipts();
        if (joined.Accepted is not null)
        {
            // Unless that proposal is completed, the batch must commit a new one, which supersedes it permanently.
            State.OnProposalInProgress();
        }

        Batch.Takeover = new(
            new(Batch.View.RingEpoch, ((PrepareRequest)Round.Request).Ballot, Time.GetTimestamp())
            {
                InheritedReceipts = KnownReceipts.SelectReceiptsNotOnMajority(joined, Round),
                MayLackReceipts = mayHaveReceipts,
            },
            joined.Accepted is null ? null : InProgressProposal.Find(Round.ReplicaSets, Round.RegisterOf));

        // Later batches skip phase 1, and start from the local record. They must not miss a write that only a minority stores, because
        // the majority that accepts their proposal might not notice.
        var own = (AcceptorResponse)Round.ResponseOf(Node.SelfId)!;
        return own.Versions.Equals(Batch.Record) ? TakeOver() : StartLocalWrite(Batch.Record, Phase.StoringPromisedRecord);
    }

    /// <summary>
    /// Adopts the ballot, and proposes again, unchanged, what an earlier proposer may have got chosen. Its conditions are not evaluated
    /// again, and without a basis, acceptors accept it even if the key has been written since.
    /// </summary>
    private Phase TakeOver()
    {
        var (leadership, inProgress) = Batch.Takeover;
        State.OnPrepared(leadership);
        _plan = null;
        return inProgress is null ? Phase.Planning : StartAccept(inProgress.NewRecord, inProgress.Receipts, inProgress.Role, basis: null);
    }

    // Phase 2. Once a majority has accepted a proposal, it takes effect even if this node dies, because every later phase 1 finds it.

    private Phase Propose(ProposalPlan plan)
    {
        // Recording a failed condition must not rewrite the value.
        var isUnchanged = !plan.HasSuccessfulWriteResult && plan.NewRecord.Equals(Batch.RecordStoredOnMajority);
        var change = isUnchanged ? DottedVersionVectorSet.Empty : plan.NewRecord;
        if (change.IsLive && Batch.Local!.IsDiskFull)
        {
            // Fail before the outcome becomes unknown, so that another replica can propose.
            Fail(new StoreFullException(Acceptor.NoSpaceFailure.Detail));
            return Phase.Idle;
        }

        var hasLateWrites = _responder.RejectLateWrites(plan);
        if (hasLateWrites)
        {
            return Phase.Planning;
        }

        foreach (var result in plan.Results)
        {
            if (result.TakesEffect)
            {
                result.Queued.MarkProposed(result.Write);
            }

            if (result is { Status: OperationStatus.ConditionFailed, Retry: RetryKind.FirstAttempt })
            {
                // The receipt may also come from another proposer, so only a record that does not depend on this proposal may be shown.
                result.Queued.RejectedAgainst = plan.NewRecord.Equals(plan.BaseRecord) ? plan.BaseRecord : null;
            }
        }

        if (Batch.Step is EvaluatingStep step)
        {
            State.Attempts?.Close(step.AttemptId);
        }

        _plan = plan;
        return StartAccept(change, plan.Receipts, plan.Role, Batch.Basis);
    }

    private Phase StartAccept(DottedVersionVectorSet change, ImmutableArray<Receipt> receipts, TransactionRole? role, ProposalBasis? basis)
    {
        var (_, ballot, _) = State.Leadership!;
        var inherited = State.Leadership.InheritedReceipts;
        var proposal = new Proposal(_host.Ids.NextProposalId(ballot), change, inherited.IsEmpty ? receipts : [.. inherited.Union(receipts)])
        {
            Role = role,
        };
        State.OnProposalInProgress();
        Batch.Read = null;
        return Await(Rounds.Accept(proposal, basis, predecessor: _commit.Proposal), Phase.Accepting);
    }

    private Phase? PollVotes()
    {
        // The predecessor's commit ends first, because it may cost the ballot.
        var state = Round.PollMajority();
        if (state == RoundState.Pending || _commit.IsPending)
        {
            return null;
        }

        if (state == RoundState.Reached && State.Leadership is not null)
        {
            return OnChosen(((AcceptRequest)Round.Request).Proposal);
        }

        // The local store still holds the value, so the operations must keep their memory.
        return Round.IsOwnResponsePending ? null : OnNotChosen();
    }

    /// <summary>
    /// Acceptors also reject a proposal if its proposer missed an unconditional write or delete, and then return their record. Keeping the
    /// ballot for the retry abandons the proposal. That needs a peer's rejection, because readers trust a proposal that all peers have
    /// accepted; see <see cref="UncommittedWrite"/>.
    /// </summary>
    private Phase OnNotChosen()
    {
        State.OnPromiseSeen(Round.HighestPromise);
        var missed = State.Leadership is null ? DottedVersionVectorSet.Empty : Batch.TakeMissedWritesOf(Round);
        if (missed.IsEmpty || !Round.IsRejectedByPeer)
        {
            State.GiveUpBallot();
        }

        return missed.IsEmpty ? Retry() : StartLocalWrite(missed, Phase.StoringMissedWrites);
    }

    private Phase OnChosen(Proposal proposal)
    {
        State.OnChosen(proposal, Batch.Context);
        if (IsCompletingEarlierProposal)
        {
            return proposal.Role is null ? StartCommit(proposal, isDeferred: false) : Phase.Planning;
        }

        if (State.Held is { } held)
        {
            // An intent that was blocked keeps its earlier timeout. Otherwise a dead coordinator's intents would block the key in turn.
            var mayBeAbandonedAt = held.Role is Intent ? _plan.Results[0].Queued.InquiryDueAt : null;
            held.InquiryDueAt = mayBeAbandonedAt ?? Deadline.After(HeldProposal.InquiryDelay, Time);
            _queue.ReportProgress();
        }

        // Clients whose condition has failed get the new ETag early, and can compete for the next write.
        foreach (var result in _plan.Results)
        {
            if (result.IsRejection)
            {
                _responder.Respond(result, Round);
            }
        }

        if (!MayRespondBeforeCommit(proposal))
        {
            return OnVotesGathered(isMarked: false);
        }

        // Give the other replicas as long again as the majority took. A longer wait would cost more than the commit.
        var elapsed = Round.Elapsed;
        _waitUntil = Deadline.After(elapsed > MinWaitForAllVotes ? elapsed : MinWaitForAllVotes, Time);
        return Phase.AwaitingAllVotes;
    }

    /// <summary>
    /// Returns whether the proposal can be acknowledged once all replicas have accepted it; see <see cref="PendingWrite"/>.
    /// </summary>
    private bool MayRespondBeforeCommit(Proposal proposal)
    {
        var isWanted = proposal.Role?.MayBeAcknowledged ?? _plan!.HasSuccessfulWriteResult;
        var isPossible = !Batch.View.Ring.IsChanging && UncommittedWrite.IsPossibleWith(Batch.AcceptorIds.Length);
        foreach (var nodeId in Batch.AcceptorIds)
        {
            isPossible &= !_host.IsSuspect(nodeId);
        }

        return isWanted && isPossible;
    }

    /// <param name="isMarked">Whether the proposal may be acknowledged before its commit.</param>
    private Phase OnVotesGathered(bool isMarked)
    {
        var proposal = ((AcceptRequest)Round.Request).Proposal;
        if (proposal.Role is not null)
        {
            var result = _plan!.Results[0];
            _responder.Respond(isMarked ? result with { Step = result.Step! with { NeedsNoCommit = true } } : result, Round);

            // The local store still holds the value, so the step must keep its memory.
            return Phase.AwaitingOwnVote;
        }

        if (isMarked)
        {
            _responder.AcknowledgeMarkedWrites(_plan!, Round, Batch.AcceptorIds.Length);
        }

        var isDeferred = isMarked && Batch.Operations.TrueForAll(static queued => queued.IsCompleted && queued.Operation.Memory is null);
        return StartCommit(proposal, isDeferred);
    }

    // Commits.

    private Phase StartResolve(Resolve resolve, HeldProposal held)
    {
        // Another proposer may have resolved the proposal long ago, and its value may have been deleted and reaped since.
        Batch.Context = Batch.Context with { StartedAt = held.ReadAt, RecordSizeBytes = held.RecordSizeBytes };
        var reply = new StepReply(resolve.IsCommitted ? StepOutcome.Committed : StepOutcome.Aborted);
        _plan = ProposalPlan.WithResult(PlannedResult.OfStep(Batch.Operations[0], reply), Batch.Record);

        // An abort needs no phase 2, because the anchor has decided the outcome for every proposer. Its later ID tells a replica's
        // register apart from one that has committed the intent.
        var chosen = held.Proposal;
        return StartCommit(
            resolve.IsCommitted ? chosen : new(_host.Ids.NextProposalId(chosen.Id.Ballot), DottedVersionVectorSet.Empty, chosen.Receipts),
            isDeferred: false);
    }

    private Phase StartCommit(Proposal proposal, bool isDeferred)
    {
        _awaitedCommit = _commit.Start(Batch, proposal, isDeferred);
        return isDeferred ? EndBatch() : Phase.Committing;
    }

    private void PollCommit() => _commit.Poll(nextAccept: _phase == Phase.Accepting ? Round : null);

    private Phase? PollAwaitedCommit()
    {
        var proposal = ((CommitRequest)_awaitedCommit!.Request).Proposal;
        if (_commit.IsPending)
        {
            if (_round is { IsMarkedEverywhere: true } && !IsCompletingEarlierProposal && MayRespondBeforeCommit(proposal))
            {
                _responder.AcknowledgeMarkedWrites(_plan, Round, Batch.AcceptorIds.Length);
            }

            return null;
        }

        // If the ballot is lost, a rival may hold a resolved intent too. The decision must outlast that copy, or the rival would abort it.
        var needsBallot = IsCompletingEarlierProposal || Batch.Step is Resolve;
        Batch.MergeChosen(proposal);
        if (_awaitedCommit.PollMajority() == RoundState.Failed || (needsBallot && State.Leadership is null))
        {
            return Retry();
        }

        return IsCompletingEarlierProposal ? Phase.Planning : RespondToAll(_plan, _awaitedCommit);
    }
}
