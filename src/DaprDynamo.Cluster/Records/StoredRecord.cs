using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>A record as one node keeps it.</summary>
/// <param name="Versions">The siblings and their context: what replicas exchange.</param>
/// <param name="Epoch">
/// The epoch under which this node coordinates writes of this record, 0 when it has not yet coordinated one since it
/// holds the record. Never leaves the node: see <see cref="Actor"/> for why it goes when the record goes.
/// </param>
/// <param name="ChangedAtMs">When this node last changed the record, in milliseconds since 1970 by its own clock; only ever used for grace periods.</param>
public sealed record StoredRecord(DottedVersionVectorSet Versions, ulong Epoch, long ChangedAtMs)
{
    /// <summary>Whether it is to be removed some time after now or after its values end, unless the key is written again.</summary>
    internal bool WillGo => Versions.IsTombstone || Versions.ExpiresAtMs != 0;
}

/// <summary>What a node has promised and accepted for a key. It stands beside the record; a change of the one does not write the other.</summary>
/// <param name="Bytes">
/// Only the engine reads them, and they are never changed once given away. There are none when the disk has damaged them: nobody knows
/// then what was promised.
/// </param>
public sealed record StoredRegister(ReadOnlyMemory<byte> Bytes)
{
    /// <summary>One that cannot be read. It stays until another takes its place.</summary>
    public static readonly StoredRegister Damaged = new(ReadOnlyMemory<byte>.Empty);

    private const int MaxCachedReceipts = 4;

    /// <summary>
    /// The decoded register, which saves decoding it again while a store caches this object; null if unknown. A register with many
    /// receipts is not kept: decoded, it takes several times the bytes that caches count for it.
    /// </summary>
    internal Register? Content
    {
        get;
        set => field = value?.Receipts.Length + (value?.Accepted?.Receipts.Length ?? 0) <= MaxCachedReceipts ? value : null;
    }

    /// <summary>Whether both are the same bytes in memory.</summary>
    public bool Equals(StoredRegister? other) => other is not null && Bytes.Equals(other.Bytes);

    /// <inheritdoc/>
    public override int GetHashCode() => Bytes.GetHashCode();
}

/// <summary>All that a node keeps of a key.</summary>
/// <param name="Record">The record; null for none.</param>
/// <param name="Register">The register; null for none. There may be one without a record.</param>
public readonly record struct StoredKey(StoredRecord? Record, StoredRegister? Register)
{
    /// <summary>In the result of a <see cref="RegisterChange"/>: receipts to add in the same transaction; null for none.</summary>
    public IReadOnlyList<StoredReceipt>? NewReceipts { get; init; }
}

/// <summary>A record kept for a member that could not be reached, to be handed over when it is back (Dynamo, section 4.6).</summary>
/// <param name="Sequence">Where the hint stands in its owner's line: counts up as hints are first stored.</param>
/// <param name="Key">The key.</param>
/// <param name="Record">The record.</param>
public sealed record Hint(long Sequence, Key Key, StoredRecord Record);

/// <summary>What a store holds.</summary>
/// <param name="LiveKeys">Keys with at least one value.</param>
/// <param name="Conflicts">Those of them with several values, which nobody has resolved yet.</param>
/// <param name="Tombstones">Keys whose values are all deleted.</param>
/// <param name="Hints">Records kept for other members.</param>
/// <param name="SizeBytes">What the store takes on disk, or in memory, in bytes.</param>
public sealed record StoreStatistics(long LiveKeys, long Conflicts, long Tombstones, long Hints, long SizeBytes);
