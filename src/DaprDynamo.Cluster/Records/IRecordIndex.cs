using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// The data that a store derives from its records and registers, and persists in the same transactions. With it, a restart, a repair and an
/// expiry cost in proportion to what changed instead of what is stored. Thread-safe.
/// </summary>
/// <remarks>
/// Calls fail like those of <see cref="IRecordStore"/>. While the index is being built, after an upgrade or its corruption, its queries
/// throw <see cref="StoreBusyException"/>.
/// </remarks>
public interface IRecordIndex
{
    /// <summary>Returns a partition's current totals from memory; null while the index is being built.</summary>
    PartitionSummary? SummaryOf(int partition);

    /// <summary>Returns whether <see cref="SummaryOf"/> has a result, without copying the partition's Merkle tree.</summary>
    bool HasSummary(int partition);

    /// <summary>Sets the time by which a record must have expired to count in <see cref="PartitionSummary.ExpiredCount"/>.</summary>
    /// <param name="upToMs">The cluster time, in milliseconds since 1970.</param>
    ValueTask CountExpiredAsync(long upToMs, CancellationToken cancellationToken);

    /// <summary>Reads one page of the keys and digests in some leaves of a partition's hash tree, in key order.</summary>
    /// <param name="leaves">A mask in which bit i selects leaf i.</param>
    /// <param name="after">The last key of the previous page; null for the first page.</param>
    /// <param name="limit">The page size, 1 or more. Only the last page is shorter.</param>
    ValueTask<IReadOnlyList<KeyDigest>> ReadDigestsAsync(
        int partition, ulong leaves, Key? after, int limit, CancellationToken cancellationToken);

    /// <summary>Reads one page of the keys that need background work, ordered by time and then by key.</summary>
    ValueTask<DuePage> ReadDueKeysAsync(DueQuery query, CancellationToken cancellationToken);

    /// <summary>Checks one page of a partition's records, and compares the index with them. A difference starts a rebuild.</summary>
    /// <param name="after">The previous page's <see cref="VerifiedPage.Next"/>; null for the first page.</param>
    /// <param name="onCorrupt">Receives the key of each corrupt record.</param>
    ValueTask<VerifiedPage> VerifyRecordsAsync(int partition, Key? after, Action<Key> onCorrupt, CancellationToken cancellationToken);

    /// <summary>Like <see cref="VerifyRecordsAsync"/>, but for the index that lists the keys of all partitions in order.</summary>
    ValueTask<VerifiedPage> VerifyKeyListAsync(Key? after, CancellationToken cancellationToken);

    /// <summary>
    /// Reports that a partition transfer has stored a page. If transfers keep filling the store, it may build the index that lists the keys
    /// after them, which writes far less. Listings stay complete, but are slower until then.
    /// </summary>
    void OnTransferPageStored();
}

/// <summary>The totals of one partition's records.</summary>
/// <param name="Tree">The hash tree.</param>
/// <param name="ReapableCount">The number of records for which <see cref="StoredRecord.NeedsReaping"/> holds.</param>
/// <param name="ExpiredCount">The number of records that have expired; see <see cref="IRecordIndex.CountExpiredAsync"/>.</param>
public readonly record struct PartitionSummary(HashTree Tree, long ReapableCount, long ExpiredCount);

/// <summary>The result of checking one page of stored data.</summary>
/// <param name="Next">Where the next page continues; null after the last page.</param>
/// <param name="SizeBytes">The approximate number of bytes read.</param>
public readonly record struct VerifiedPage(Key? Next, long SizeBytes);
