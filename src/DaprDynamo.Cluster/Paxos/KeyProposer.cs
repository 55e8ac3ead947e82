using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Invariants;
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
/// <item><b>Accept</b>: the new record and its receipts (<see cref="ProposalPlan"/>) are chosen once this node has a
/// majority's votes.</item>
/// <item><b>Commit</b>: the replicas merge the record. If all of them have accepted it, writes are acknowledged first, and the commit
/// leaves with the next message. A transaction's proposal stays uncommitted, and so locks the key until a <see cref="Resolve"/>
/// step.</item>
/// </list>
/// Ordered writes on a key that no proposer has used replace the last three rounds with a <see cref="DirectWriteRequest"/>.
/// No write is applied twice: an attempt first checks whether an earlier one was chosen after all. The manual's page
/// <c>protocol.md</c> defines the terms, and gives the failure that each rule survives.
/// </summary>
internal sealed class KeyProposer
{
    /// <summary>
    /// How many attempts may fail before proposing (<see cref="ProposalBatch.FailureCount"/>). Only the deadline limits the others, unless
    /// no client waits for them.
    /// </summary>
    private const int MaxFailedAttempts = 3;

    /// <summary>How long a step waits for this node's time to reach another proposer's. Any longer, its attempt would be silent.</summary>
    private const long MaxWaitForMomentMs = 1_000;

    /// <summary>How long phase 1 waits for the remaining acceptors, if their responses can save it a proposal.</summary>
    private static readonly TimeSpan MaxWaitForAllPromises = TimeSpan.FromMilliseconds(100);

    /// <summary>The least time that the remaining acceptors get for an accept, because scheduling alone can delay them that long.</summary>
    private static readonly TimeSpan MinWaitForAllVotes = TimeSpan.FromMilliseconds(5);

    private readonly IProposerHost _host;
    private readonly ProposalQueue _queue;
    private readonly PendingCommit _commit;
    private readonly OperationResponder _responder;
    private ProposalBatch? _batch;
    private Stage _stage;

    internal KeyProposer(Key key, IProposerHost host)
    {
        Key = key;
        _host = host;
        _queue = new(host.Node, State);
        _commit = new(host, State);
        _responder = new(host.Node);
    }

    /// <summary>
    /// The waits of a proposer. <see cref="Advance"/> names the fields of <see cref="Stage"/> that each phase has. Apart from the
    /// successors below, a failed round leads to <see cref="Starting"/>, and the end of the batch to <see cref="Idle"/>.
    /// </summary>
    private enum Phase
    {
        /// <summary>Waits for an operation that can run. Only this phase has no batch. Next: <see cref="Starting"/>.</summary>
        Idle,

        /// <summary>Waits for a backoff, and for a commit that the batch may not overlap. Next: <see cref="Planning"/>.</summary>
        Starting,

        /// <summary>Does not wait. Next: the phase of the round that the <see cref="BatchPlanner"/> picks.</summary>
        Planning,

        /// <summary>Waits for the key's local state. Next: <see cref="Planning"/>.</summary>
        Loading,

        /// <summary>Waits for a majority's records. Next: <see cref="StoringReadRecord"/> or <see cref="Planning"/>.</summary>
        Reading,

        /// <summary>Waits until this node stores what the read has found. Next: <see cref="Planning"/>.</summary>
        StoringReadRecord,

        /// <summary>Waits until a majority stores what the read has found. Next: <see cref="Planning"/>.</summary>
        WritingBack,

        /// <summary>Waits until a majority and this node store the record of a batch that needs no ballot.</summary>
        WritingDirectly,

        /// <summary>Waits for a majority to check the basis. Next: <see cref="StoringMissedWrites"/> or <see cref="Planning"/>.</summary>
        CheckingBasis,

        /// <summary>Waits until this node stores the unconditional writes that it had missed. Next: <see cref="Starting"/>.</summary>
        StoringMissedWrites,

        /// <summary>
        /// Waits for the promises of a majority and this node. Next: <see cref="AwaitingAllPromises"/> or one of its successors, or another
        /// prepare if a reused ballot has unfinished work.
        /// </summary>
        Preparing,

        /// <summary>Briefly waits for the other promises. Next: <see cref="StoringPromisedRecord"/> or one of its successors.</summary>
        AwaitingAllPromises,

        /// <summary>Waits for this node to store what phase 1 found. Next: <see cref="Recovering"/> or <see cref="Planning"/>.</summary>
        StoringPromisedRecord,

        /// <summary>
        /// Waits for a majority to accept an earlier proposer's proposal again. Next: <see cref="CommittingRecovered"/>, or
        /// <see cref="Planning"/> if the proposal is a transaction's.
        /// </summary>
        Recovering,

