using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>What a <see cref="KeyProposer"/> can do next for a batch.</summary>
internal enum BatchAction
{
    End,
    Block,
    Postpone,
    Retry,
    Load,
    Read,
    WriteBack,
    CheckBasis,
    Prepare,
    Propose,

    /// <summary>Store the plan's record without a ballot; see <see cref="DirectWriteRequest"/>.</summary>
    WriteDirectly,
    CommitHeld,
    AbortHeld,
    Reply,
    RespondFromRead,

    /// <summary>Respond from a read that reports an earlier write, which a write quorum must store like a new one.</summary>
    RespondAfterWriteQuorum,
}

/// <summary>The decision of a <see cref="BatchPlanner"/>.</summary>
/// <param name="Plan">The plan to propose, to write, to respond from, or whose excess to postpone; null for any other action.</param>
/// <param name="Reply">The step's result, for <see cref="BatchAction.Reply"/>.</param>
internal readonly record struct NextAction(BatchAction Action, ProposalPlan? Plan = null, PlannedResult Reply = default);

/// <summary>
/// Picks a batch's next round from what its attempt knows so far. It runs again after each round, because that may have revealed a newer
/// record or a receipt. It sends nothing, and changes only the anchor's <see cref="OpenAttempts"/> and the time of the next inquiry. Two
/// rules keep transactions atomic:
/// <list type="bullet">
/// <item>An attempt that this proposer does not remember has ended only once a later proposal is chosen under the highest ballot. A read
/// cannot prove that, because recovery may still complete a decision that a minority has accepted.</item>
/// <item>An intent or a decision is proposed only after a majority has stored the key's record. It replaces the accepted proposals from
/// which recovery could restore that record, and an abort does not carry it.</item>
/// </list>
/// </summary>
/// <param name="hasPredecessor">Whether the commit of the key's previous proposal has yet to end.</param>
internal readonly struct BatchPlanner(
    IProposerHost host, ProposerState state, ProposalQueue queue, ProposalBatch batch, bool hasPredecessor)
{
    /// <summary>The time on the scale of <see cref="OpenAttempts"/>.</summary>
    private TimeSpan Uptime => host.Node.Time.GetElapsedTime(startingTimestamp: 0);

    internal NextAction Plan() => batch switch
    {
        { Operations.Count: 0 } => new(BatchAction.End),
        { Step: { } step } => PlanStep(batch.Operations[0], step),
        _ when state.Held is not null => new(BatchAction.Block),
        { Attempt.Local: null } => new(BatchAction.Load),
        _ => PlanReadsAndWrites(),
    };

    private static NextAction Propose(ProposalPlan plan) => new(BatchAction.Propose, plan);

    private static NextAction RespondFromRead(ProposalPlan plan, bool needsWriteQuorum) =>
        new(needsWriteQuorum ? BatchAction.RespondAfterWriteQuorum : BatchAction.RespondFromRead, plan);

    private NextAction PlanReadsAndWrites()
    {
        var plan = Evaluate();
        if (plan.ExcessPatchCount > 0)
        {
            return new(BatchAction.Postpone, plan);
        }

        var needsLatestRecord = !plan.HasWrites || plan.DependsOnExpiry;
        if (needsLatestRecord && hasPredecessor)
        {
            // A read would mistake the predecessor for an unfinished proposal.
            return new(BatchAction.Retry);
        }

        if (!plan.NeedsProposal && !state.MayHaveProposalInProgress)
        {
            return ReadOrWriteBack() ?? RespondFromRead(plan, needsWriteQuorum: plan.HasSuccessfulWriteResult);
        }

        var mayWriteDirectly = MayWriteDirectly();
        if ((needsLatestRecord || mayWriteDirectly) && !batch.Attempt.HasReadFromMajority)
        {
            return new(BatchAction.Read);
        }

        if (mayWriteDirectly && batch.Attempt.Read is ReadRound { HasOnlyUnusedRegisters: true })
        {
            return new(BatchAction.WriteDirectly, plan);
        }

        if (state.Leadership is null)
        {
            return new(BatchAction.Prepare);
        }

        // Acceptors check the basis in phase 2 as well, but too late to fail a condition: once a single acceptor has accepted a proposal,
        // a later proposer may complete it.
        var isBasisKnown = batch.Attempt.HasReadFromMajority || batch.Attempt.IsBasisConfirmed;
        var needsBasis = !isBasisKnown && batch.Operations.Exists(static queued => queued.HasCondition);
        var needsReceipts = !batch.HasLookedUpReceipts && !batch.Receipts.RequestIdsToLookUp.IsEmpty;
        return needsBasis || needsReceipts ? new(BatchAction.CheckBasis) : Propose(plan);
    }

    /// <summary>
    /// Returns whether the batch has only ordered writes, on a key that no proposer has used, as far as this node knows. A prepare, an
    /// accept and a register would cost them two to three times as much as a quorum write.
    /// </summary>
    private bool MayWriteDirectly() => state is { Leadership: null, MayHaveProposalInProgress: false }
        && batch.Attempt.Local is { Register.IsUnused: true }
        && batch.Operations.TrueForAll(
            static queued => queued is { Operation.Operation.Route: OperationRoute.OrderedWrite, WasProposed: false });

    private NextAction PlanStep(QueuedOperation queued, TransactionStep step)
    {
        if (UpdateAttempts(step) is { } known)
        {
            return Reply(new AttemptReport(known));
        }

        if (state.Leadership is null)
        {
            return new(batch.Attempt.Local is null ? BatchAction.Load : BatchAction.Prepare);
        }

        return (step, state.Held) switch
        {
            (BeginAttempt, _) => Reply(RegisterAttempt()),
            (Resolve resolve, { } held) when resolve.Matches(held.Role) =>
                new(resolve.IsCommitted ? BatchAction.CommitHeld : BatchAction.AbortHeld),
            (EvaluatingStep evaluating, { } held) when evaluating.Replaces(held.Role) => new(BatchAction.AbortHeld),
            (Resolve { IsCommitted: false }, _) => Reply(new Resolved(IsCommitted: false)),
            (AskOutcome ask, { Role: Decision decision }) when decision.AttemptId == ask.AttemptId =>
                Reply(new AttemptReport(decision.Lists(ask.IntentId) ? AttemptOutcome.Committed : AttemptOutcome.Aborted)),
            (_, not null) when !queue.MayRunWhileLocked(step) => new(BatchAction.Block),
            _ when batch.Attempt.Local is null => new(BatchAction.Load),
            (ConfirmWrite, _) => ReadOrWriteBack() ?? Confirm(queued, step),

            // Either round also proves that no higher ballot was prepared before the step arrived.
            _ when batch is { Attempt.HasReadFromMajority: true, IsRecordOnMajority: true } => PlanStepOnLatestRecord(queued, step),
            _ => ReadOrWriteBack() ?? PlanStepOnLatestRecord(queued, step),
        };
    }

    /// <summary>Applies a step to the attempts in memory.</summary>
    /// <returns>The outcome to report; null if the step needs the replicas.</returns>
    private AttemptOutcome? UpdateAttempts(TransactionStep step)
    {
        switch (step)
        {
            case RenewAttempt renewal when state.Held is { Role: Decision } held && held.Role.AttemptId == renewal.AttemptId:
                held.InquiryDueAt = Deadline.After(OpenAttempts.MaxSilence, host.Node.Time);
                return AttemptOutcome.Committed;
            case RenewAttempt renewal:
                state.Attempts?.Renew(renewal.AttemptId, Uptime);
                return OutcomeOf(renewal.AttemptId) ?? AttemptOutcome.Aborted;
            case AskOutcome ask:
                state.Attempts?.Challenge(ask.AttemptId, ask.Challenger, Uptime);
                return OutcomeOf(ask.AttemptId);
            case Decide decide when state.Attempts?.StateOf(decide.AttemptId) == AttemptState.Aborted:
                return AttemptOutcome.Aborted;
            default:
                return null;
        }
    }

    private AttemptOutcome? OutcomeOf(ulong attemptId) => state.Attempts?.StateOf(attemptId) switch
    {
        AttemptState.Running => AttemptOutcome.Running,
        AttemptState.Aborted => AttemptOutcome.Aborted,
        _ => null,
    };

    private AttemptBegun RegisterAttempt()
    {
        var attemptId = host.Ids.Next();
        state.Attempts ??= new();
        state.Attempts.Begin(attemptId, Uptime);
        return new(attemptId);
    }

    private NextAction PlanStepOnLatestRecord(QueuedOperation queued, TransactionStep step)
    {
        var held = state.Held;
        return step switch
        {
            Decide decide when held is { Role: Decision } && held.Role.AttemptId == decide.AttemptId =>
                RepeatReply(decide, held.Proposal, new Decided()),
            WriteIntent write when held is { Role: Intent intent } && intent.AttemptId == write.AttemptId => RepeatReply(
                write,
                held.Proposal,
                new IntentWritten(intent.Id, ProposalPlan.WindowOf(write, batch.Record, host.Node.ClusterTime.Read()))),
            Resolve => SupersedeEarlierProposals(queued, new Resolved(IsCommitted: true)),
            EvaluatingStep evaluating when !queue.MayRunWhileLocked(step) => EvaluateStep(evaluating),
            _ => SupersedeEarlierProposals(queued, new AttemptReport(AttemptOutcome.Ended)),
        };
    }

    /// <summary>Replies to a duplicate of the step that has locked the key.</summary>
    private NextAction RepeatReply(EvaluatingStep step, Proposal held, StepReply reply)
    {
        var result = PlannedResult.OfStep(batch.Operations[0], reply, ProposalPlan.RecordFor(step, batch.Record.Merge(held.NewRecord)));
        var receipt = held.ReceiptsToCommit.LastOrDefault(receipt => receipt.RequestId == step.Identity.Id);
        return new(BatchAction.Reply, Reply: result with { Patch = receipt.Patch });
    }

    /// <summary>Makes sure that recovery completes no earlier proposal. Another transaction's held proposal already does.</summary>
    private NextAction SupersedeEarlierProposals(QueuedOperation queued, StepReply reply) =>
        state.Held is not null || state.HasSupersededEarlierProposals
            ? Reply(reply)
            : Propose(ProposalPlan.WithResult(PlannedResult.OfStep(queued, reply), batch.Record));

    private NextAction EvaluateStep(EvaluatingStep step)
    {
        var plan = Evaluate();
        var result = plan.Results[0];
        if (result.IsEvaluated && plan.NeedsProposal)
        {
            return Propose(plan);
        }

        if (result.Step is AttemptReport { Outcome: AttemptOutcome.Aborted })
        {
            state.Attempts?.Abort(step.AttemptId, Uptime);
        }
        else if (step is Decide && result.IsEvaluated)
        {
            state.Attempts?.Close(step.AttemptId);
        }

        return new(BatchAction.Reply, Reply: result);
    }

    private NextAction Confirm(QueuedOperation queued, TransactionStep step)
    {
        var (retry, receipt) = step.Identity.ClassifyRetry(batch.Receipts.Find);
        var own = retry == RetryKind.Replay ? receipt : default;
        var result = PlannedResult.OfStep(queued, new WriteConfirmed(), KeyEffect.VersionOf(own, batch.Record)) with { Patch = own.Patch };
        return RespondFromRead(ProposalPlan.WithResult(result, batch.Record), needsWriteQuorum: true);
    }

    private ProposalPlan Evaluate()
    {
        // Every replica has accepted the predecessor, so no earlier proposal can be chosen any more.
        var hasNoOpenProposal = !state.MayHaveProposalInProgress || hasPredecessor;
        return ProposalPlan.Of(batch.Operations, new(batch.Record, host.Node.ClusterTime.Read(), batch.Attempt.Local!.Actor, batch.Receipts)
        {
            LastDotCounter = batch.Attempt.Local.LastDotCounter,
            MayFillDotCounterGaps = hasNoOpenProposal && batch.Operations.TrueForAll(static queued => queued.ProposedWrites.IsEmpty),
            LacksSpaceForReceipts = batch.Attempt.Local.LacksSpaceForReceipts,
            UnusedId = batch.Operations[0].Step is null ? 0 : host.Ids.Next(),
            PromiseDigest = batch.Attempt.PromiseDigest,
            HasKeptLock = batch.ReplacedIntentUnder is { } ballot && ballot == state.Leadership?.Ballot,
        });
    }

    /// <summary>Makes sure that a majority stores the latest record, so that no later read returns an older one.</summary>
    /// <returns>Null if it does.</returns>
    private NextAction? ReadOrWriteBack() => batch switch
    {
        { Attempt.Read: null } => new(BatchAction.Read),
        { IsRecordOnMajority: false } => new(BatchAction.WriteBack),
        _ => null,
    };

    private NextAction Reply(StepReply reply) => new(BatchAction.Reply, Reply: PlannedResult.OfStep(batch.Operations[0], reply));
}
