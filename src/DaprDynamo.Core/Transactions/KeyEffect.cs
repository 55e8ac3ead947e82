using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Transactions;

/// <summary>
/// What a write, or a transaction's operations, do to one key. Only the final state is ever visible, so all of them share one dot.
/// </summary>
/// <param name="Record">The key's record after the operations; unchanged after a rejection.</param>
/// <param name="Write">The dot of the change; null if there is none.</param>
/// <param name="RejectedNumber">The number of the first operation whose condition is not met; 0 for none.</param>
public readonly record struct KeyEffect(DottedVersionVectorSet Record, Dot? Write, int RejectedNumber)
{
    /// <summary>Whether a condition was not met.</summary>
    public bool IsRejected => RejectedNumber > 0;

    /// <summary>The expiry of the written value, in milliseconds since 1970; 0 if it has none, or nothing was written.</summary>
    public long ExpiresAtMs => Write is null ? 0 : Record.ExpiresAtMs;

    /// <summary>Applies the operations in order.</summary>
    /// <param name="current">The key's record, without expired values.</param>
    /// <param name="dot">An unused dot.</param>
    /// <param name="fillsCounterGaps">Whether the new context may cover all lower counters of the dot's actor.</param>
    public static KeyEffect Of(
        ReadOnlySpan<TransactionOperation> operations, DottedVersionVectorSet current, Dot dot, bool fillsCounterGaps)
    {
        ArgumentNullException.ThrowIfNull(current);
        var record = current;
        foreach (var operation in operations)
        {
            if (!operation.Expected.IsMetBy(record))
            {
                return new(current, Write: null, operation.Number);
            }

            var expiresAtMs = operation.KeepsExpiry ? record.ExpiresAtMs : operation.ExpiresAtMs;
            record = operation.Verb switch
            {
                TransactionVerb.Put =>
                    DottedVersionVectorSet.FromParts(Context(), [new(dot, operation.Value) { ExpiresAtMs = expiresAtMs }]),
                TransactionVerb.Delete when record.IsLive => DottedVersionVectorSet.FromParts(Context(), []),
                _ => record,
            };
        }

        return new(record, ReferenceEquals(record, current) ? null : dot, RejectedNumber: 0);

        VersionVector Context() =>
            current.Context.Merge(VersionVector.FromRanges([new(dot.Actor, fillsCounterGaps ? 1 : dot.Counter, dot.Counter)]));
    }

    /// <summary>Returns the version that an earlier attempt has put, without its value; empty if the receipt does not tell.</summary>
    /// <param name="receipt">The key's receipt of the transaction.</param>
    /// <param name="current">The key's record, which may have changed since.</param>
    public static DottedVersionVectorSet VersionOf(Receipt receipt, DottedVersionVectorSet current)
    {
        ArgumentNullException.ThrowIfNull(current);
        if (receipt.Write is not { } dot)
        {
            return DottedVersionVectorSet.Empty;
        }

        Sibling written = new(dot, Value: default) { ExpiresAtMs = receipt.ExpiresAtMs };
        return DottedVersionVectorSet.FromParts(current.ContextForWriter(dot), [written]);
    }

    /// <summary>Creates the receipt that stores this effect; null if the transaction has no identity.</summary>
    public Receipt? ReceiptFor(RequestIdentity identity) => !identity.IsIdempotent ? null : new Receipt(identity.Id, Write)
    {
        RequestFingerprint = identity.Fingerprint,
        ExpiresAtMs = ExpiresAtMs,
        RejectedOperationNumber = RejectedNumber,
    };
}