        /// <summary>Waits for a majority and this node to commit that proposal. Next: <see cref="Planning"/>.</summary>
        CommittingRecovered,

        /// <summary>
        /// Waits for a majority to accept the batch's proposal. Next: <see cref="AwaitingAllVotes"/> or one of its successors, or
        /// <see cref="StoringMissedWrites"/>.
        /// </summary>
        Accepting,

        /// <summary>
        /// Briefly waits for the other votes. Next: <see cref="AwaitingOwnVote"/> for a transaction's proposal, otherwise
        /// <see cref="Committing"/>, unless the commit is deferred.
        /// </summary>
        AwaitingAllVotes,

        /// <summary>Waits for this node's vote, because the step must keep its memory while the local store holds the value.</summary>
        AwaitingOwnVote,

        /// <summary>Waits for a majority and this node to commit the batch's proposal.</summary>
        Committing,

        /// <summary>
        /// Waits for a majority and this node to commit or abort the held proposal. Next: <see cref="Starting"/> if the step replaces it.
        /// </summary>
        Resolving,
    }

    internal Key Key { get; }

    internal ProposerState State { get; } = new();

    internal bool IsIdle => _batch is null && _queue.IsEmpty && !_commit.IsPending && _responder.IsIdle;

    /// <summary>Whether the proposer is idle, and no recent transaction needs its state.</summary>
    internal bool MayBeEvicted => IsIdle && !(State.IsUsedByTransaction && Time.GetElapsedTime(State.LastStepAt) < OpenAttempts.Retention);

    private NodeContext Node => _host.Node;

    private TimeProvider Time => Node.Time;

