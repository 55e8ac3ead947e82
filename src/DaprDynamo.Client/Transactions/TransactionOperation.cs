namespace DaprDynamo.Client;

/// <summary>The method of <see cref="KeyTransaction"/> that added an operation.</summary>
public enum TransactionOperationKind
{
    /// <summary>A read.</summary>
    Get,

    /// <summary>A condition on a key.</summary>
    Check,

    /// <summary>A write that requires the key to have no value.</summary>
    Create,

    /// <summary>A compare-and-swap.</summary>
    Replace,

    /// <summary>A write that replaces all of a key's values.</summary>
    Overwrite,

    /// <summary>A delete.</summary>
    Delete,

    /// <summary>A patch or an increment.</summary>
    Patch,
}

/// <summary>Describes one of the <see cref="KeyTransaction.Operations"/>, so that a test can inspect it.</summary>
/// <param name="Kind">The method that added the operation.</param>
/// <param name="Key">The key.</param>
public sealed record TransactionOperation(TransactionOperationKind Kind, string Key)
{
    /// <summary>The value that a write stores, as the caller passed it, or a <see cref="KeyPatch"/>; otherwise null.</summary>
    public object? Value { get; init; }

    /// <summary>The ETag that the caller passed; null for none. A check without one requires the key to have no value.</summary>
    public string? ETag { get; init; }

    /// <summary>When the written value expires; <see cref="ValueExpiry.Never"/> for other operations.</summary>
    public ValueExpiry Expiry { get; init; }

    /// <summary>The options of a patch or an increment; null if it has none, and for other operations.</summary>
    public PatchOptions? PatchOptions { get; init; }

    internal bool IsWrite => Kind is not (TransactionOperationKind.Get or TransactionOperationKind.Check);
}
