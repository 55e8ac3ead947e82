using System.Collections.Immutable;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Messages;

/// <summary>
/// A step of a transaction on one key, which the key's proposer executes. Any step may be executed twice, also by two proposers. A step
/// that has succeeded has a <see cref="OperationResult.Step"/>.
/// </summary>
internal closed record TransactionStep : KeyOperation
{
    private protected TransactionStep(Key key)
        : base(key, Quorum: 1) => IsLinearizable = true;

    /// <summary>The identity under which the transaction's receipts are stored; the default for a step that needs none.</summary>
    public RequestIdentity Identity { get; init; }

    /// <summary>Whether the background recovery of proposals has issued the step. Not sent between nodes.</summary>
    internal bool IsForRecovery { get; init; }

    /// <summary>Whether the step runs without reserved memory. Only the steps that unblock other operations do, one at a time.</summary>
    internal bool IsExemptFromMemoryLimit => this is AskOutcome or Resolve { IsForBlockedOperation: true };

    internal override bool MayReturnValues => false;
}

/// <summary>Begins an attempt at the anchor. The proposer chooses its ID, so that a duplicate of this step cannot revive it.</summary>
internal sealed record BeginAttempt(Key Key) : TransactionStep(Key);

/// <summary>Tells the anchor that a large transaction is making progress.</summary>
internal sealed record RenewAttempt(Key Key, ulong AttemptId) : TransactionStep(Key);

/// <summary>
/// Makes a step replace an intent of its own attempt. No other operation runs in between, so the step can judge expiry at an earlier time.
/// </summary>
/// <param name="IntentId">The intent, which no decision may list. If it no longer locks the key, the step uses the proposer's time.</param>
/// <param name="MomentMs">A cluster time at which the attempt held all of its keys, in milliseconds since 1970.</param>
internal sealed record IntentReplacement(ulong IntentId, long MomentMs);

/// <summary>A step that evaluates the transaction's operations on its key.</summary>
/// <param name="AttemptId">The attempt; 0 if the step locks nothing.</param>
/// <param name="StartOrder">See <see cref="Intent.StartOrder"/>.</param>
internal closed record EvaluatingStep(Key Key, ulong AttemptId, ulong StartOrder, ImmutableArray<TransactionOperation> Operations)
    : TransactionStep(Key)
{
    /// <summary>Whether the coordinator wants to respond before the commits; see <see cref="IntentWritten.NeedsNoCommit"/>.</summary>
    public bool MayRespondEarly { get; init; }

    /// <summary>
    /// Whether the proposer ends a long wait behind other transactions with <see cref="OperationStatus.StillQueued"/>. The coordinator
    /// then renews its attempt, and sends the step again. It keeps its place, because that depends only on <see cref="StartOrder"/>.
    /// </summary>
    public bool ReportsWaiting { get; init; }

    /// <summary>Null unless the attempt has locked the key already.</summary>
    public IntentReplacement? Replacement { get; init; }

    public override int ValuesSizeBytes => Operations.Sum(static operation => operation.Value.Length);

    internal override int MaxPatchedSizeBytes => Operations.Max(static operation => operation.Patch?.MaxResultSizeBytes) ?? 0;

    internal override bool MayReturnValues => !Operations.All(static operation => operation.IsBlindPut);

    internal bool Replaces(TransactionRole? role) => role is Intent held && held.AttemptId == AttemptId && held.Id == Replacement?.IntentId;
}

/// <summary>Reads a key linearizably without locking it, and evaluates gets and checks.</summary>
/// <param name="Operations">Empty to learn only the ID of the key's state, its size, and the proposer's time.</param>
/// <param name="ExpiredUpToMs">
/// The cluster time by which values have expired for the operations, in milliseconds since 1970; 0 for the proposer's time. The ID of the
/// state is that from before the proposer removes those values.
/// </param>
internal sealed record Observe(Key Key, ImmutableArray<TransactionOperation> Operations, long ExpiredUpToMs)
    : EvaluatingStep(Key, AttemptId: 0, StartOrder: 0, Operations);

/// <summary>Locks a key with an <see cref="Intent"/>, unless a condition fails.</summary>
internal sealed record WriteIntent(Key Key, ulong AttemptId, ulong StartOrder, ImmutableArray<TransactionOperation> Operations, Key Anchor)
    : EvaluatingStep(Key, AttemptId, StartOrder, Operations);

/// <summary>
/// Stores the transaction's outcome at the anchor, unless an earlier attempt has stored one. With intents, that is a
/// <see cref="Decision"/>. A rejection and a transaction on one key need no attempt, and are ordinary proposals.
/// </summary>
internal sealed record Decide(Key Key, ulong AttemptId, ulong StartOrder, ImmutableArray<TransactionOperation> Operations)
    : EvaluatingStep(Key, AttemptId, StartOrder, Operations)
{
    public ImmutableArray<IntentReference> Intents { get; init; } = [];

    /// <summary>The number of an operation on another key that has failed; 0 for none.</summary>
    public int RejectedNumber { get; init; }

    /// <summary>The failure of that operation's patch; null if its condition has failed instead.</summary>
    public PatchOutcome? RejectedPatch { get; init; }

    /// <summary>When the evaluations of all intents hold.</summary>
    public EvaluationWindow Window { get; init; }

    public override int ValuesSizeBytes => base.ValuesSizeBytes + new Decision(AttemptId, Intents).SizeBytes;
}

/// <summary>
/// Asks the anchor whether an intent takes effect. "Aborted" is also the response once all intents have been committed. That is harmless,
/// because an abort only removes an intent.
/// </summary>
/// <param name="Key">The anchor.</param>
/// <param name="AttemptId">The intent's attempt.</param>
internal sealed record AskOutcome(Key Key, ulong AttemptId, ulong IntentId, Challenger Challenger) : TransactionStep(Key);

/// <summary>Commits an attempt's intent or decision, or removes its intent. After a commit, a majority stores the write.</summary>
/// <param name="IntentId">The intent; 0 for the decision, or to abort any intent of the attempt.</param>
/// <param name="IsCommitted">Whether the proposal takes effect.</param>
internal sealed record Resolve(Key Key, ulong AttemptId, ulong IntentId, bool IsCommitted) : TransactionStep(Key)
{
    /// <summary>Whether the key's own proposer has issued the step. Not sent between nodes.</summary>
    internal bool IsForBlockedOperation { get; init; }

    internal bool Matches(TransactionRole role) => role.AttemptId == AttemptId && role switch
    {
        Intent intent => intent.Id == IntentId || (IntentId == 0 && !IsCommitted),
        _ => IsCommitted,
    };
}

/// <summary>
/// Waits until the key is unlocked, and stores its record on the step's quorum. Returns the version that the transaction has put.
/// </summary>
internal sealed record ConfirmWrite(Key Key) : TransactionStep(Key);
