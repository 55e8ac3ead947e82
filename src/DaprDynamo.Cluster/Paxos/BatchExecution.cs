using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Takes one batch of a key's reads and writes through the steps that <see cref="Proposer"/> lists. The batch is planned again after each
/// step that may have learned a newer record, or the receipt of one of its writes. No write is applied twice across attempts: an attempt
/// first checks whether an earlier one was chosen after all (<see cref="QueuedOperation.ProposedWrites"/>).
/// </summary>
internal sealed class BatchExecution(
    NodeContext node, PaxosPhases phases, ActorEpochAllocator counters, PaxosSession session, BatchResponder responder, Random random,
    List<QueuedOperation> batch) : PaxosExecution(node, session, random, batch)
{
    protected override async Task<AttemptResult> AttemptAsync()
    {
        if (State.Held is not null)
        {
            return AttemptResult.Blocked;
        }

        // Step 1: evaluate the batch. If it needs no Paxos proposal, try to answer it from a majority read.
        var plan = CreateProposalPlan();
        if (!State.MayHaveProposalInProgress && (!plan.HasWrites || plan.DependsOnExpiry))
        {
            var read = await phases.Read.ReadAndWriteBackAsync(Session);
            if (read is null)
            {
                return AttemptResult.Retry;
            }

            plan = CreateProposalPlan();
            if (!plan.NeedsProposal)
            {
                // The batch may report success for a write that an earlier attempt or request has already applied. Such a write, like a new
                // one, is acknowledged only once a write quorum stores it, so in that case first write the record back to the replicas that
                // lack it.
                var finalRound = read;
                if (plan.HasSuccessfulWriteResult)
                {
                    finalRound = phases.Read.WriteBack(Session, read);
                }

                responder.Respond(plan.Results, finalRound);
                return AttemptResult.Done;
            }
        }

        // Step 2: run Paxos phase 1 to obtain a ballot. If this node still holds the ballot of an earlier batch, skip phase 1, and only
        // fetch the key's latest state that phase 1 would have returned.
        var isReady = await PrepareOrCatchUpAsync();
        if (!isReady || State.Held is not null)
        {
            return AttemptResult.Retry;
        }

        var dotCount = Batch.Sum(static queued => queued.Write is { } write ? 1 + write.FurtherSiblings.Length : 0);
        plan = CreateProposalPlan(lastDotCounter: dotCount == 0 ? 0 : await counters.AllocateCountersAsync((ulong)dotCount));
        if (plan.DependsOnExpiry && !Session.HasReadFromMajority)
        {
            // Give up the ballot, so that the next attempt reads from a majority. The batch's result now depends on a value's expiry (for
            // example, because the value has just expired), and another replica may hold an extended TTL that this attempt has not read.
            State.GiveUpBallot();
            return AttemptResult.Retry;
        }

        if (!plan.NeedsProposal && !State.MayHaveProposalInProgress)
        {
            // End this attempt, because nothing is left to propose, for example because all writes turned out to be retries. The next
            // attempt answers the batch from a majority read.
            return AttemptResult.Retry;
        }

        // Steps 3 and 4: get the proposal accepted by a majority (Paxos phase 2), then commit it.
        var isCommitted = await AcceptAndCommitAsync(plan);
        return isCommitted ? AttemptResult.Done : AttemptResult.Retry;
    }

    /// <summary>Runs Paxos phase 1 or, if this node already holds a prepared ballot, checks that it knows the key's latest state.</summary>
    /// <returns>Whether this node may now propose.</returns>
    private Task<bool> PrepareOrCatchUpAsync()
    {
        if (State.Leadership is null)
        {
            return phases.Prepare.RunAsync(Session);
        }

        return phases.Read.ReadInPlaceOfPrepareAsync(Session, hasConditions: Batch.Exists(static queued => queued.HasCondition));
    }

    /// <summary>Proposes the batch's new record (Paxos phase 2), commits it, and answers the batch's operations.</summary>
    /// <returns>Whether the plan is committed; false if the batch must be retried.</returns>
    private async Task<bool> AcceptAndCommitAsync(ProposalPlan plan)
    {
        // Recording a failed condition must not rewrite the value.
        var isUnchanged = !plan.HasSuccessfulWriteResult && plan.NewRecord.Equals(Session.RecordStoredOnMajority);
        var change = isUnchanged ? DottedVersionVectorSet.Empty : plan.NewRecord;
        await phases.Accept.EnsureSpaceAsync(change);
        foreach (var (queued, write) in plan.RecordChangingOperations)
        {
            RejectIfLate(queued);
            var isStillPending = queued.TryMarkProposed(write);
            if (!isStillPending)
            {
                // The operation's client was told that it had no effect. Start over, so that the batch is planned without it.
                return false;
            }
        }

        var rejections = plan.Results.Where(static result => result.Status == OperationStatus.ConditionFailed);
        foreach (var rejection in rejections.Where(static result => result.Retry == RetryKind.FirstAttempt))
        {
            // The receipt may also come from another proposer, so only a record that does not depend on this proposal may be shown.
            rejection.Queued.RejectedAgainst = plan.NewRecord.Equals(plan.BaseRecord) ? plan.BaseRecord : null;
        }

        var chosen = await phases.Accept.ProposeAsync(Session, change, plan.Receipts);
        if (chosen is null)
        {
            return false;
        }

        // Respond now, without waiting for the commit, to the writes whose condition failed. Their clients get the new ETag early, and can
        // compete for the next write.
        responder.Respond(rejections, chosen.Acceptors);
        var mayRespondEarly = plan.HasSuccessfulWriteResult && BatchResponder.MayRespondBeforeCommit(Session.View, chosen.Acceptors);
        var committing = phases.Commit.RunAsync(Session, chosen.Proposal, isAwaited: !mayRespondEarly);
        if (mayRespondEarly)
        {
            await responder.RespondIfAllAcceptAsync(plan.Results, chosen.Acceptors, committing);
        }

        var committed = await committing;
        if (committed is null)
        {
            return false;
        }

        responder.Respond(plan.Results, committed);
        return true;
    }

    /// <param name="lastDotCounter">The number before the allocated dot counters; 0 for a plan that will not be proposed.</param>
    private ProposalPlan CreateProposalPlan(ulong lastDotCounter = 0) => ProposalPlan.Of(
        Batch,
        new PlanContext(Session.MergedRecord, Node.ClusterTime.Read(), Session.Actor, Session.Receipts.Find)
        {
            LastDotCounter = lastDotCounter,
            MayFillDotCounterGaps = !State.MayHaveProposalInProgress && Batch.TrueForAll(static queued => queued.ProposedWrites.Count == 0),
        });
}
