using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Transactions;

/// <summary>
/// The effect of a write, or of a transaction's operations, on one key. Only the final state is ever visible, so they share one dot.
/// </summary>
/// <param name="Record">The key's record after the operations; unchanged after a rejection.</param>
/// <param name="Write">The dot of the change; null if there is none.</param>
/// <param name="RejectedNumber">The number of the first operation whose condition or patch has failed; 0 for none.</param>
public readonly record struct KeyEffect(DottedVersionVectorSet Record, Dot? Write, int RejectedNumber)
{
    /// <summary>The outcome of the patches; null if no operation is a patch, or if a condition was not met.</summary>
    public PatchOutcome? Patch { get; init; }

    /// <summary>The part of their <see cref="PatchBudget"/> that the patches have spent.</summary>
    public long PatchWorkBytes { get; init; }

    /// <summary>Whether a condition or a patch has failed.</summary>
    public bool IsRejected => RejectedNumber > 0;

    /// <summary>The expiry of the written value, in milliseconds since 1970; 0 if it has none, or nothing was written.</summary>
    public long ExpiresAtMs => Write is null ? 0 : Record.ExpiresAtMs;

    /// <summary>Applies the operations in order.</summary>
    /// <param name="current">The key's record, without expired values.</param>
    /// <param name="dot">An unused dot.</param>
    /// <param name="fillsCounterGaps">Whether the new context may cover all lower counters of the dot's actor.</param>
    /// <param name="cache">Belongs to the only operation; null if there may be several.</param>
    public static KeyEffect Of(
        ReadOnlySpan<TransactionOperation> operations, DottedVersionVectorSet current, Dot dot, bool fillsCounterGaps,
        PatchCache? cache = null)
    {
        var record = current;
        PatchBudget? budget = null;
        PatchOutcome? patched = null;
        foreach (var operation in operations)
        {
            if (!operation.Expected.IsMetBy(record))
            {
                return new(current, Write: null, operation.Number);
            }

            var value = operation.Value;
            if (operation.Patch is { } patch)
            {
                budget ??= CreateBudget(operations, current);
                (var outcome, value) = Apply(patch, record, budget, cache);
                if (outcome.IsFailure)
                {
                    return new(current, Write: null, operation.Number) { Patch = outcome, PatchWorkBytes = budget.SpentBytes };
                }

                patched = patched?.FollowedBy(outcome) ?? outcome;
            }

            record = operation.Verb switch
            {
                TransactionVerb.Put or TransactionVerb.Patch =>
                    DottedVersionVectorSet.FromParts(Context(), [new(dot, value) { ExpiresAtMs = ExpiryAfter(operation, record) }]),
                TransactionVerb.Delete when record.IsLive => DottedVersionVectorSet.FromParts(Context(), []),
                _ => record,
            };
        }

        return new(record, ReferenceEquals(record, current) ? null : dot, RejectedNumber: 0)
        {
            Patch = patched,
            PatchWorkBytes = budget?.SpentBytes ?? 0,
        };

        VersionVector Context() =>
            current.Context.Merge(VersionVector.FromRanges([new(dot.Actor, fillsCounterGaps ? 1 : dot.Counter, dot.Counter)]));
    }

    /// <summary>Returns the version that an earlier attempt has put, without its value; empty if the receipt does not tell.</summary>
    /// <param name="receipt">The key's receipt of the transaction.</param>
    /// <param name="current">The key's record, which may have changed since.</param>
    public static DottedVersionVectorSet VersionOf(Receipt receipt, DottedVersionVectorSet current)
    {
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
        Patch = Patch,
    };

    private static long ExpiryAfter(TransactionOperation write, DottedVersionVectorSet before) => write switch
    {
        { Patch.InitialExpiresAtMs: not 0 and var initialMs } when !before.IsLive => initialMs,
        { KeepsExpiry: true } => before.ExpiresAtMs,
        _ => write.ExpiresAtMs,
    };

    private static (PatchOutcome, ReadOnlyMemory<byte>) Apply(
        Patch patch, DottedVersionVectorSet record, PatchBudget budget, PatchCache? cache)
    {
        if (record.Values.Count() > 1)
        {
            return (new(PatchFailure.Siblings), default);
        }

        var value = record.Values.FirstOrDefault();
        return cache?.Apply(patch, value, budget) ?? patch.ApplyTo(value, budget);
    }

    private static PatchBudget CreateBudget(ReadOnlySpan<TransactionOperation> operations, DottedVersionVectorSet current)
    {
        var sizeBytes = current.ValuesSizeBytes;
        foreach (var operation in operations)
        {
            sizeBytes += operation.Value.Length;
        }

        return new(sizeBytes);
    }
}
