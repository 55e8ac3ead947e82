using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>Sends the steps of transactions to their keys' proposers, which may include this node.</summary>
internal sealed class StepClient(NodeContext node, OperationRouter router, BatchExecutor batches, TracedCalls? trace = null)
{
    private const int MaxStalledRounds = 3;
    private static readonly TimeSpan BusyRetryDelay = TimeSpan.FromMilliseconds(10);

    /// <summary>The number of keys that a coordinator handles between two renewals of its attempt.</summary>
    internal int KeysPerRenewal => node.Options.Capacity.ConcurrentBatchOperations;

    /// <summary>Returns a client that records its steps in a transaction's trace.</summary>
    internal StepClient TracedIn(TracedCalls calls) => new(node, router, batches, calls);

    internal async Task<OperationResult> SendAsync(TransactionStep step, Deadline deadline, MemoryLease? response = null)
    {
        var startedAt = node.Time.GetTimestamp();
        var result = await router.ExecuteAsync(step, response, deadline, CancellationToken.None);
        trace?.AddStep(result.Coordinator, PhaseOf(step), startedAt, node.Time.GetTimestamp(), FailureOf(result));
        return result;
    }

    /// <summary>
    /// Sends steps on different keys concurrently; see <see cref="BatchExecutor"/>. It repeats those that a busy node rejects, because a
    /// transaction that exceeds a node's limits by itself would otherwise never succeed.
    /// </summary>
    internal async Task<IReadOnlyList<OperationResult>> SendAllAsync(
        IEnumerable<TransactionStep> steps, Deadline deadline, long maxSizeBytes = long.MaxValue, MemoryLease? response = null)
    {
        List<TransactionStep> all = [.. steps];
        var results = new OperationResult[all.Count];
        var unsent = Enumerable.Range(0, all.Count).ToList();
        for (var stalledRounds = 0; ;)
        {
            var timer = trace is null ? null : new RoundTimer(node.Time, unsent.Count);
            var round = await batches.ExecuteAsync(
                unsent.ConvertAll(index => all[index]), maxSizeBytes, response, deadline, CancellationToken.None, timer?.OnEnded);
            foreach (var (index, result) in unsent.Zip(round))
            {
                results[index] = result;
            }

            TraceRound(all, round, timer);
            var endedCount = unsent.RemoveAll(index => results[index].Status != OperationStatus.Overloaded);
            stalledRounds = endedCount == 0 ? stalledRounds + 1 : 0;
            if (unsent.Count == 0 || stalledRounds == MaxStalledRounds || deadline.Remaining(node.Time) <= BusyRetryDelay)
            {
                return results;
            }

            await Task.Delay(BusyRetryDelay, node.Time, CancellationToken.None);
        }
    }

    /// <summary>Commits the intents of a chosen decision, and then the decision itself. Any number of nodes may do so at once.</summary>
    /// <returns>Whether a majority of each key's replicas stores its write.</returns>
    internal async Task<bool> FinishAsync(Key anchor, Decision decision, Deadline deadline)
    {
        var uncommitted = await CommitIntentsAsync(anchor, decision.AttemptId, decision.Intents, deadline);
        if (!uncommitted.IsEmpty)
        {
            return false;
        }

        var result = await SendAsync(new Resolve(anchor, decision.AttemptId, IntentId: 0, IsCommitted: true), deadline);
        return result.Step is not null;
    }

    /// <returns>The intents that may still be uncommitted. The decision is needed until there are none.</returns>
    internal async Task<ImmutableArray<IntentReference>> CommitIntentsAsync(
        Key anchor, ulong attemptId, ImmutableArray<IntentReference> intents, Deadline deadline)
    {
        List<IntentReference> uncommitted = [];
        foreach (var chunk in intents.Chunk(KeysPerRenewal))
        {
            if (intents.Length > KeysPerRenewal)
            {
                // A failed renewal only makes the anchor repeat this work.
                await SendAsync(new RenewAttempt(anchor, attemptId), deadline);
            }

            var commits = chunk.Select(intent => new Resolve(intent.Key, attemptId, intent.Id, IsCommitted: true));
            var results = await SendAllAsync(commits, deadline);
            uncommitted.AddRange(chunk.Where((_, index) => results[index].Step is null));
        }

        return [.. uncommitted];
    }

    /// <summary>Asks the anchor whether an intent is left over, because its attempt is aborted or finished.</summary>
    /// <returns>Also false if the anchor does not respond.</returns>
    internal async Task<bool> HasEndedAsync(Intent intent, Deadline deadline)
    {
        var inquiry = new AskOutcome(intent.Anchor, intent.AttemptId, intent.Id, Challenger.Recovery) { IsForRecovery = true };
        var result = await SendAsync(inquiry, deadline);
        return (result.Step as AttemptReport)?.Outcome switch
        {
            AttemptOutcome.Aborted or AttemptOutcome.Ended => true,

            // The anchor's proposer may hold a decision that another one has committed, and learns that only when an operation waits.
            AttemptOutcome.Committed => await UnlockAsync(intent.Anchor, deadline),
            _ => false,
        };
    }

    /// <summary>Waits at the key's current proposer until the key is unlocked, which resolves an abandoned transaction.</summary>
    internal async Task<bool> UnlockAsync(Key key, Deadline deadline)
    {
        var result = await SendAsync(new ConfirmWrite(key) { IsForRecovery = true }, deadline);
        return result.Step is not null;
    }

    private static TransactionPhase PhaseOf(TransactionStep step) => step switch
    {
        BeginAttempt or RenewAttempt => TransactionPhase.Begin,
        Observe => TransactionPhase.Observe,
        WriteIntent => TransactionPhase.Intent,
        Decide => TransactionPhase.Decide,
        Resolve { IsCommitted: false } => TransactionPhase.Abort,
        Resolve or AskOutcome or ConfirmWrite => TransactionPhase.Apply,
    };

    private static PeerFailureKind? FailureOf(OperationResult result) => result switch
    {
        { Step: TransactionRejected } => PeerFailureKind.Refused,
        { Step: not null } or { Status: OperationStatus.StillQueued } => null,
        { Status: OperationStatus.Overloaded } => PeerFailureKind.Overloaded,
        { Status: OperationStatus.StoreFull } => PeerFailureKind.StoreFull,
        _ => PeerFailureKind.Failed,
    };

    /// <summary>Records one call for each proposer, which lasts until the last of its keys has a result.</summary>
    private void TraceRound(List<TransactionStep> steps, IReadOnlyList<OperationResult> results, RoundTimer? timer)
    {
        if (trace is null || timer is null)
        {
            return;
        }

        foreach (var ofProposer in results.Index().GroupBy(static each => each.Item.Coordinator, StringComparer.Ordinal))
        {
            var endedAt = ofProposer.Max(each => timer.EndedAt[each.Index]);
            trace.AddStep(ofProposer.Key, PhaseOf(steps[0]), timer.StartedAt, endedAt, ofProposer.Max(static each => FailureOf(each.Item)));
        }
    }

    /// <summary>Holds the timestamps of a traced round's start, and of each step's result.</summary>
    private sealed class RoundTimer
    {
        internal RoundTimer(TimeProvider time, int stepCount)
        {
            StartedAt = time.GetTimestamp();
            EndedAt = new long[stepCount];
            OnEnded = index => EndedAt[index] = time.GetTimestamp();
        }

        internal long StartedAt { get; }

        internal long[] EndedAt { get; }

        internal Action<int> OnEnded { get; }
    }
}
