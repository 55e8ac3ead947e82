using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Ends the transaction that blocks a key's operations, if its coordinator does not. For an intent, it asks the anchor. For a decision, it
/// commits the intents. Each inquiry runs outside the key's queue, and then wakes the queue, which starts the next one if necessary.
/// </summary>
internal sealed class BlockerResolver(NodeContext node, Proposer proposer, StepClient steps, BackgroundWork background)
{
    /// <summary>How long a coordinator has to release a key by itself, and the pause between inquiries.</summary>
    internal static readonly TimeSpan InquiryDelay = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan InquiryTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Gives an inquiry the time to commit all intents, even on a busy cluster.</summary>
    private static readonly TimeSpan TimeoutPerIntent = TimeSpan.FromMilliseconds(10);

    /// <summary>Makes sure that an inquiry is under way. Only the key's worker may call it, before it parks the operations.</summary>
    /// <returns>False if the node is too busy for that.</returns>
    internal bool TryWatch(ProposalQueue queue, List<QueuedOperation> blocked)
    {
        var held = queue.State.Held!;
        var challenger = ChallengerAmong(blocked, held.Role);
        var isUrgent = challenger == Challenger.OlderTransaction && !held.WasChallenged;
        if (!isUrgent && !held.Inquiry.IsCompleted)
        {
            return true;
        }

        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isStarted = background.TryStart(() => InquireAsync(queue, held, challenger, isUrgent, ended));
        if (isStarted)
        {
            held.Inquiry = ended.Task;
            held.WasChallenged |= isUrgent;
        }

        return isStarted;
    }

    /// <summary>An equal start order means an earlier attempt of the same transaction, which must yield too.</summary>
    private static Challenger ChallengerAmong(List<QueuedOperation> blocked, TransactionRole blocker) => blocker is Intent intent
        && blocked.Exists(queued => queued.Step is EvaluatingStep { AttemptId: not 0 } step && step.StartOrder <= intent.StartOrder)
        ? Challenger.OlderTransaction
        : Challenger.BlockedOperation;

    private async Task InquireAsync(
        ProposalQueue queue, HeldProposal held, Challenger challenger, bool isUrgent, TaskCompletionSource ended)
    {
        try
        {
            if (!isUrgent && !held.InquiryDueAt.HasPassed(node.Time))
            {
                await ResponseSignal.WaitForAsync(held.Released, held.InquiryDueAt, node.TimeoutTimer);
            }

            // The coordinator may have renewed its attempt during the wait.
            if (!held.Released.IsCompleted && (isUrgent || held.InquiryDueAt.HasPassed(node.Time)))
            {
                await ResolveAsync(queue.Key, held, challenger);
                held.InquiryDueAt = Deadline.After(InquiryDelay, node.Time);
            }
        }
        finally
        {
            ended.SetResult();
            proposer.Wake(queue);
        }
    }

    private async Task ResolveAsync(Key key, HeldProposal held, Challenger challenger)
    {
        var resolve = held.Role is Intent intent ? await AskAnchorAsync(key, intent, challenger) : await CommitIntentsAsync(key, held);
        if (resolve is not null)
        {
            // Bypass the router, which may prefer another proposer than the one that holds the proposal.
            var deadline = Deadline.After(InquiryTimeout, node.Time);
            await proposer.ExecuteAsync(
                new RunningOperation(node.Members.Current, resolve with { IsForBlockedOperation = true }, deadline, Trace: null));
        }
    }

    private async Task<Resolve?> AskAnchorAsync(Key key, Intent intent, Challenger challenger)
    {
        var question = new AskOutcome(intent.Anchor, intent.AttemptId, intent.Id, challenger);
        var result = await steps.SendAsync(question, Deadline.After(InquiryTimeout, node.Time));
        return result.Step is { Outcome: not StepOutcome.Running and var outcome }
            ? new(key, intent.AttemptId, intent.Id, IsCommitted: outcome == StepOutcome.Committed)
            : null;
    }

    private async Task<Resolve?> CommitIntentsAsync(Key anchor, HeldProposal decision)
    {
        var attemptId = decision.Role.AttemptId;
        var deadline = Deadline.After(InquiryTimeout + (TimeoutPerIntent * decision.UncommittedIntents.Length), node.Time);
        decision.UncommittedIntents = await steps.CommitIntentsAsync(anchor, attemptId, decision.UncommittedIntents, deadline);
        return decision.UncommittedIntents.IsEmpty ? new(anchor, attemptId, IntentId: 0, IsCommitted: true) : null;
    }
}
