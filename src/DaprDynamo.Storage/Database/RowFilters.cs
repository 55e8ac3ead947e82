using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>The <see cref="RowFilter"/> of each table in which lookups often find nothing.</summary>
internal sealed class RowFilters
{
    /// <summary>Contains the ring position of each record's key.</summary>
    public RowFilter Records { get; } = new();

    /// <summary>Contains the ring position of each Paxos register's key.</summary>
    public RowFilter Registers { get; } = new();

    /// <summary>Contains two hashes for each receipt: the ring position of its key, and <see cref="HashOf"/>.</summary>
    public RowFilter Receipts { get; } = new();

    /// <summary>Reads a key's record from the database, unless the filter proves that there is none.</summary>
    public StoredRecord? FindRecord(ReadSession session, Key key) =>
        Records.MayContain(key.RingPosition) ? CountIfAbsent(Records, session.Records.Find(key)) : null;

    /// <summary>Reads a key's Paxos register from the database, unless the filter proves that there is none.</summary>
    public StoredRegister? FindRegister(ReadSession session, Key key) =>
        Registers.MayContain(key.RingPosition) ? CountIfAbsent(Registers, session.Registers.Find(key)) : null;

    /// <summary>Combines a receipt's ring position and request ID. The multiplier, 2^64 divided by the golden ratio, mixes bits.</summary>
    public static ulong HashOf(ReceiptKey key) => key.RingPosition ^ unchecked(key.RequestId * 0x9E3779B97F4A7C15);

    private static T? CountIfAbsent<T>(RowFilter filter, T? row)
        where T : class
    {
        if (row is null)
        {
            filter.CountFutileLookup();
        }

        return row;
    }
}
