using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Transactions;
using static DaprDynamo.Core.Invariants.Invariant;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The preconditions of each action that a <see cref="KeyProposer"/> cannot take back. The <see cref="BatchPlanner"/> picks the
/// rounds that establish it.
/// </summary>
internal static class ProposalInvariants
{
    internal static void CheckBefore(NextAction next, ProposerState state, ProposalBatch batch)
    {
        switch (next.Action)
        {
            case BatchAction.Propose when next.Plan is { } plan:
                CheckProposal(plan, state, batch);
                break;
            case BatchAction.WriteDirectly:
                Require(batch.Attempt.HasReadFromMajority, "A direct write must build on the records of a majority.");
                Require(next.Plan is { Receipts.IsEmpty: true, Role: null }, "A direct write must change only the record.");
                break;
            case BatchAction.RespondFromRead or BatchAction.RespondAfterWriteQuorum:
                Require(batch.Attempt.HasReadFromMajority && batch.IsRecordOnMajority, "A majority must store what a read returns.");
                Require(batch.Step is ConfirmWrite || !state.MayHaveProposalInProgress, "A read must settle an unfinished proposal.");
                break;
            case BatchAction.AbortHeld:
                Require(state.Held?.Role is Intent, "A chosen decision must never be aborted.");
                break;
        }
    }

    private static void CheckProposal(ProposalPlan plan, ProposerState state, ProposalBatch batch)
    {
        var hasReadMajority = batch.Attempt.HasReadFromMajority;
        var hasCondition = batch.Operations.Exists(static queued => queued.HasCondition);
        Require(state.Held is null, "A proposal must not replace one that locks the key.");
        Require(plan.NewRecord.Context.Descends(batch.Record.Context), "A proposal must build on every write that its proposer has seen.");
        Require(!hasCondition || hasReadMajority || batch.Attempt.IsBasisConfirmed, "A condition must be checked against a majority.");
        Require(!plan.DependsOnExpiry || hasReadMajority, "An expiry must be checked against a majority.");
        Require(plan.Receipts.IsEmpty || batch.HasLookedUpReceipts, "An idempotent request must be looked up before it is executed.");
        Require(plan.Role is null || batch.IsRecordOnMajority, "A majority must store a key's record before a transaction locks it.");
        Require(
            plan.Role is not Decision decision || state.Attempts?.StateOf(decision.AttemptId) == AttemptState.Running,
            "A decision must belong to a running attempt.");
    }
}
