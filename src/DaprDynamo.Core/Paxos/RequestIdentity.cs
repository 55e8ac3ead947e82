using System.Collections.Immutable;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>Whether a request is new or a retry, judging by the receipts of earlier idempotent requests.</summary>
public enum RetryKind
{
    /// <summary>No outcome is stored for the request, so it is new and must be executed.</summary>
    FirstAttempt = 0,

    /// <summary>The request was executed before. Its receipt is returned, and it is not executed again.</summary>
    Replay = 1,

    /// <summary>The request's idempotency key was used for a different write.</summary>
    KeyReused = 2,

    /// <summary>The request may have been executed before, and its outcome is unknown.</summary>
    Ambiguous = 3,
}

/// <summary>Identifies an idempotent request across its attempts. The default value means that a request is not idempotent.</summary>
/// <param name="Id">The ID under which the request's outcome is stored as a <see cref="Receipt"/>.</param>
/// <param name="Fingerprint">A hash of the request's content, which detects a reused ID. It is never 0 for an idempotent request.</param>
public readonly record struct RequestIdentity(ulong Id, uint Fingerprint)
{
    /// <summary>
    /// A second request ID under which an earlier attempt may have stored its outcome; 0 for none. A client may retry a single write inside
    /// a batch, or a batched write on its own, and the two ways of sending it produce different IDs. This is the ID for the way that this
    /// attempt did not use.
    /// </summary>
    public ulong AlternateRequestId { get; init; }

    /// <summary>
    /// The request ID that all identical operations in one batch share; 0 if this operation has no duplicate in its batch. Identical
    /// operations differ only by their order, so if a client retries only some of them, the node cannot tell which ones. An outcome stored
    /// under this shared ID lets the node detect such a retry and report it as ambiguous.
    /// </summary>
    public ulong IdenticalOperationsGroupId { get; init; }

    /// <summary>Whether the request is idempotent.</summary>
    public bool IsIdempotent => Id != 0;

    /// <summary>
    /// The request IDs whose receipts must be loaded before <see cref="ClassifyRetry"/> can tell whether this request is a retry.
    /// </summary>
    public ImmutableArray<ulong> ReceiptLookupIds
    {
        get
        {
            Span<ulong> ids = [Id, AlternateRequestId, IdenticalOperationsGroupId];
            var count = 0;
            foreach (var id in ids)
            {
                if (id != 0 && !ids[..count].Contains(id))
                {
                    ids[count] = id;
                    count++;
                }
            }

            return [.. ids[..count]];
        }
    }

    /// <summary>Decides whether this request is a retry, by looking for the receipt of an earlier attempt.</summary>
    /// <param name="find">Returns the receipt with an ID; null if there is none.</param>
    /// <returns>The verdict, and for <see cref="RetryKind.Replay"/> the receipt.</returns>
    public (RetryKind Kind, Receipt Receipt) ClassifyRetry(Func<ulong, Receipt?> find)
    {
        ArgumentNullException.ThrowIfNull(find);
        if (!IsIdempotent)
        {
            return (RetryKind.FirstAttempt, default);
        }

        if (find(Id) is { } receipt)
        {
            return (RetryKindFor(receipt), receipt);
        }

        if (AlternateRequestId != 0 && find(AlternateRequestId) is { } alias)
        {
            // An earlier attempt's outcome is stored under the alternate request ID: either that attempt was sent alone and this one is in
            // a batch, or the reverse. Use that outcome to classify this retry. If the batch contains identical operations, report the
            // retry as ambiguous, because the earlier attempt could correspond to any of them.
            var kind = IdenticalOperationsGroupId == 0 ? RetryKindFor(alias) : RetryKind.Ambiguous;
            if (kind != RetryKind.KeyReused)
            {
                return (kind, alias);
            }
        }

        var isFromOtherBatch = IdenticalOperationsGroupId != 0 && find(IdenticalOperationsGroupId) is { } group
            && group != DuplicateGroupReceipt;
        return (isFromOtherBatch ? RetryKind.Ambiguous : RetryKind.FirstAttempt, default);
    }

    /// <summary>
    /// Creates the receipts that store this request's outcome, so that a retry can be recognized. The result is empty if the request is not
    /// idempotent.
    /// </summary>
    /// <param name="write">The dot of the write; null if its condition failed.</param>
    /// <param name="expiresAtMs">The expiry that the write set, in Unix milliseconds; 0 for none.</param>
    public ImmutableArray<Receipt> ReceiptsFor(Dot? write, long expiresAtMs, PatchOutcome? patch = null)
    {
        var own = new Receipt(Id, write) { RequestFingerprint = Fingerprint, ExpiresAtMs = expiresAtMs, Patch = patch };
        ImmutableArray<Receipt> receipts = IsIdempotent ? [own] : [];
        return IdenticalOperationsGroupId == 0 ? receipts : receipts.Add(DuplicateGroupReceipt);
    }

    private Receipt DuplicateGroupReceipt =>
        Receipt.WithUnknownOutcome(IdenticalOperationsGroupId) with { RequestFingerprint = Fingerprint };

    private RetryKind RetryKindFor(Receipt receipt)
    {
        if (receipt.IsOutcomeUnknown)
        {
            return RetryKind.Ambiguous;
        }

        var areComparable = receipt.RequestFingerprint != 0 && Fingerprint != 0;
        return areComparable && receipt.RequestFingerprint != Fingerprint ? RetryKind.KeyReused : RetryKind.Replay;
    }
}