    private ProposalBatch Batch => _batch ?? throw new InvariantViolationException("A proposer that is not idle must have a batch.");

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
        CheckInvariants();
        for (var next = Advance(); next is not null; next = Advance())
        {
            _stage = next.Value;
            PollCommit();
            CheckInvariants();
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
    internal void Fail(Exception error) => _stage = FailBecauseOf(error);

    private void CheckInvariants()
    {
        State.CheckInvariants();
        Invariant.Require(_batch is null == (_stage.Phase == Phase.Idle), "A proposer must have a batch exactly while it is not idle.");
        Invariant.Require(
            State.MayHaveProposalInProgress || !(_commit.IsPending || _stage.Round is AcceptRound),
            "A proposal must count as in progress until its commit has ended.");
        Invariant.Require(
            _batch is null || State.Leadership is null || State.Leadership.Ring == _batch.View.RingStep,
            "A ballot must be used only on the ring whose replicas have promised it.");
    }

    private Stage FailBecauseOf(Exception error)
    {
        if (error is InvariantViolationException)
        {
            Node.Violations.Report(error.Message);
        }
        else if (error is not StoreFullException)
        {
            // The store and the request's result already report a full disk, which fails every write.
            var level = error is StoreException ? LogLevel.Warning : LogLevel.Error;
            Node.Logger.Log(level, error, "Failed to execute linearizable operations on key {KeyHash}", Key.HashText);
        }

        State.GiveUpBallot();
        return _batch is null ? new(Phase.Idle) : FailBatch(error switch
        {
            StoreFullException => OperationStatus.StoreFull,
            StoreBusyException => OperationStatus.Overloaded,

            // The key's corrupt record or register is being repaired from the other replicas, so the failure is temporary.
            StoreCorruptException { Key: not null } => OperationStatus.QuorumNotReached,
            _ => OperationStatus.Failed,
        });
    }

    /// <returns>The next stage; null to wait for an event.</returns>
    private Stage? Advance() => _stage switch
    {
        { Phase: Phase.Idle } => StartBatch(),
        { Phase: Phase.Starting, Until: var until } => StartAttempt(until),
        { Phase: Phase.Planning } => Plan(),
        { Phase: Phase.Loading } => Batch.Attempt.Local is null ? null : new(Phase.Planning),
        (Phase.Reading, ReadRound read) => PollRead(read),
        (Phase.StoringReadRecord, MergeRound write) => IsStoredLocally(write) ? new(Phase.Planning) : WaitForLocalWrite(write),
        (Phase.WritingBack, MergeRound write) => PollWriteBack(write),
        (Phase.WritingDirectly, DirectWriteRound write) { Plan: { } plan } => PollDirectWrite(write, plan),
        (Phase.CheckingBasis, ReadRound { Basis: { } basis } read) => PollBasisCheck(read, basis),
        (Phase.StoringMissedWrites, MergeRound write) => IsStoredLocally(write) ? Retry() : WaitForLocalWrite(write),
        (Phase.Preparing, PrepareRound prepare) => PollPromises(prepare),
        (Phase.AwaitingAllPromises, PrepareRound prepare) { Until: var until } =>
            prepare.Poll(int.MaxValue, until) == RoundState.Pending ? null : OnPromised(prepare),
        (Phase.StoringPromisedRecord, MergeRound write) { Takeover: { } takeover } =>
            IsStoredLocally(write) ? TakeOver(takeover) : WaitForLocalWrite(write),
        (Phase.Recovering, AcceptRound accept) => PollVotes(accept, plan: null),
        (Phase.CommittingRecovered, CommitRound commit) => _commit.IsPending ? null : OnRecoveredCommitEnded(commit),
        (Phase.Accepting, AcceptRound accept) { Plan: { } plan } => PollVotes(accept, plan),
        (Phase.AwaitingAllVotes, AcceptRound accept) { Plan: { } plan, Until: var until } =>
            accept.Poll(int.MaxValue, until) == RoundState.Pending ? null : OnVotesGathered(accept, plan, accept.IsMarkedEverywhere),
        (Phase.AwaitingOwnVote, AcceptRound accept) => accept.IsOwnResponsePending ? null : EndBatch(),
        (Phase.Committing, CommitRound commit) { Plan: { } plan, Votes: { } accept } => PollOwnCommit(commit, accept, plan),
        (Phase.Resolving, CommitRound commit) => _commit.IsPending ? null : OnResolveEnded(commit),
        _ => throw new InvariantViolationException($"A proposer in the phase {_stage.Phase} must have the fields of that phase."),
    };

    // Batches and attempts.

    private Stage? StartBatch()
    {
        var operations = _queue.TakeBatch();
        if (operations is null)
        {
            WaitForTransaction();
            return null;
        }

        foreach (var queued in operations)
        {
            queued.Operation.Calls?.NoteDequeued(queued.HasWaited, batchedWith: operations.Count - 1);
            var hasMemory = queued.TryReclaimMemory();
            if (!hasMemory)
            {
                queued.TrySetResult(new NeedsMemory(queued.Operation.RecordSizeBytes));
            }
        }

        // In arrival order, the clients nearest to this node would win every race for a contended key.
        _host.Random.Shuffle(CollectionsMarshal.AsSpan(operations));
        WriteChains.RestoreOrder(operations);
        _batch = new(Node, _host.AcquireView(), operations);
        State.GiveUpBallotIfRingChanged(Batch.View.RingStep);
        if (State.Held is { HasValue: false } && Batch.Step is Resolve or Decide or WriteIntent)
        {
            // These steps may need the intent's value, which is not in memory. Drop the ballot, so that phase 1 reads the value from the
            // acceptors' registers, as after a restart.
            State.GiveUpBallot();
        }

        State.LastStepAt = Batch.Step is null ? State.LastStepAt : Time.GetTimestamp();
        return new(Phase.Starting);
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
            _host.Inquire(held.BeginInquiry(Key, challenger));
        }

        _host.WakeBy(held.NextInquiryFor(challenger));
    }

