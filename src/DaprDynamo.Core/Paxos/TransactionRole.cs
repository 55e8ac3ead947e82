using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// Marks a proposal as part of a transaction. Once chosen, such a proposal stays uncommitted until the transaction allows otherwise, and so
/// locks its key. Whatever preserves an accepted proposal therefore preserves the lock: restarts, transfers and repairs.
/// </summary>
/// <param name="AttemptId">The attempt of the transaction.</param>
public closed record TransactionRole(ulong AttemptId)
{
    /// <summary>
    /// Whether the transaction may be acknowledged while this proposal is uncommitted, so that quorum reads must find its outcome.
    /// </summary>
    public bool MayBeAcknowledged { get; init; }

    /// <summary>The approximate size of the encoding.</summary>
    public abstract int SizeBytes { get; }
}

/// <summary>A proposal that takes effect only if the <see cref="Decision"/> of its attempt lists it.</summary>
/// <param name="AttemptId">The attempt of the transaction.</param>
/// <param name="Id">Tells the intent from one that a delayed duplicate of its request has written.</param>
/// <param name="Anchor">The key whose proposer decides the attempt.</param>
/// <param name="StartOrder">Lower for a transaction that started earlier. That one wins a conflict.</param>
public sealed record Intent(ulong AttemptId, ulong Id, Key Anchor, ulong StartOrder) : TransactionRole(AttemptId)
{
    /// <summary>The receipt of the intent's write, if any. It is apart from the proposal's, which are stored even after an abort.</summary>
    public Receipt? Receipt { get; init; }

    /// <inheritdoc/>
    public override int SizeBytes => Anchor.Utf8.Length + (3 * sizeof(ulong));
}

/// <summary>
/// The anchor's proposal. The transaction takes effect when it is chosen. It is committed only after all of its intents, so an intent
/// without a decision is one that will never take effect.
/// </summary>
/// <param name="AttemptId">The attempt of the transaction.</param>
/// <param name="Intents">The intents on the transaction's other keys.</param>
public sealed record Decision(ulong AttemptId, ImmutableArray<IntentReference> Intents) : TransactionRole(AttemptId)
{
    /// <inheritdoc/>
    public override int SizeBytes { get; } = Intents.Sum(static intent => intent.Key.Utf8.Length + sizeof(ulong));

    /// <summary>Returns whether the intent with this ID takes effect.</summary>
    public bool Lists(ulong intentId) => Intents.Any(intent => intent.Id == intentId);
}

/// <summary>Identifies an <see cref="Intent"/>.</summary>
/// <param name="Key">The key that it locks.</param>
public readonly record struct IntentReference(Key Key, ulong Id);
