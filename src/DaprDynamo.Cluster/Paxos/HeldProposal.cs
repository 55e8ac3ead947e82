using System.Collections.Immutable;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// A transaction's proposal that is chosen under this proposer's ballot, and locks the key until it is committed or aborted.
/// </summary>
/// <param name="readAt">A timestamp from before its content was read. Replicas reject its commit once that is too long ago.</param>
internal sealed class HeldProposal(Proposal proposal, long readAt)
{
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal Proposal Proposal => proposal;

    internal TransactionRole Role => proposal.Role!;

    internal long ReadAt => readAt;

    /// <summary>Completes when the proposal is resolved, or the ballot is lost.</summary>
    internal Task Released => _released.Task;

    /// <summary>Until when blocked operations leave the proposal to its coordinator. After a takeover, that time has passed.</summary>
    internal Deadline InquiryDueAt { get; set; }

    /// <summary>The latest inquiry about the transaction's outcome. Only the key's worker uses it.</summary>
    internal Task Inquiry { get; set; } = Task.CompletedTask;

    /// <summary>Whether an older transaction has asked for the abort. Only the key's worker uses it.</summary>
    internal bool WasChallenged { get; set; }

    /// <summary>The intents of a decision that no inquiry has committed yet. Only the running inquiry uses it.</summary>
    internal ImmutableArray<IntentReference> UncommittedIntents { get; set; } = (proposal.Role as Decision)?.Intents ?? [];

    internal void Release() => _released.TrySetResult();
}
