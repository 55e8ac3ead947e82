using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Transactions;

/// <summary>What an operation of a transaction does if its condition is met. The numbers are sent between nodes.</summary>
public enum TransactionVerb
{
    /// <summary>Nothing.</summary>
    Check = 0,

    /// <summary>Returns the key's values.</summary>
    Get = 1,

    /// <summary>Replaces the key's values.</summary>
    Put = 2,

    /// <summary>Deletes the key's values, if it has any.</summary>
    Delete = 3,

    /// <summary>Computes the key's new value from its current one.</summary>
    Patch = 4,
}

/// <summary>One operation of a transaction.</summary>
/// <param name="Verb">What the operation does.</param>
/// <param name="Expected">The condition. It is evaluated after the transaction's earlier operations on the key.</param>
public sealed record TransactionOperation(Key Key, TransactionVerb Verb, Condition Expected)
{
    /// <summary>The value of a put, or the document of a patch: JSON text in UTF-8.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>Null unless the verb is <see cref="TransactionVerb.Patch"/>.</summary>
    public Patch? Patch { get; init; }

    /// <summary>When the value expires, in milliseconds since 1970; 0 for never.</summary>
    public long ExpiresAtMs { get; init; }

    /// <summary>Whether the value inherits the expiry of the values that it replaces.</summary>
    public bool KeepsExpiry { get; init; }

    /// <summary>The operation's position in its transaction, from 1. <see cref="TransactionPlan"/> assigns it.</summary>
    public int Number { get; init; }

    /// <summary>Whether the operation is a put, a patch or a delete.</summary>
    public bool IsWrite => Verb is TransactionVerb.Put or TransactionVerb.Patch or TransactionVerb.Delete;

    /// <summary>Whether the key's state after the operation is the same whatever the key held.</summary>
    public bool IsBlindWrite => IsWrite && Patch is null && Expected.IsAlwaysMet && !KeepsExpiry;

    /// <summary>Whether the operation's outcome is the same whatever the key holds.</summary>
    public bool IsBlindPut => Verb == TransactionVerb.Put && IsBlindWrite;
}
