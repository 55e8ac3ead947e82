using System.Collections.Immutable;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Transactions;

/// <summary>A transaction's operations on one key, in their order.</summary>
/// <param name="Operations">Empty only to lock the key.</param>
public sealed record KeyOperations(Key Key, ImmutableArray<TransactionOperation> Operations)
{
    /// <summary>Whether any operation is a write.</summary>
    public bool HasWrites => Operations.Any(static operation => operation.IsWrite);

    /// <summary>Whether the client receives the key's record: the values that it has asked for, or the version that it has put.</summary>
    public bool HasResult => HasWrites
        ? Operations.Last(static operation => operation.IsWrite).Verb != TransactionVerb.Delete
        : Operations.Any(static operation => operation.Verb == TransactionVerb.Get);
}

/// <summary>Divides a transaction by key. Every attempt and retry of a transaction gets the same plan.</summary>
/// <param name="Anchor">The key that stores the transaction's outcome.</param>
/// <param name="Others">The keys that get an intent.</param>
public sealed record TransactionPlan(KeyOperations Anchor, ImmutableArray<KeyOperations> Others)
{
    /// <summary>
    /// The size of a request does not limit the intents of its patches. The patched keys share this equally, so that each proposer can
    /// enforce it alone, before it locks its key.
    /// </summary>
    private const int MaxPatchedSizeBytes = 16 * 1024 * 1024;

    /// <summary>All keys, the anchor first.</summary>
    public IEnumerable<KeyOperations> Keys => Others.Prepend(Anchor);

    /// <summary>Whether any operation is a write.</summary>
    public bool HasWrites => Keys.Any(static key => key.HasWrites);

    /// <summary>
    /// Returns the first key with a condition, or else the first key. That is usually the one for which transactions compete, and the
    /// anchor is locked for the shortest time. The choice must never change, because a retry looks for its receipt at the anchor.
    /// </summary>
    public static Key AnchorOf(ImmutableArray<TransactionOperation> operations) =>
        (operations.FirstOrDefault(static operation => !operation.Expected.IsAlwaysMet) ?? operations[0]).Key;

    /// <summary>Plans a transaction.</summary>
    /// <exception cref="ArgumentException">There is no operation, or gets are mixed with writes.</exception>
    public static TransactionPlan Of(ImmutableArray<TransactionOperation> operations)
    {
        if (operations.IsEmpty)
        {
            throw new ArgumentException("A transaction needs at least one operation.", nameof(operations));
        }

        // A retry gets its result from receipts, which hold no values.
        if (operations.Any(static each => each.IsWrite) && operations.Any(static each => each.Verb == TransactionVerb.Get))
        {
            throw new ArgumentException("A transaction that writes cannot contain gets.", nameof(operations));
        }

        var anchorKey = AnchorOf(operations);
        var patchedKeyCount = operations.Any(static each => each.Patch is not null)
            ? operations.Where(static each => each.Patch is not null).DistinctBy(static each => each.Key).Count()
            : 0;
        var keys = operations
            .Select((operation, index) => operation with { Number = index + 1, Patch = WithShareOfSize(operation.Patch, patchedKeyCount) })
            .GroupBy(static operation => operation.Key, static (key, ofKey) => new KeyOperations(key, [.. ofKey]))
            .ToLookup(each => each.Key == anchorKey);
        return new(keys[true].Single(), [.. keys[false]]);
    }

    private static Patch? WithShareOfSize(Patch? patch, int keyCount) =>
        patch is null ? null : patch with { MaxResultSizeBytes = Math.Min(patch.MaxResultSizeBytes, MaxPatchedSizeBytes / keyCount) };
}
