using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>The components that every <see cref="StepExecution"/> of a node uses.</summary>
internal sealed record StepServices(PaxosPhases Phases, ActorEpochAllocator Counters, BatchResponder Responder, Random Random);

/// <summary>
/// Executes one <see cref="TransactionStep"/> as its key's proposer. Two rules keep transactions atomic:
/// <list type="bullet">
/// <item>An attempt that this proposer does not remember has ended only once a later proposal is chosen under the highest ballot. A read
/// cannot prove that, because recovery may still complete a decision that a minority has accepted.</item>
/// <item>An intent or a decision is proposed only after a majority has stored the key's record. It replaces the accepted proposals from
/// which recovery could restore that record, and an abort does not carry it.</item>
/// </list>
/// </summary>
internal sealed class StepExecution(NodeContext node, StepServices services, PaxosSession session, QueuedOperation queued)
    : PaxosExecution(node, session, services.Random, [queued])
{
    private TransactionStep Step => queued.Step!;

    private PaxosPhases Phases => services.Phases;

    private TimeSpan Now => Node.Time.GetElapsedTime(startingTimestamp: 0);

    protected override async Task<AttemptResult> AttemptAsync()
    {
        var known = UpdateAttempts();
        if (known is not null)
        {
            return Respond(known);
        }

        var hasBallot = State.Leadership is not null || await Phases.Prepare.RunAsync(Session);
        if (!hasBallot)
        {
            return AttemptResult.Retry;
        }

        return (Step, State.Held) switch
        {
            (BeginAttempt, _) => Begin(),
            (Resolve resolve, { } held) when resolve.Matches(held.Role) => await ResolveAsync(resolve, held),
            (Resolve { IsCommitted: false }, _) => Respond(new(StepOutcome.Aborted)),
            (AskOutcome ask, { Role: Decision decision }) when decision.AttemptId == ask.AttemptId =>
                Respond(new(decision.Lists(ask.IntentId) ? StepOutcome.Committed : StepOutcome.Aborted)),
            (_, not null) when !StepScheduler.MayRunWhileLocked(Step, State) => AttemptResult.Blocked,
            (ConfirmWrite, _) => await ConfirmAsync(),
            _ => await ReadAndContinueAsync(),
        };
    }

    /// <summary>Applies the step to the attempts in memory.</summary>
    /// <returns>The step's result, if that needs no replica.</returns>
    private StepReply? UpdateAttempts()
    {
        switch (Step)
        {
            case RenewAttempt renewal when State.Held is { Role: Decision } held && held.Role.AttemptId == renewal.AttemptId:
                held.InquiryDueAt = Deadline.After(OpenAttempts.MaxSilence, Node.Time);
                return new(StepOutcome.Committed);
            case RenewAttempt renewal:
                State.Attempts?.Renew(renewal.AttemptId, Now);
                return ResultOf(renewal.AttemptId) ?? new(StepOutcome.Aborted);
            case AskOutcome ask:
                State.Attempts?.Challenge(ask.AttemptId, ask.Challenger, Now);
                return ResultOf(ask.AttemptId);
            case Decide decide when State.Attempts?.StateOf(decide.AttemptId) == AttemptState.Aborted:
                return new(StepOutcome.Aborted);
            default:
                return null;
        }
    }

    private StepReply? ResultOf(ulong attemptId) => State.Attempts?.StateOf(attemptId) switch
    {
        AttemptState.Running => new(StepOutcome.Running),
        AttemptState.Aborted => new(StepOutcome.Aborted),
        _ => null,
    };

    private AttemptResult Begin()
    {
        State.Attempts ??= new();
        var attemptId = Phases.ProposerIds.Next();
        State.Attempts.Begin(attemptId, Now);
        return Respond(new(StepOutcome.Running, attemptId));
    }

    private async Task<AttemptResult> ResolveAsync(Resolve resolve, HeldProposal held)
    {
        // Another proposer may have resolved the proposal long ago, and its value may have been deleted and reaped since.
        Session.UseDataReadAt(held.ReadAt);
        var proposal = resolve.IsCommitted ? held.Proposal : Phases.Accept.CreateAbortOf(held.Proposal);
        await Phases.Commit.RunAsync(Session, proposal);

        // If the ballot is lost, a rival may hold the intent too. The decision must outlast that copy, or the rival would abort it.
        return State.Leadership is null
            ? AttemptResult.Retry
            : Respond(new(resolve.IsCommitted ? StepOutcome.Committed : StepOutcome.Aborted));
    }

    private async Task<AttemptResult> ReadAndContinueAsync()
    {
        var hasJustPrepared = Session.HasReadFromMajority && Session.MergedRecord.Equals(Session.RecordStoredOnMajority);
        var isCurrent = hasJustPrepared || await Phases.Read.ReadUnderBallotAsync(Session) is not null;
        if (!isCurrent)
        {
            return AttemptResult.Retry;
        }

        return Step switch
        {
            Decide decide when State.Held is { Role: Decision } held && held.Role.AttemptId == decide.AttemptId =>
                Respond(new(StepOutcome.Committed), ResultingRecord(decide, Session.MergedRecord.Merge(held.Proposal.NewRecord))),
            WriteIntent write when State.Held is { Role: Intent intent } held && intent.AttemptId == write.AttemptId => Respond(
                new(StepOutcome.Running, intent.Id) { Window = WindowOf(write, Session.MergedRecord, Node.ClusterTime.Read()) },
                ResultingRecord(write, Session.MergedRecord.Merge(held.Proposal.NewRecord))),
            Resolve => await SupersedeEarlierProposalsAsync(StepOutcome.Committed),
            EvaluatingStep step when !StepScheduler.MayRunWhileLocked(step, State) => await EvaluateAsync(step),
            _ => await SupersedeEarlierProposalsAsync(StepOutcome.Ended),
        };
    }

    /// <summary>Makes sure that recovery completes no earlier proposal. Another transaction's held proposal already does.</summary>
    private async Task<AttemptResult> SupersedeEarlierProposalsAsync(StepOutcome outcome)
    {
        if (State.Held is not null || State.HasSupersededEarlierProposals)
        {
            return Respond(new(outcome));
        }

        var chosen = await Phases.Accept.ProposeAsync(Session, DottedVersionVectorSet.Empty, receipts: []);
        var committed = chosen is null ? null : await Phases.Commit.RunAsync(Session, chosen.Proposal);
        return committed is null ? AttemptResult.Retry : Respond(new(outcome));
    }

    private async Task<AttemptResult> ConfirmAsync()
    {
        var read = await Phases.Read.ReadUnderBallotAsync(Session);
        if (read is null)
        {
            return AttemptResult.Retry;
        }

        var (retry, receipt) = Step.Identity.ClassifyRetry(Session.Receipts.Find);
        var version = KeyEffect.VersionOf(retry == RetryKind.Replay ? receipt : default, Session.MergedRecord);
        services.Responder.Respond(
            [new(queued, OperationStatus.Written, version, RetryKind.FirstAttempt) { Step = new(StepOutcome.Committed) }],
            Phases.Read.WriteBack(Session, read));
        return AttemptResult.Done;
    }

    private async Task<AttemptResult> EvaluateAsync(EvaluatingStep step)
    {
        // Only the anchor can reject a request for its idempotency key, but any key can prove that the transaction has taken effect.
        var (retry, receipt) = step.Identity.ClassifyRetry(Session.Receipts.Find);
        var isKnown = step is Decide ? retry != RetryKind.FirstAttempt : retry == RetryKind.Replay && receipt.Write is not null;
        if (isKnown)
        {
            State.Attempts?.Close(step.AttemptId);
            return Replay(retry, receipt);
        }

        var now = Node.ClusterTime.Read();
        if (!now.CanDetermineExpiry(Session.MergedRecord) && step.Operations is [{ IsBlindPut: false }, ..])
        {
            queued.Reject(OperationResult.ClusterTimeUnknown(Node.SelfId));
            return AttemptResult.Done;
        }

        var current = now.WithoutExpired(Session.MergedRecord);
        var window = WindowOf(step, current, now);
        if (step is Decide decide && decide.Window.Intersect(window).IsEmpty)
        {
            State.Attempts?.Abort(step.AttemptId, Now);
            return Respond(new(StepOutcome.Aborted));
        }

        var lastCounter = await services.Counters.AllocateCountersAsync(1);
        var dot = new Dot(Session.Actor, Math.Max(lastCounter, current.Context.HighestCounterOf(Session.Actor)) + 1);
        var effect = step is Decide { RejectedNumber: > 0 and var number }
            ? new(current, Write: null, number)
            : KeyEffect.Of(step.Operations, current, dot, fillsCounterGaps: !State.MayHaveProposalInProgress);
        return await ProposeAsync(step, effect, window);
    }

    private static EvaluationWindow WindowOf(EvaluatingStep step, DottedVersionVectorSet record, TimeReading now) =>
        new(now.IsKnown ? now.UnixTimeMs : 0, step.Operations is [{ IsBlindWrite: false }, ..] ? record.EarliestExpiresAtMs : 0);

    private AttemptResult Replay(RetryKind retry, Receipt receipt)
    {
        if (retry == RetryKind.Ambiguous)
        {
            queued.Complete(queued.CreateResult(OperationStatus.QuorumNotReached, Node.SelfId) with { RetryKind = retry });
            return AttemptResult.Done;
        }

        var number = retry == RetryKind.KeyReused ? 0 : receipt.RejectedOperationNumber;
        var outcome = retry == RetryKind.KeyReused || number > 0 ? StepOutcome.Rejected : StepOutcome.Replayed;
        var isOwnReceipt = queued.WasProposed && retry == RetryKind.Replay;
        return Respond(new(outcome, RejectedNumber: number), retry: isOwnReceipt ? RetryKind.FirstAttempt : retry);
    }

    private async Task<AttemptResult> ProposeAsync(EvaluatingStep step, KeyEffect effect, EvaluationWindow window)
    {
        var change = effect.Record.Equals(Session.MergedRecord) ? DottedVersionVectorSet.Empty : effect.Record;
        await Phases.Accept.EnsureSpaceAsync(change);
        RejectIfLate(queued);

        // An intent has no effect by itself, so its failure never leaves the outcome unknown.
        var isPending = step is Decide ? queued.TryMarkProposed(write: null) : !queued.IsCompleted;
        if (!isPending)
        {
            return AttemptResult.Done;
        }

        var receipt = effect.ReceiptFor(step.Identity);
        var role = RoleOf(step, effect, receipt);
        var proposedAt = Node.Time.GetTimestamp();
        State.Attempts?.Close(step.AttemptId);
        var chosen = await Phases.Accept.ProposeAsync(Session, change, step is Decide && receipt is { } own ? [own] : [], role);
        if (chosen is null)
        {
            return AttemptResult.Retry;
        }

        // A parked intent keeps its earlier timeout. Otherwise a dead coordinator's intents would block the key one after another.
        var mayBeAbandonedAt = role is Intent ? queued.InquiryDueAt : null;
        State.Held?.InquiryDueAt = mayBeAbandonedAt ?? Deadline.After(BlockerResolver.InquiryDelay, Node.Time);
        if (effect.RejectedNumber > 0)
        {
            var shown = step.Operations.IsEmpty ? null : effect.Record;
            Respond(new(StepOutcome.Rejected, RejectedNumber: effect.RejectedNumber), shown);
        }

        var isDone = role is not null || await Phases.Commit.RunAsync(Session, chosen.Proposal) is not null;
        if (!isDone)
        {
            return AttemptResult.Retry;
        }

        var reply = role is Intent intent ? new StepReply(StepOutcome.Running, intent.Id) { Window = window } : new(StepOutcome.Committed);
        var needsNoCommit = role is { MayBeAcknowledged: true }
            ? await WaitForAllMarksAsync(chosen, proposedAt)
            : role is Intent && effect.Write is null;
        Respond(reply with { NeedsNoCommit = needsNoCommit }, ResultingRecord(step, effect.Record));

        // The local store still holds the value, so the step must keep its memory.
        await chosen.Acceptors.WaitForOwnResponseAsync();
        return AttemptResult.Done;
    }

    /// <summary>Gives the other replicas as long again as the majority took. A longer wait would cost more than the commit.</summary>
    private async Task<bool> WaitForAllMarksAsync(ChosenProposal chosen, long proposedAt) =>
        BatchResponder.MayRespondBeforeCommit(Session.View, chosen.Acceptors)
        && await BatchResponder.WaitForAllMarksAsync(chosen.Acceptors, Deadline.After(Node.Time.GetElapsedTime(proposedAt), Node.Time));

    private TransactionRole? RoleOf(EvaluatingStep step, KeyEffect effect, Receipt? receipt) => step switch
    {
        _ when effect.RejectedNumber > 0 || step.AttemptId == 0 => null,
        WriteIntent write => new Intent(step.AttemptId, Phases.ProposerIds.Next(), write.Anchor, step.StartOrder)
        {
            Receipt = effect.Write is null ? null : receipt,
            MayBeAcknowledged = step.MayRespondEarly && effect.Write is not null,
        },
        _ => new Decision(step.AttemptId, ((Decide)step).Intents) { MayBeAcknowledged = step.MayRespondEarly },
    };

    private static DottedVersionVectorSet ResultingRecord(EvaluatingStep step, DottedVersionVectorSet record) =>
        step.Operations.Any(static operation => operation.Verb == TransactionVerb.Get) ? record : record.WithoutValues();

    private AttemptResult Respond(StepReply result, DottedVersionVectorSet? record = null, RetryKind retry = RetryKind.FirstAttempt)
    {
        queued.Complete(queued.CreateResult(OperationStatus.Found, Node.SelfId) with
        {
            Step = result,
            Versions = record ?? DottedVersionVectorSet.Empty,
            CausalContext = record?.Context ?? VersionVector.Empty,
            RetryKind = retry,
        });
        return AttemptResult.Done;
    }
}
