using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Log;

/// <summary>Everything that one commit writes, atomically.</summary>
/// <param name="Keys">The changed records and Paxos registers, by key.</param>
/// <param name="Receipts">The new receipts.</param>
/// <param name="Counts">The store's record counts after the commit.</param>
internal readonly record struct LogChanges(Dictionary<Key, CachedKeyState> Keys, List<StoredReceipt> Receipts, RecordCounts Counts)
{
    /// <summary>The estimated number of bytes by which the changed records enlarge the database; negative if they free space.</summary>
    public long GrowthSizeBytes { get; init; }

    /// <summary>The use with the least right to the disk's reserve, among the commit's changes.</summary>
    public SpaceUse SpaceUse { get; init; }

    /// <summary>The memtable of the log to which the commit is appended; null to encode all records in full.</summary>
    public MemTable? Logged { get; init; }

    /// <summary>Writes this commit's changes directly to the SQLite database, bypassing the store's write-ahead log.</summary>
    public void WriteTo(WriteSession session)
    {
        session.ProtectDiskReserve(SpaceUse);
        session.WriteRecordsAndRegisters(Keys, Counts);
        session.WriteKeyIndex(Keys);
        session.PutReceipts(Receipts);
    }
}
