using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>A key's record, with the local metadata that one node stores for it.</summary>
/// <param name="Versions">The siblings and their causal context. Only this part is replicated.</param>
/// <param name="ActorEpoch">
/// The actor epoch: a number that is part of the version ID of each write of this key that this node coordinates; 0 if it has coordinated
/// none since it began to store the record. It is never replicated, and is deleted with the record; <see cref="Actor"/> explains why.
/// </param>
/// <param name="ChangedAtMs">
/// When this node last changed the record, in milliseconds since 1970 by its wall clock. It is never used to order writes.
/// </param>
public sealed record StoredRecord(DottedVersionVectorSet Versions, ulong ActorEpoch, long ChangedAtMs)
{
    /// <summary>
    /// Whether the record will be reaped unless the key is written again: it is a tombstone, or all its values have a TTL.
    /// </summary>
    public bool NeedsReaping => Versions.IsTombstone || Versions.ExpiresAtMs != 0;

    /// <summary>Whether the record has a value that is not dropped. Any other record may use the disk space that deletes have.</summary>
    public bool HasValueBytes => Versions.Siblings.Any(static sibling => !sibling.IsValueDropped);

    /// <summary>See <see cref="DottedVersionVectorSet.DropExpiredValues"/>. Returns this instance if nothing changes.</summary>
    internal StoredRecord DropExpiredValues(long upToMs) =>
        Versions.DropExpiredValues(upToMs) is var dropped && ReferenceEquals(dropped, Versions) ? this : this with { Versions = dropped };
}

/// <summary>
/// A key's serialized Paxos register. It is stored separately from the record, so that a promise does not rewrite the value.
/// </summary>
/// <param name="Bytes">
/// The encoded register, which is immutable and opaque to the store. Empty if it is corrupt, so that its promises are unknown.
/// </param>
public sealed record StoredRegister(ReadOnlyMemory<byte> Bytes)
{
    /// <summary>
    /// A placeholder for a key's Paxos state (register) that is corrupt on disk. The store returns it until that state is replaced.
    /// </summary>
    public static readonly StoredRegister Corrupt = new(ReadOnlyMemory<byte>.Empty);

    private const int MaxCachedReceipts = 4;
    private const int MaxCachedSizeBytes = 1024;

    /// <summary>
    /// The cached, decoded form of this stored Paxos state; null if it is not cached. State with many receipts or a large proposal is
    /// never cached, because the store's memory limits count only the encoded size.
    /// </summary>
    internal Register? Decoded
    {
        get;
        set => field = Bytes.Length <= MaxCachedSizeBytes
            && value?.Receipts.Length + (value?.Accepted?.Receipts.Length ?? 0) <= MaxCachedReceipts ? value : null;
    }

    /// <summary>An upper bound on the size of the accepted proposal's values. It is exact for a register that is being written.</summary>
    public long ValuesSizeBytes { get; init; } = Bytes.Length;

    /// <summary>Whether the register holds an accepted but uncommitted proposal, or may do so because it is corrupt.</summary>
    public bool MayHaveProposal => RegisterStore.TryDecode(this) is not { Accepted: null };

    /// <summary>Returns whether the index must list the register as <see cref="DueKind.Register"/>.</summary>
    public bool IsUnsettled(bool hasRecord) => !hasRecord || MayHaveProposal;

    /// <summary>Whether both refer to the same memory. The contents are not compared.</summary>
    public bool Equals(StoredRegister? other) => other is not null && Bytes.Equals(other.Bytes);

    /// <inheritdoc/>
    public override int GetHashCode() => Bytes.GetHashCode();
}

/// <summary>The record and the Paxos register that a node stores for one key.</summary>
/// <param name="Record">The record; null for none.</param>
/// <param name="Register">The register; null for none. A register can exist without a record.</param>
public readonly record struct StoredKey(StoredRecord? Record, StoredRegister? Register)
{
    /// <summary>
    /// The receipts (outcomes of idempotent writes) that the store must add in the same transaction; null for none. Set only in the result
    /// of a <see cref="RegisterChange"/>.
    /// </summary>
    public IReadOnlyList<StoredReceipt>? NewReceipts { get; init; }
}

/// <summary>
/// A record that a fallback stores for an unreachable replica, and delivers when that replica is back (Dynamo, section 4.6).
/// </summary>
/// <param name="Sequence">The position among its owner's hints. It is assigned in increasing order when a hint is first stored.</param>
public sealed record Hint(long Sequence, Key Key, StoredRecord Record);

/// <summary>The number and size of the items in a store.</summary>
/// <param name="LiveKeys">Keys with at least one value.</param>
/// <param name="Conflicts">Live keys with more than one sibling.</param>
/// <param name="Tombstones">Keys whose values are all deleted.</param>
/// <param name="Hints">Hints stored for other members.</param>
/// <param name="SizeBytes">The size of the store on disk, or in memory, in bytes.</param>
public sealed record StoreStatistics(long LiveKeys, long Conflicts, long Tombstones, long Hints, long SizeBytes);
