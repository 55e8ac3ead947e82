using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Paxos;

internal enum AttemptResult
{
    /// <summary>Every operation has a result, or only waits for a write quorum that is larger than a majority.</summary>
    Done,

    /// <summary>
    /// Another attempt is needed, which is not always a failure. Some operations may have a result, and a proposal may still be chosen.
    /// </summary>
    Retry,

    /// <summary>A transaction has locked the key; see <see cref="ProposerState.Held"/>.</summary>
    Blocked,
}

/// <summary>Repeats the attempts to execute a batch of a key's operations, until one succeeds or the batch's deadline has passed.</summary>
internal abstract class PaxosExecution(NodeContext node, PaxosSession session, Random random, List<QueuedOperation> batch)
{
    /// <summary>
    /// The number of attempts that may fail in the read or prepare phase (<see cref="PaxosSession.ReadOrPrepareFailures"/>) before the
    /// batch fails. Attempts that fail in the accept or commit phase, or lose to a competing proposer, do not count: only the batch's
    /// deadline limits them. The same number also limits all attempts of a batch that only recovers an in-progress proposal.
    /// </summary>
    private const int MaxFailedAttempts = 3;

    protected NodeContext Node => node;

    protected PaxosSession Session => session;

    protected ProposerState State => session.State;

    protected List<QueuedOperation> Batch => batch;

    /// <returns>True if a transaction has locked the key, so that the operations without a result must wait.</returns>
    internal async Task<bool> RunAsync()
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
            var result = await AttemptAsync();
            if (result != AttemptResult.Retry)
            {
                return result == AttemptResult.Blocked;
            }

            if (session.WithheldSizeBytes > 0)
            {
                // No operation has been proposed, or the attempt would have had no limit. They can therefore start over.
                batch.ForEach(queued => queued.Complete(OperationResult.NeedsMemory(session.WithheldSizeBytes, node.SelfId)));
                return false;
            }

            if (State.Leadership is null)
            {
                // Back off for a random time before running phase 1 again. Otherwise two proposers could preempt each other forever.
                await Task.Delay(ContentionBackoff.After(attempt, random), node.Time, CancellationToken.None);
            }
        }

        batch.ForEach(queued => queued.Fail(OperationStatus.QuorumNotReached, node.SelfId));
        return false;
    }

    protected abstract Task<AttemptResult> AttemptAsync();

    /// <summary>
    /// Rejects an operation whose <see cref="KeyOperation.NotAfterMs"/> has passed. Call it between obtaining the ballot and proposing. If
    /// this node pauses after the call, a later write needs a higher ballot, which makes the acceptors reject the proposal.
    /// </summary>
    protected void RejectIfLate(QueuedOperation queued)
    {
        if (LateWrites.RejectionOf(queued.Operation.Operation.NotAfterMs, node) is { } rejection)
        {
            queued.Reject(rejection);
        }
    }

    /// <summary>In arrival order, the clients nearest to this node would win every race for a contended key.</summary>
    private void Shuffle()
    {
        lock (random)
        {
            random.Shuffle(CollectionsMarshal.AsSpan(batch));
        }
    }

    private int ReadLimitBytesOf(QueuedOperation queued) => queued.IgnoresRecordSize || queued.WasProposed
        ? int.MaxValue
        : RecordMemory.LimitFor(queued.Operation.RecordSizeBytes, node.Options.Capacity);

    private ImmutableArray<ulong> CollectRequestIds() =>
        batch is [var only] ? only.ReceiptLookupIds : [.. batch.SelectMany(static queued => queued.ReceiptLookupIds).Distinct()];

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
}