    private Stage? StartAttempt(Deadline notBefore)
    {
        Batch.RemoveCompleted();
        var isRecovery = Batch.Operations.Exists(static queued => queued.IsProposalRecovery);

        // A recovery is repeated later, when the obstacle, such as a corrupt record on a replica, may be gone.
        var isUnattended = Batch.Operations.TrueForAll(static queued => queued.IsProposalRecovery);
        var failureCount = isUnattended ? Batch.AttemptCount : Batch.FailureCount;
        if (Batch.Operations.Count == 0 || failureCount >= MaxFailedAttempts || !Batch.View.IsReplica(Node.SelfId, Key))
        {
            return FailBatch(OperationStatus.QuorumNotReached);
        }

        if (!notBefore.HasPassed(Time))
        {
            _host.WakeBy(notBefore);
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
        return new(Phase.Planning);
    }

    /// <summary>Without a ballot, it first backs off for a random time. Otherwise two proposers could preempt each other forever.</summary>
    private Stage Retry() => new(Phase.Starting)
    {
        Until = State.Leadership is null ? Deadline.After(ContentionBackoff.After(Batch.AttemptCount, _host.Random), Time) : default,
    };

    /// <summary>
    /// Retries after a round without a majority, unless the next round would fail too: too few acceptors can vote, or one has withheld a
    /// record for which the batch has no memory.
    /// </summary>
    private Stage RetryWithoutMajority(AcceptorRound round)
    {
        if (round.LacksVoters)
        {
            Batch.Operations.ForEach(static queued => queued.FailForLackOfVoters());
            return EndBatch();
        }

        if (round.WithheldSizeBytes is not (> 0 and var sizeBytes))
        {
            return Retry();
        }

        // No operation has been proposed, or the attempt would have had no limit. They can therefore start over.
        Batch.Operations.ForEach(queued => queued.TrySetResult(new NeedsMemory(sizeBytes)));
        return EndBatch();
    }

    /// <summary>Returns the batch to the queue, because a transaction has locked the key.</summary>
    private Stage Block()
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

    private Stage Postpone(int patchCount)
    {
        _queue.PutBack(Batch.TakeNewestPatches(patchCount));
        return new(Phase.Planning);
    }

    private Stage FailBatch(OperationStatus status)
    {
        Batch.Operations.ForEach(queued => queued.Fail(status));
        return EndBatch();
    }

    private Stage EndBatch()
    {
        Batch.ReleaseMemory();
        _host.ReleaseView(Batch.View);
        _batch = null;
        return new(Phase.Idle);
    }

    private Stage Plan()
    {
        Batch.RemoveCompleted();
        var next = new BatchPlanner(_host, State, _queue, Batch, hasPredecessor: _commit.IsPending).Plan();
        ProposalInvariants.CheckBefore(next, State, Batch);
        return next.Action switch
        {
            BatchAction.End => EndBatch(),
            BatchAction.Block => Block(),
            BatchAction.Postpone when next.Plan is { } plan => Postpone(plan.ExcessPatchCount),
            BatchAction.Retry => Retry(),
            BatchAction.Load => StartLoad(),
            BatchAction.Read => new(Phase.Reading, Rounds.Read()),
            BatchAction.WriteBack => new(Phase.WritingBack, Rounds.WriteBack()),
            BatchAction.CheckBasis => new(Phase.CheckingBasis, Rounds.Read(Batch.Basis)),
            BatchAction.Prepare => StartPrepare(),
            BatchAction.Propose when next.Plan is { } plan => Propose(plan),
            BatchAction.WriteDirectly when next.Plan is { } plan => WriteDirectly(plan),
            BatchAction.CommitHeld when State.Held is { } held => StartResolve(held, held.Proposal),
            BatchAction.AbortHeld when State.Held is { } held => StartResolve(held, AbortOf(held.Proposal)),
            BatchAction.Reply => Reply(next.Reply),
            BatchAction.RespondFromRead when next.Plan is { } plan => RespondToAll(plan, Batch.Attempt.Read),
            BatchAction.RespondAfterWriteQuorum when next.Plan is { } plan => RespondToAll(plan, Rounds.WriteBack()),
            _ => throw new InvariantViolationException($"The action {next.Action} must have a plan or a held proposal."),
        };
    }

    private Stage Reply(PlannedResult result)
    {
        _responder.Respond(result, round: null);
        return EndBatch();
    }

    private Stage RespondToAll(ProposalPlan plan, AcceptorRound? round)
    {
        foreach (var result in plan.Results)
        {
            _responder.Respond(result, round);
        }

        return EndBatch();
    }

    // Reads.

    private Stage StartLoad()
    {
        var hasAllReceipts = State.Leadership is { } leadership
            && (!leadership.MayLackReceipts
                || Time.GetElapsedTime(leadership.PreparedAt).TotalMilliseconds > Node.Options.Paxos.ReceiptRetentionMs);
        var requestIds = hasAllReceipts ? Batch.BeginLocalReceiptLookup() : [];
        _host.Load(new(Key, requestIds, Batch.DotCount, IncludesRegister: State.Leadership is null));
        return new(Phase.Loading);
    }

    /// <summary>Handles a read or a write-back that has no majority.</summary>
    private Stage? WaitOrRetry(AcceptorRound round, RoundState state)
    {
        if (state == RoundState.Pending)
        {
            return null;
        }

        Batch.CountFailure();
        return RetryWithoutMajority(round);
    }

    private Stage? PollRead(ReadRound read)
    {
        var state = read.PollMajority();
        if (state != RoundState.Reached)
        {
            return WaitOrRetry(read, state);
        }

        var before = Batch.Record;
        var joined = Batch.MergeRecordsOf(read);
        MergeReceipts(read);
        Batch.OnRead(read);
        if (joined.Accepted is not null || BallotRules.MayHaveActiveRival(joined, read, _host.Ids))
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
        return mayPropose && !before.Equals(Batch.Record)
            ? new(Phase.StoringReadRecord, Rounds.WriteLocally(Batch.Record))
            : new(Phase.Planning);
    }

    private Stage? PollBasisCheck(ReadRound read, ProposalBasis basis)
    {
        var state = read.PollMajority();
        if (state != RoundState.Reached)
        {
            return WaitOrRetry(read, state);
        }

        MergeReceipts(read);
        foreach (var grant in read.Grants)
        {
            if (basis.HasMissedWritesIn(grant.Versions))
            {
                return new(Phase.StoringMissedWrites, Rounds.WriteLocally(Batch.TakeMissedWritesOf(read)));
            }
        }

        Batch.OnBasisConfirmed();
        return new(Phase.Planning);
    }

    /// <returns>False if a majority has no receipt of the key at all.</returns>
    private bool MergeReceipts(AcceptorRound round)
    {
        var mayHaveReceipts = Batch.MergeReceiptsOf(round);
        if (!mayHaveReceipts)
        {
            State.OnNoReceiptsFound();
        }

        return mayHaveReceipts;
    }

    private Stage? PollWriteBack(MergeRound write)
    {
        var state = write.PollMajority();
        if (state != RoundState.Reached)
        {
            return WaitOrRetry(write, state);
        }

        Batch.OnWrittenBack(write);
        return new(Phase.Planning);
    }

    private bool IsStoredLocally(MergeRound write) => write.GrantOf(Node.SelfId) is not null;

    /// <summary>A failed write costs the ballot, because the next proposal would start from an outdated local record.</summary>
    private Stage? WaitForLocalWrite(MergeRound write)
    {
        if (write.IsOwnResponsePending)
        {
            return null;
        }

        Batch.CountFailure();
        State.GiveUpBallot();
        return Retry();
    }

    // Direct writes. If a majority stores the record before it has promised any ballot, the key's first proposal starts from that record.

    private Stage WriteDirectly(ProposalPlan plan)
    {
        if (plan.NewRecord.IsLive && Batch.Attempt.Local is { IsDiskFull: true })
        {
            return FailBecauseOf(new StoreFullException(Acceptor.NoSpaceFailure.Detail));
        }

        var hasLateWrites = _responder.RejectLateWrites(plan);
        if (hasLateWrites)
        {
            return new(Phase.Planning);
        }

        foreach (var result in plan.Results)
        {
            if (result.TakesEffect)
            {
                result.Queued.MarkProposed(write: null);
            }
        }

        return new(Phase.WritingDirectly, Rounds.WriteDirectly(plan.NewRecord)) { Plan = plan };
    }

    private Stage? PollDirectWrite(DirectWriteRound write, ProposalPlan plan)
    {
        var state = write.PollMajority();
        if (state == RoundState.Pending || write.IsOwnResponsePending)
        {
            return null;
        }

        if (state == RoundState.Reached)
        {
            return RespondToAll(plan, write);
        }

        // A rival's first proposal may or may not have seen the tombstone. Repeating the delete could remove a value written after it.
        foreach (var queued in Batch.Operations.Where(static queued => queued is { WasProposed: true, Write: not null }))
        {
            queued.Fail(OperationStatus.QuorumNotReached);
        }

        Batch.CountFailure();
        return Retry();
    }

    // Phase 1. A majority promises a new ballot, so an earlier proposer can get nothing more chosen. Any two majorities intersect, so the
    // responses contain every proposal that it did get chosen: either committed, in the record, or still in progress, in the register.

    private Stage StartPrepare()
    {
        if (Batch.Attempt.Local is not { Register: { } stored } local)
        {
            // The ballot was lost after the attempt had begun.
            return Retry();
        }

        // On a full disk, reject writes of values before phase 1, whose promises would use up the space for deletes. A key that has had a
        // proposal is exempt, because it may have the receipts of these writes.
        var needsSpace = local.IsDiskFull && stored.Accepted is null && stored.LastCommittedProposalId == ProposalId.None;
        if (needsSpace && Batch.Operations.TrueForAll(queued => queued.StoresValueOver(Batch.Record, local.Actor)))
        {
            return FailBecauseOf(new StoreFullException(Acceptor.NoSpaceFailure.Detail));
        }

        if (!Batch.Attempt.HasReadFromMajority && BallotRules.NeedsReadFirst(State, stored))
        {
            return new(Phase.Reading, Rounds.Read());
        }

        var choice = BallotRules.Choose(State, stored, _host.Ids);
        if (choice.Origin == BallotOrigin.New)
        {
            State.OnBallotCreated(choice.Ballot);
        }

        Batch.OnVoteRequested();
        return new(Phase.Preparing, Rounds.Prepare(choice));
    }

    private Stage? PollPromises(PrepareRound prepare)
    {
        var state = prepare.PollMajority();
        if (state == RoundState.Pending || prepare.IsOwnResponsePending)
        {
            return null;
        }

        var own = prepare.ResponseOf(Node.SelfId);
        var isPromised = state == RoundState.Reached && own is AcceptorResponse { IsGranted: true };
        State.OnPromiseSeen(prepare.HighestPromise);
        State.FailedPrepare = isPromised ? null : prepare.TrackFailures();
        if (own is PeerFailure { Kind: PeerFailureKind.StoreFull } full)
        {
            // Another replica may be able to propose.
            return FailBecauseOf(new StoreFullException(full.Detail));
        }

        if (!isPromised)
        {
            var isPreempted = prepare.HighestPromise > prepare.Ballot && State.FailedPrepare is { RuleOutEveryBallot: false };
            if (!isPreempted)
            {
                Batch.CountFailure();
            }

            return RetryWithoutMajority(prepare);
        }

        var registers = ImmutableArray.CreateRange(prepare.Grants, static grant => grant.Register);
        if (!prepare.IsRecovering && !ReusedBallot.MayContinue(prepare.Ballot, registers))
        {
            State.OnProposalInProgress();
            return StartPrepare();
        }

        // The remaining acceptors may prove that an uncommitted proposal was not chosen, so that it need not be completed.
        return registers.Any(static register => register.Accepted is not null)
            ? new(Phase.AwaitingAllPromises, prepare) { Until = Batch.Context.Deadline.Min(Deadline.After(MaxWaitForAllPromises, Time)) }
            : OnPromised(prepare);
    }

    private Stage OnPromised(PrepareRound prepare)
    {
        Invariant.Require(prepare.HasQuorum(needed: 1), "A majority must promise a ballot before it is used.");
        var joined = Batch.MergeRecordsOf(prepare);
        var mayHaveReceipts = MergeReceipts(prepare);
        if (joined.Accepted is not null)
        {
            // Unless that proposal is completed, the batch must commit a new one, which supersedes it permanently.
            State.OnProposalInProgress();
        }

        var takeover = new Takeover(
            new(Batch.View.RingStep, prepare.Ballot, Time.GetTimestamp())
            {
                InheritedReceipts = KnownReceipts.SelectReceiptsNotOnMajority(joined, prepare),
                MayLackReceipts = mayHaveReceipts,
            },
            joined.Accepted is null ? null : InProgressProposal.Find(prepare.ReplicaSets, prepare.RegisterOf));

        // Later batches skip phase 1, and start from the local record, so that must not lack a write that only a minority stores.
        return prepare.ResponseOf(Node.SelfId) is AcceptorResponse own && own.Versions.Equals(Batch.Record)
            ? TakeOver(takeover)
            : new(Phase.StoringPromisedRecord, Rounds.WriteLocally(Batch.Record)) { Takeover = takeover };
    }

    /// <summary>
    /// Adopts the ballot, and proposes again, unchanged, what an earlier proposer may have got chosen. Its conditions are not evaluated
    /// again, and without a basis, acceptors accept it even if the key has been written since.
    /// </summary>
    private Stage TakeOver(Takeover takeover)
    {
        State.OnPrepared(takeover.Leadership);
        return takeover.InProgress is { } earlier
            ? new(Phase.Recovering, StartAccept(earlier.NewRecord, earlier.Receipts, earlier.Role, basis: null))
            : new(Phase.Planning);
    }

    // Phase 2. Once a proposal is chosen, it takes effect even if this node dies, because every later phase 1 finds it.

    private Stage Propose(ProposalPlan plan)
    {
        // Recording a failed condition must not rewrite the value.
        var isUnchanged = !plan.HasSuccessfulWriteResult && plan.NewRecord.Equals(Batch.RecordStoredOnMajority);
        var change = isUnchanged ? DottedVersionVectorSet.Empty : plan.NewRecord;
        if (change.IsLive && Batch.Attempt.Local is { IsDiskFull: true })
        {
            // Fail before the outcome becomes unknown, so that another replica can propose.
            return FailBecauseOf(new StoreFullException(Acceptor.NoSpaceFailure.Detail));
        }

        var hasLateWrites = _responder.RejectLateWrites(plan);
        if (hasLateWrites)
        {
            return new(Phase.Planning);
        }

        foreach (var result in plan.Results)
        {
            if (result.TakesEffect)
            {
                result.Queued.MarkProposed(result.Write, result.Versions);
            }

            if (result is { Status: OperationStatus.ConditionFailed, Retry: RetryKind.FirstAttempt })
            {
                // The receipt may also come from another proposer, so only a record that does not depend on this proposal may be shown.
                result.Queued.RejectedAgainst = plan.NewRecord.Equals(plan.BaseRecord) ? plan.BaseRecord : null;
            }
        }

        if (Batch.Step is Decide decide)
        {
            State.Attempts?.Close(decide.AttemptId);
        }

        return new(Phase.Accepting, StartAccept(change, plan.Receipts, plan.Role, Batch.Basis)) { Plan = plan };
    }

    private AcceptRound StartAccept(
        DottedVersionVectorSet change, ImmutableArray<Receipt> receipts, TransactionRole? role, ProposalBasis? basis)
    {
        Invariant.Require(State.Leadership is not null, "A proposal must have a prepared ballot.");
        var inherited = State.Leadership.InheritedReceipts;
        var id = _host.Ids.NextProposalId(State.Leadership.Ballot);
        var proposal = new Proposal(id, change, inherited.IsEmpty ? receipts : [.. inherited.Union(receipts)]) { Role = role };
        State.OnProposalInProgress();
        Batch.OnVoteRequested();
        return Rounds.Accept(proposal, basis, predecessor: _commit.Proposal);
    }

    /// <param name="plan">Null if the proposal is an earlier proposer's.</param>
    private Stage? PollVotes(AcceptRound accept, ProposalPlan? plan)
    {
        // The predecessor's commit ends first, because it may cost the ballot.
        var state = accept.PollMajority();
        if (state == RoundState.Pending || _commit.IsPending)
        {
            return null;
        }

        if (state == RoundState.Reached && State.Leadership is not null)
        {
            State.OnChosen(accept.Proposal, Batch.Context);
            return plan is null ? OnRecovered(accept.Proposal) : OnChosen(accept, plan);
        }

        // The local store still holds the value, so the operations must keep their memory.
        return accept.IsOwnResponsePending ? null : OnNotChosen(accept);
    }

    /// <summary>
    /// Keeping the ballot for the retry abandons the proposal. That needs a peer's rejection, because readers trust a proposal that all
    /// peers have accepted; see <see cref="UncommittedWrite"/>.
    /// </summary>
    private Stage OnNotChosen(AcceptRound accept)
    {
        State.OnPromiseSeen(accept.HighestPromise);
        var missed = State.Leadership is null ? DottedVersionVectorSet.Empty : Batch.TakeMissedWritesOf(accept);
        if (missed.IsEmpty || !accept.IsRejectedByPeer)
        {
            State.GiveUpBallot();
        }

        return missed.IsEmpty ? Retry() : new(Phase.StoringMissedWrites, Rounds.WriteLocally(missed));
    }

    private Stage OnRecovered(Proposal proposal) =>
        proposal.Role is null ? new(Phase.CommittingRecovered, _commit.Start(Batch, proposal, isDeferred: false)) : new(Phase.Planning);

    private Stage OnChosen(AcceptRound accept, ProposalPlan plan)
    {
        if (State.Held is { } held)
        {
            // An intent that was blocked keeps its earlier timeout. Otherwise a dead coordinator's intents would block the key in turn.
            var mayBeAbandonedAt = held.Role is Intent ? plan.Results[0].Queued.InquiryDueAt : null;
            held.InquiryDueAt = mayBeAbandonedAt ?? Deadline.After(HeldProposal.InquiryDelay, Time);
            _queue.ReportProgress();
        }

        // Clients whose condition has failed get the new ETag early, and can compete for the next write.
        foreach (var result in plan.Results)
        {
            if (result.IsRejection)
            {
                _responder.Respond(result, accept);
            }
        }

        if (!MayRespondBeforeCommit(plan))
        {
            return OnVotesGathered(accept, plan, isMarked: false);
        }

        // Give the other replicas as long again as the majority took. A longer wait would cost more than the commit.
        var elapsed = accept.Elapsed;
        var until = Deadline.After(elapsed > MinWaitForAllVotes ? elapsed : MinWaitForAllVotes, Time);
        return new(Phase.AwaitingAllVotes, accept) { Plan = plan, Until = until };
    }

    /// <summary>
    /// Returns whether the proposal can be acknowledged once all replicas have accepted it; see <see cref="PendingWrite"/>.
    /// </summary>
    private bool MayRespondBeforeCommit(ProposalPlan plan)
    {
        var isWanted = plan.Role?.MayBeAcknowledged ?? plan.HasSuccessfulWriteResult;
        var isPossible = !Batch.View.Ring.IsChanging && UncommittedWrite.IsPossibleWith(Batch.AcceptorIds.Length);
        foreach (var nodeId in Batch.AcceptorIds)
        {
            isPossible &= !_host.IsSuspect(nodeId);
        }

        return isWanted && isPossible;
    }

    /// <param name="isMarked">Whether the proposal may be acknowledged before its commit.</param>
    private Stage OnVotesGathered(AcceptRound accept, ProposalPlan plan, bool isMarked)
    {
        if (plan.Role is not null)
        {
            _responder.Respond(isMarked ? plan.Results[0].AsMarkedEverywhere() : plan.Results[0], accept);
            return new(Phase.AwaitingOwnVote, accept);
        }

        if (isMarked)
        {
            _responder.AcknowledgeMarkedWrites(plan, accept, Batch.AcceptorIds.Length);
        }

        var isDeferred = isMarked && Batch.Operations.TrueForAll(static queued => queued.IsCompleted && queued.Operation.Memory is null);
        var commit = _commit.Start(Batch, accept.Proposal, isDeferred);
        return isDeferred ? EndBatch() : new(Phase.Committing, commit) { Plan = plan, Votes = accept };
    }

    // Commits.

    private void PollCommit() =>
        _commit.Poll(nextAccept: _stage is (Phase.Accepting or Phase.Recovering, AcceptRound accept) ? accept : null);

    private Stage? PollOwnCommit(CommitRound commit, AcceptRound accept, ProposalPlan plan)
    {
        if (_commit.IsPending)
        {
            if (accept.IsMarkedEverywhere && MayRespondBeforeCommit(plan))
            {
                _responder.AcknowledgeMarkedWrites(plan, accept, Batch.AcceptorIds.Length);
            }

            return null;
        }

        // A step that resolves an intent needs the ballot; see OnResolveEnded.
        Batch.MergeChosen(commit.Proposal);
        var hasFailed = Batch.Step is Resolve ? State.Leadership is null : commit.PollMajority() == RoundState.Failed;
        return hasFailed ? Retry() : RespondToAll(plan, commit);
    }

    /// <summary>A commit that has failed has also cost the ballot.</summary>
    private Stage OnRecoveredCommitEnded(CommitRound commit)
    {
        Batch.MergeChosen(commit.Proposal);
        return State.Leadership is null ? Retry() : new(Phase.Planning);
    }

    /// <summary>
    /// An abort needs no phase 2, because the anchor has decided the outcome for every proposer. Its later ID tells a replica's register
    /// apart from one that has committed the intent.
    /// </summary>
    private Proposal AbortOf(Proposal intent) =>
        new(_host.Ids.NextProposalId(intent.Id.Ballot), DottedVersionVectorSet.Empty, intent.Receipts);

    private Stage StartResolve(HeldProposal held, Proposal outcome)
    {
        Batch.OnResolving(held);
        return new(Phase.Resolving, _commit.Start(Batch, outcome, isDeferred: false));
    }

    /// <summary>
    /// If the ballot is lost, a rival may hold the resolved intent too. The decision must outlast that copy, or the rival would abort it.
    /// </summary>
    private Stage OnResolveEnded(CommitRound commit) => (State.Leadership, Batch.Step) switch
    {
        (not null, Resolve resolve) => Reply(PlannedResult.OfStep(Batch.Operations[0], new Resolved(resolve.IsCommitted))),
        (not null, EvaluatingStep { Replacement: { } replacement }) => StartReplacement(replacement, commit.Proposal.Id.Ballot),
        _ => Retry(),
    };

    /// <summary>A proposer removes no value that has yet to expire by its own time, so it first waits for the attempt's moment.</summary>
    private Stage StartReplacement(IntentReplacement replacement, Ballot ballot)
    {
        Batch.OnIntentRemoved(ballot);
        var lagMs = Math.Clamp(replacement.MomentMs + 1 - Node.ClusterTime.Read().UnixTimeMs, 0, MaxWaitForMomentMs);
        return new(Phase.Starting) { Until = Deadline.After(TimeSpan.FromMilliseconds(lagMs), Time) };
    }

    /// <summary>The result of phase 1.</summary>
    /// <param name="InProgress">The proposal to complete first; null for none.</param>
    private sealed record Takeover(Leadership Leadership, Proposal? InProgress);

    /// <summary>A phase and its fields. Each transition replaces it whole, so no phase can use or retain what another has left.</summary>
    /// <param name="Round">The round for which the phase waits.</param>
    private readonly record struct Stage(Phase Phase, AcceptorRound? Round = null)
    {
        /// <summary>The end of a wait that is optional, or is a backoff.</summary>
        internal Deadline Until { get; init; }

        internal Takeover? Takeover { get; init; }

        /// <summary>The plan that the batch has proposed.</summary>
        internal ProposalPlan? Plan { get; init; }

        /// <summary>The accept that precedes a commit. Its last vote may arrive first, and allow an earlier response.</summary>
        internal AcceptRound? Votes { get; init; }
    }
}
