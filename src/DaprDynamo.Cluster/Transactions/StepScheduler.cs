using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Orders a key's operations around the transactions that lock it. While the key is locked, the steps that end a transaction run, and the
/// other operations are parked. Once it is free, those that lock nothing go first, and then the oldest transaction. A parked operation
/// therefore waits for one transaction at most, and the key's worker never waits for another key. Operations on large records are not
/// parked, but start again, so that they release their memory.
/// </summary>
internal sealed class StepScheduler(NodeContext node, Proposer proposer, BlockerResolver resolver, StepServices services)
{
    /// <inheritdoc cref="TransactionBatchHandler"/>
    internal async Task RunAsync(ProposalQueue queue, List<QueuedOperation> batch)
    {
        var waiting = new List<QueuedOperation>(batch);
        RemoveEnded(waiting);
        for (var next = SelectNext(waiting, queue.State); next.Count > 0; next = SelectNext(waiting, queue.State))
        {
            var selected = next.ToHashSet();
            var isBlocked = await RunGroupAsync(queue, next);
            waiting.RemoveAll(queued => selected.Contains(queued) && !isBlocked);
            RemoveEnded(waiting);
        }

        if (waiting.Count > 0)
        {
            Park(queue, waiting);
        }
    }

    /// <summary>Returns whether a step makes progress while a transaction locks its key.</summary>
    internal static bool MayRunWhileLocked(TransactionStep? step, ProposerState state) => step switch
    {
        BeginAttempt or RenewAttempt or AskOutcome or Resolve => true,
        Decide { AttemptId: not 0 } decide => state.Attempts?.StateOf(decide.AttemptId) != AttemptState.Running,

        // A hedge finds the intent of the first request. If it waited for that intent, it would abort its own attempt.
        WriteIntent write => state.Held?.Role.AttemptId == write.AttemptId,
        _ => false,
    };

    /// <returns>One step, or reads and writes that share a proposal; empty if all operations must wait.</returns>
    private List<QueuedOperation> SelectNext(List<QueuedOperation> waiting, ProposerState state)
    {
        if (waiting.Find(queued => MayRunWhileLocked(queued.Step, state)) is { } unblocking)
        {
            return [unblocking];
        }

        if (state.Held is not null)
        {
            return [];
        }

        var plain = waiting.Where(static queued => queued.Step is null).Take(node.Options.Paxos.MaxOperationsPerProposal).ToList();
        var step = waiting.MinBy(static queued => queued.Step is EvaluatingStep { AttemptId: not 0 } locking ? locking.StartOrder : 0);
        return plain.Count > 0 || step is null ? plain : [step];
    }

    private Task<bool> RunGroupAsync(ProposalQueue queue, List<QueuedOperation> group)
    {
        if (group is not [{ Step: not null } step])
        {
            return proposer.RunBatchAsync(queue, group);
        }

        queue.State.LastStepAt = node.Time.GetTimestamp();
        return proposer.RunAsync(queue, group, session => new StepExecution(node, services, session, step));
    }

    private void RemoveEnded(List<QueuedOperation> waiting)
    {
        // A write that was proposed cannot wait. Another batch could fill the gap of its dot, and make it look chosen.
        foreach (var queued in waiting.Where(queued => queued.WasProposed || queued.Operation.Deadline.HasPassed(node.Time)))
        {
            queued.Fail(OperationStatus.QuorumNotReached, node.SelfId);
        }

        waiting.RemoveAll(static queued => queued.IsCompleted);
    }

    private void Park(ProposalQueue queue, List<QueuedOperation> blocked)
    {
        var isWatched = resolver.TryWatch(queue, blocked);
        var capacity = isWatched ? node.Options.Paxos.MaxQueuedOperationsPerKey : 0;
        var parked = new List<QueuedOperation>();
        foreach (var queued in blocked)
        {
            if (parked.Count == capacity)
            {
                queued.Fail(OperationStatus.Overloaded, node.SelfId);
            }
            else if (queued.Operation.Memory is null)
            {
                queued.InquiryDueAt ??= Deadline.After(BlockerResolver.InquiryDelay, node.Time);
                parked.Add(queued);
            }
            else
            {
                var failure = queued.CreateResult(OperationStatus.QuorumNotReached, node.SelfId);
                queued.Complete(failure with { HadNoEffect = true, BlockedUntil = queue.State.Held!.Inquiry });
            }
        }

        if (parked.Count > 0)
        {
            queue.Park(parked);
        }
    }
}
