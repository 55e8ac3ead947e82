using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Messages;

/// <summary>The result of an executed <see cref="TransactionStep"/>. <see cref="EncodedReply"/> carries it between nodes.</summary>
internal closed record StepReply;

/// <summary>The reply to <see cref="BeginAttempt"/>.</summary>
internal sealed record AttemptBegun(ulong AttemptId) : StepReply;

/// <summary>The reply to an <see cref="Observe"/> step whose conditions hold.</summary>
/// <param name="StateId">Two observations have the same ID only if no linearizable write took effect between them.</param>
/// <param name="ProposerTimeMs">For a step without operations, the proposer's cluster time; 0 if it is unknown.</param>
/// <param name="SizeBytes">For a step without operations, the size of the key's values.</param>
internal sealed record Observed(ulong StateId, long ProposerTimeMs = 0, long SizeBytes = 0) : StepReply;

/// <summary>The reply to a <see cref="WriteIntent"/> step that has locked its key.</summary>
/// <param name="Window">When the evaluation of the key's operations holds.</param>
/// <param name="NeedsNoCommit">
/// Whether the transaction may be acknowledged before this key's commit: the proposal writes nothing, or all replicas have accepted it and
/// show that to readers (<see cref="Core.Quorum.PendingWrite"/>).
/// </param>
internal sealed record IntentWritten(ulong IntentId, EvaluationWindow Window, bool NeedsNoCommit = false) : StepReply;

/// <summary>The reply to a <see cref="Decide"/> step whose transaction takes effect.</summary>
/// <param name="NeedsNoCommit">See <see cref="IntentWritten.NeedsNoCommit"/>.</param>
internal sealed record Decided(bool NeedsNoCommit = false) : StepReply;

/// <summary>The reply to <see cref="Resolve"/>: the proposal no longer locks its key.</summary>
internal sealed record Resolved(bool IsCommitted) : StepReply;

/// <summary>The reply to <see cref="ConfirmWrite"/>.</summary>
internal sealed record WriteConfirmed : StepReply;

/// <summary>
/// The reply to <see cref="RenewAttempt"/> and <see cref="AskOutcome"/>, and to an <see cref="EvaluatingStep"/> whose attempt cannot
/// continue.
/// </summary>
internal sealed record AttemptReport(AttemptOutcome Outcome) : StepReply;

/// <summary>The reply to an <see cref="EvaluatingStep"/> whose transaction has no effect, however often it is retried.</summary>
/// <param name="OperationNumber">The operation whose condition has failed; 0 if the idempotency key belongs to another request.</param>
internal sealed record TransactionRejected(int OperationNumber) : StepReply;

/// <summary>The reply to an <see cref="EvaluatingStep"/> that has found the receipt of an earlier, successful attempt.</summary>
internal sealed record AlreadyApplied : StepReply;

/// <summary>The outcome of a transaction's attempt, as far as a proposer knows it.</summary>
internal enum AttemptOutcome
{
    /// <summary>The attempt has not been decided.</summary>
    Running,

    /// <summary>The attempt takes effect.</summary>
    Committed,

    /// <summary>The attempt has no effect.</summary>
    Aborted,

    /// <summary>The attempt can no longer be decided. It either has no effect, or is committed on all of its keys.</summary>
    Ended,
}
