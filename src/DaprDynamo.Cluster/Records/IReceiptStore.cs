using System.Collections.Immutable;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// The primary key of a stored receipt (the outcome of an idempotent write). Request IDs are never 0, so a key with ID 0 serves as a cursor
/// that precedes all receipts at its ring position.
/// </summary>
/// <param name="RingPosition">The ring position of the key that the request wrote.</param>
/// <param name="RequestId">The ID of the request.</param>
public readonly record struct ReceiptKey(ulong RingPosition, ulong RequestId) : IComparable<ReceiptKey>
{
    /// <summary>Orders receipt keys by ring position, then by request ID.</summary>
    public int CompareTo(ReceiptKey other) => (RingPosition, RequestId).CompareTo((other.RingPosition, other.RequestId));

    /// <summary>Returns whether the left key sorts before the right one.</summary>
    public static bool operator <(ReceiptKey left, ReceiptKey right) => left.CompareTo(right) < 0;

    /// <summary>Returns whether the left key sorts after the right one.</summary>
    public static bool operator >(ReceiptKey left, ReceiptKey right) => left.CompareTo(right) > 0;

    /// <summary>Returns whether the left key sorts before the right one, or equals it.</summary>
    public static bool operator <=(ReceiptKey left, ReceiptKey right) => left.CompareTo(right) <= 0;

    /// <summary>Returns whether the left key sorts after the right one, or equals it.</summary>
    public static bool operator >=(ReceiptKey left, ReceiptKey right) => left.CompareTo(right) >= 0;
}

/// <summary>A receipt (the outcome of an idempotent write) with the metadata that one node stores for it.</summary>
/// <param name="Position">The ring position of the key that the request wrote.</param>
/// <param name="Receipt">The receipt; <see cref="Receipt.WithUnknownOutcome"/> if its bytes are corrupt.</param>
/// <param name="StoredAtMs">When this node stored it, in milliseconds by the clock of <see cref="ReceiptRetention"/>.</param>
public sealed record StoredReceipt(ulong Position, Receipt Receipt, long StoredAtMs)
{
    private byte[]? _bytes;

    /// <summary>
    /// The outcome of the idempotent write. It has no init accessor, because a <c>with</c> expression would then copy the cached
    /// <see cref="Bytes"/> of the old receipt.
    /// </summary>
    public Receipt Receipt { get; } = Receipt;

    /// <summary>The primary key under which this receipt (the outcome of an idempotent write) is stored.</summary>
    public ReceiptKey Key => new(Position, Receipt.RequestId);

    /// <summary>The serialized receipt, computed once for both the write-ahead log and the database.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes ??= ReceiptCodec.Encode(Receipt);

    /// <summary>Returns whether both have the same ring position (key hash), receipt and timestamp.</summary>
    public bool Equals(StoredReceipt? other) =>
        other is not null && (Position, Receipt, StoredAtMs) == (other.Position, other.Receipt, other.StoredAtMs);

    /// <inheritdoc/>
    public override int GetHashCode() => Key.GetHashCode();
}

/// <summary>The result of looking up a key's receipts.</summary>
/// <param name="Matches">The receipts with the requested IDs.</param>
/// <param name="KeyHasAnyReceipt">
/// False only if the key has no receipt at all, requested or not. A store may answer true to avoid a disk read. That is safe: it only makes
/// the proposer ask a majority for receipts.
/// </param>
public readonly record struct ReceiptLookup(ImmutableArray<Receipt> Matches, bool KeyHasAnyReceipt);

/// <summary>
/// Stores receipts: the outcomes of idempotent writes, from which retries are answered. Each is a separate row, so that adding one costs
/// the same however many a key has. Receipts outlive the key's record and Paxos register. Thread-safe; calls fail like those of
/// <see cref="IRecordStore"/>.
/// </summary>
public interface IReceiptStore
{
    /// <summary>Finds a key's receipts for the given request IDs.</summary>
    ValueTask<ReceiptLookup> FindAsync(Key key, ImmutableArray<ulong> requestIds, CancellationToken cancellationToken);

    /// <summary>
    /// Returns whether a key may get further receipts. If not, its proposer rejects new writes that need one until some expire, so that one
    /// busy key cannot make the writes of all others fail. The store itself still accepts receipts, because they may be chosen already.
    /// </summary>
    bool HasSpaceFor(Key key);

    /// <summary>Reads receipts in the order of their keys.</summary>
    /// <param name="after">The page starts after this key.</param>
    /// <param name="lastPosition">The last ring position to include.</param>
    /// <param name="limit">The page size, 1 or more. Only the last page is shorter.</param>
    ValueTask<IReadOnlyList<StoredReceipt>> ReadPageAsync(
        ReceiptKey after, ulong lastPosition, int limit, CancellationToken cancellationToken);

    /// <summary>Adds or replaces receipts, and completes when they are durable. See also <see cref="StoredKey.NewReceipts"/>.</summary>
    ValueTask AddAsync(IReadOnlyList<StoredReceipt> receipts, CancellationToken cancellationToken);

    /// <summary>
    /// Examines one page of receipts, and deletes those whose storage time is outside the range to retain. It may overlook receipts that
    /// are still in the write-ahead log.
    /// </summary>
    /// <param name="after">The page starts after this key.</param>
    /// <param name="limit">The page size, 1 or more.</param>
    /// <param name="retained">The first and last <see cref="StoredReceipt.StoredAtMs"/> to retain.</param>
    /// <returns>The cursor for the next page; null after the last page.</returns>
    ValueTask<ReceiptKey?> DeleteExpiredAsync(
        ReceiptKey after, int limit, (long FromMs, long ToMs) retained, CancellationToken cancellationToken);
}
