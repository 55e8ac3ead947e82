using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>The <see cref="RowFilter"/> of each table in which lookups often find nothing.</summary>
/// <param name="maxSizeBytes">The memory limit of all filters together.</param>
internal sealed class RowFilters(long maxSizeBytes)
{
    // One filter for each table, and one that is being rebuilt.
    private const int MaxFilterCount = 4;

    private long _searchCount;

    /// <summary>The number of records and registers that were searched in the database, because no filter ruled them out.</summary>
    public long SearchCount => Interlocked.Read(ref _searchCount);

    /// <summary>Contains the ring position of each record's key.</summary>
    public RowFilter Records { get; } = new(maxSizeBytes / MaxFilterCount);

    /// <summary>Contains the ring position of each Paxos register's key.</summary>
    public RowFilter Registers { get; } = new(maxSizeBytes / MaxFilterCount);

    /// <summary>Contains two hashes for each receipt: the ring position of its key, and <see cref="HashOf"/>.</summary>
    public RowFilter Receipts { get; } = new(maxSizeBytes / MaxFilterCount);

    /// <summary>Reads a key's record from the database, unless the filter proves that there is none.</summary>
    /// <exception cref="CorruptKeyException">The search may have missed the record.</exception>
    public SizedRecord FindRecord(ReadSession session, Key key, int maxSizeBytes = int.MaxValue) => Find(
        Records, session.Records.Rows, (Table: session.Records, MaxSizeBytes: maxSizeBytes), key,
        static (query, key) => query.Table.FindUpTo(key, query.MaxSizeBytes)) ?? default;

    /// <summary>Reads a key's Paxos register from the database, unless the filter proves that there is none.</summary>
    /// <exception cref="CorruptKeyException">The search may have missed the register.</exception>
    public StoredRegister? FindRegister(ReadSession session, Key key) =>
        Find(Registers, session.Registers.Rows, session, key, static (session, key) => session.Registers.Find(key));

    /// <summary>Combines a receipt's ring position and request ID. The multiplier, 2^64 divided by the golden ratio, mixes bits.</summary>
    public static ulong HashOf(ReceiptKey key) => key.RingPosition ^ unchecked(key.RequestId * 0x9E3779B97F4A7C15);

    private T? Find<TState, T>(RowFilter filter, PartitionedRows rows, TState state, Key key, Func<TState, Key, T?> search)
    {
        if (!filter.MayContain(key.RingPosition))
        {
            return default;
        }

        Interlocked.Increment(ref _searchCount);
        if (search(state, key) is { } found)
        {
            return found;
        }

        filter.CountFutileLookup();

        // The row can exist now, if a concurrent repair has put it back in order.
        return rows.IsAbsent(key) ? default : search(state, key);
    }
}
