using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Ends the transaction that blocks a key's operations, if its coordinator does not. For an intent, it asks the anchor. For a decision, it
/// commits the intents. The key's proposer decides when to inquire.
/// </summary>
internal sealed class BlockerResolver(NodeContext node, Proposer proposer, StepClient steps, BackgroundWork background)
{
    private static readonly TimeSpan InquiryTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Gives an inquiry the time to commit all intents, even on a busy cluster.</summary>
    private static readonly TimeSpan TimeoutPerIntent = TimeSpan.FromMilliseconds(10);

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            var inquiry = await loop.IdleAsync(proposer.Inquiries.ReadAsync(stopping));
            var isStarted = background.TryStart(() => InquireAsync(inquiry));
            if (!isStarted)
            {
                // The proposer asks again after a pause.
                proposer.EndInquiry(inquiry);
            }

            loop.CompletePass();
        }
    }

    private async Task InquireAsync(Inquiry inquiry)
    {
        try
        {
            var role = inquiry.Held.Role;
            if (role is Intent intent)
            {
                var question = new AskOutcome(intent.Anchor, intent.AttemptId, intent.Id, inquiry.Challenger);
                var result = await steps.SendAsync(question, Deadline.After(InquiryTimeout, node.Time));
                if (result.Step is AttemptReport { Outcome: not AttemptOutcome.Running and var outcome })
                {
                    await ResolveAsync(new(inquiry.Key, role.AttemptId, intent.Id, IsCommitted: outcome == AttemptOutcome.Committed));
                }

                return;
            }

            var deadline = Deadline.After(InquiryTimeout + (TimeoutPerIntent * inquiry.UncommittedIntents.Length), node.Time);
            var uncommitted = await steps.CommitIntentsAsync(inquiry.Key, role.AttemptId, inquiry.UncommittedIntents, deadline);
            inquiry = inquiry with { UncommittedIntents = uncommitted };
            if (uncommitted.IsEmpty)
            {
                await ResolveAsync(new(inquiry.Key, role.AttemptId, IntentId: 0, IsCommitted: true));
            }
        }
        finally
        {
            proposer.EndInquiry(inquiry);
        }
    }

    /// <summary>Bypasses the router, which may prefer another proposer than the one that holds the proposal.</summary>
    private Task<AttemptResult> ResolveAsync(Resolve resolve) => proposer.ExecuteAsync(new RunningOperation(
        node.Members.Current, resolve with { IsForBlockedOperation = true }, Deadline.After(InquiryTimeout, node.Time), Calls: null));
}
