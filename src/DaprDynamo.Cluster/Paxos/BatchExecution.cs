using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Takes one batch of a key's operations through the steps that <see cref="Proposer"/> lists, and retries until its deadline. The batch is
/// planned again after each step that may have learned a newer record, or the stored outcome (receipt) of one of its writes. No write is
/// applied twice across attempts: an attempt first checks whether an earlier one was chosen after all
/// (<see cref="QueuedOperation.ProposedWrites"/>).
/// </summary>
internal sealed class BatchExecution(
    NodeContext node, PaxosPhases phases, ActorEpochAllocator counters, PaxosSession session, BatchResponder responder, Random random,
    List<QueuedOperation> batch)
{
    /// <summary>
    /// The number of attempts that may fail in the read or prepare phase (<see cref="PaxosSession.ReadOrPrepareFailures"/>) before the
    /// batch fails. Attempts that fail in the accept or commit phase, or lose to a competing proposer, do not count: only the batch's
    /// deadline limits them. The same number also limits all attempts of a batch that only recovers an in-progress proposal.
    /// </summary>
    private const int MaxFailedAttempts = 3;

    private const double AttemptsUntilMaxBackoff = 10;
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(50);

    private ProposerState State => session.State;

    internal async Task RunAsync()
    {
        State.GiveUpBallotIfRingChanged(session.View.RingEpoch);
        if (batch.Exists(static queued => queued.IsProposalRecovery))
        {
            State.OnProposalInProgress();
        }

        Shuffle();
        for (var attempt = 1; session.ReadOrPrepareFailures < MaxFailedAttempts
            && session.View.IsReplica(node.SelfId, session.Key); attempt++)
        {
            batch.RemoveAll(static queued => queued.IsCompleted);
            var deadline = new Deadline(batch.Count == 0 ? 0 : batch.Max(static queued => queued.Operation.Deadline.Timestamp));

            // Limit the attempts of a batch that only recovers an in-progress proposal, because no client waits for it. ProposalRecovery
            // retries later, when the obstacle (such as a corrupt record on a replica) may be gone.
            var isStuckRecovery = attempt > MaxFailedAttempts && batch.TrueForAll(static queued => queued.IsProposalRecovery);
            if (deadline.HasPassed(node.Time) || isStuckRecovery)
            {
                break;
            }

            var isBatched = batch.TrueForAll(static queued => queued.Operation.Bundler is not null);
            await session.BeginAttemptAsync(CollectRequestIds(), batch.Max(ReadLimitBytesOf), deadline, RecordingTraces(), isBatched);
            var isDone = await AttemptAsync();
            if (isDone)
            {
                return;
            }

            if (session.WithheldSizeBytes > 0)
            {
                // No operation has been proposed, or the attempt would have had no limit. They can therefore start over.
                batch.ForEach(queued => queued.Complete(OperationResult.NeedsMemory(session.WithheldSizeBytes, node.SelfId)));
                return;
            }

            if (State.Leadership is null)
            {
                // Back off for a random time before running phase 1 again. Otherwise two proposers could preempt each other forever.
                await Task.Delay(BackoffAfter(attempt), node.Time, CancellationToken.None);
            }
        }

        batch.ForEach(queued => queued.Fail(OperationStatus.QuorumNotReached, node.SelfId));
    }

    private static ImmutableArray<ulong> RequestIdsOf(QueuedOperation queued) => queued.Write?.IdempotencyIdentity.ReceiptLookupIds ?? [];

    /// <summary>In arrival order, the clients nearest to this node would win every race for a contended key.</summary>
    private void Shuffle()
    {
        lock (random)
        {
            random.Shuffle(CollectionsMarshal.AsSpan(batch));
        }
    }

    private TimeSpan BackoffAfter(int attempt)
    {
        lock (random)
        {
            return MaxBackoff * Math.Min(1, attempt / AttemptsUntilMaxBackoff) * random.NextDouble();
        }
    }

    private int ReadLimitBytesOf(QueuedOperation queued) => queued.IsProposalRecovery || queued.WasProposed
        ? int.MaxValue
        : RecordMemory.LimitFor(queued.Operation.RecordSizeBytes, node.Options.Capacity);

    private ImmutableArray<ulong> CollectRequestIds() =>
        batch is [var only] ? RequestIdsOf(only) : [.. batch.SelectMany(static queued => RequestIdsOf(queued)).Distinct()];

    private ImmutableArray<TracedCalls> RecordingTraces()
    {
        ImmutableArray<TracedCalls> traces = [];
        foreach (var queued in batch)
        {
            if (queued.Operation.Trace?.Calls is { IsRecording: true } calls)
            {
                traces = traces.Add(calls);
            }
        }

        return traces;
    }

    /// <summary>Makes one attempt to answer the batch, from a majority read or through a Paxos proposal.</summary>
    /// <returns>
    /// True if every operation has been answered, or only waits for a write quorum larger than a majority. False if the caller must make
    /// another attempt. That need not be a failure: the attempt may have found that it must start over with a read, with phase 1 or with a
    /// new plan. After false, some operations may already be answered, and a proposal that was sent may still be chosen.
    /// </returns>
    private async Task<bool> AttemptAsync()
    {
        // Step 1: evaluate the batch. If it needs no Paxos proposal, try to answer it from a majority read.
        var plan = CreateProposalPlan();
        if (!State.MayHaveProposalInProgress && (!plan.HasWrites || plan.DependsOnExpiry))
        {
            var read = await phases.Read.ReadAndWriteBackAsync(session);
            if (read is null)
            {
                return false;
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
                    finalRound = phases.Read.WriteBack(session, read);
                }

                responder.Respond(plan.Results, finalRound);
                return true;
            }
        }

        // Step 2: run Paxos phase 1 to obtain a ballot. If this node still holds the ballot of an earlier batch, skip phase 1, and only
        // fetch the key's latest state that phase 1 would have returned.
        var isReady = await PrepareOrCatchUpAsync();
        if (!isReady)
        {
            return false;
        }

        var dotCount = batch.Sum(static queued => queued.Write is { } write ? 1 + write.FurtherSiblings.Length : 0);
        plan = CreateProposalPlan(lastDotCounter: dotCount == 0 ? 0 : await counters.AllocateCountersAsync((ulong)dotCount));
        if (plan.DependsOnExpiry && !session.HasReadFromMajority)
        {
            // Give up the ballot, so that the next attempt reads from a majority. The batch's result now depends on a value's expiry (for
            // example, because the value has just expired), and another replica may hold an extended TTL that this attempt has not read.
            State.GiveUpBallot();
            return false;
        }

        if (!plan.NeedsProposal && !State.MayHaveProposalInProgress)
        {
            // End this attempt, because nothing is left to propose, for example because all writes turned out to be retries. The next
            // attempt answers the batch from a majority read.
            return false;
        }

        // Steps 3 and 4: get the proposal accepted by a majority (Paxos phase 2), then commit it.
        return await AcceptAndCommitAsync(plan);
    }

    /// <summary>Runs Paxos phase 1 or, if this node already holds a prepared ballot, checks that it knows the key's latest state.</summary>
    /// <returns>Whether this node may now propose.</returns>
    private Task<bool> PrepareOrCatchUpAsync()
    {
        if (State.Leadership is null)
        {
            return phases.Prepare.RunAsync(session);
        }

        return phases.Read.ReadInPlaceOfPrepareAsync(session, hasConditions: batch.Exists(static queued => queued.HasCondition));
    }

    /// <summary>Proposes the batch's new record (Paxos phase 2), commits it, and answers the batch's operations.</summary>
    /// <returns>Whether the plan is committed; false if the batch must be retried.</returns>
    private async Task<bool> AcceptAndCommitAsync(ProposalPlan plan)
    {
        await phases.Accept.EnsureSpaceAsync(session, plan);
        foreach (var (queued, write) in plan.RecordChangingOperations)
        {
            var isStillPending = queued.TryMarkProposed(write);
            if (!isStillPending)
            {
                // The operation has timed out, and its client was told that it had no effect. Start over, so that the batch is planned
                // without it.
                return false;
            }
        }

        var rejections = plan.Results.Where(static result => result.Status == OperationStatus.ConditionFailed);
        foreach (var rejection in rejections.Where(static result => result.Retry == RetryKind.FirstAttempt))
        {
            // The receipt may also come from another proposer, so only a record that does not depend on this proposal may be shown.
            rejection.Queued.RejectedAgainst = plan.NewRecord.Equals(plan.BaseRecord) ? plan.BaseRecord : null;
        }

        var chosen = await phases.Accept.ProposeAsync(session, plan);
        if (chosen is null)
        {
            return false;
        }

        // Respond now, without waiting for the commit, to the writes whose condition failed. Their clients get the new ETag early, and can
        // compete for the next write.
        responder.Respond(rejections, chosen.Acceptors);
        var mayRespondEarly = plan.HasSuccessfulWriteResult && BatchResponder.MayRespondBeforeCommit(session.View, chosen.Acceptors);
        var committing = phases.Commit.RunAsync(session, chosen.Proposal, isAwaited: !mayRespondEarly);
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
        batch,
        new PlanContext(session.MergedRecord, node.ClusterTime.Read(), session.Actor, session.Receipts.Find)
        {
            LastDotCounter = lastDotCounter,
            MayFillDotCounterGaps = !State.MayHaveProposalInProgress && batch.TrueForAll(static queued => queued.ProposedWrites.Count == 0),
            CommonFeature = session.View.NewestCommonFeature,
        });
}
