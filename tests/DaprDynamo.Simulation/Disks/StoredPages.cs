using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage;

namespace DaprDynamo.Simulation.Disks;

/// <summary>Reads a disk's contents synchronously for checkers and tests, bypassing simulated latency and faults.</summary>
internal static class StoredPages
{
    internal static IReadOnlyList<KeyValuePair<Key, StoredRecord>> RecordsOf(MemoryRecordStore store, int partition) =>
        ReadAll<KeyValuePair<Key, StoredRecord>>(
            all => store.ReadPageAsync(partition, all.LastOrDefault().Key, int.MaxValue, CancellationToken.None));

    internal static IReadOnlyList<KeyValuePair<Key, StoredRegister>> RegistersOf(MemoryRecordStore store, int partition) =>
        ReadAll<KeyValuePair<Key, StoredRegister>>(
            all => store.ReadRegistersAsync(partition, all.LastOrDefault().Key, int.MaxValue, CancellationToken.None));

    internal static IReadOnlyList<Hint> HintsFor(MemoryRecordStore store, string ownerId) =>
        ReadAll<Hint>(all => store.ReadHintsAsync(ownerId, all.LastOrDefault()?.Sequence ?? 0, int.MaxValue, CancellationToken.None));

    internal static IEnumerable<string> OwnersOf(MemoryRecordStore store) =>
        ResultOf(store.CountHintsAsync(CancellationToken.None)).Keys.Order(StringComparer.Ordinal);

    internal static StoredRecord? RecordOf(MemoryRecordStore store, Key key) => ResultOf(store.ReadAsync(key, CancellationToken.None));

    /// <summary>Returns the record of the key's accepted but uncommitted proposal; empty if there is none.</summary>
    internal static DottedVersionVectorSet ProposedRecordOf(MemoryRecordStore store, Key key) =>
        RegisterOf(store, key).Accepted?.NewRecord ?? DottedVersionVectorSet.Empty;

    /// <summary>Returns the key's register; an empty one if it is missing or corrupt.</summary>
    internal static Register RegisterOf(MemoryRecordStore store, Key key) =>
        ResultOf(store.ReadRegisterAsync(key, CancellationToken.None)) is { Bytes.IsEmpty: false } stored
            ? RegisterCodec.Decode(stored.Bytes)
            : Register.Empty;

    // Returns the result of an in-memory store's call, which always completes synchronously.
    internal static T ResultOf<T>(ValueTask<T> answer) => answer.AsTask().GetAwaiter().GetResult();

    internal static IReadOnlyList<StoredReceipt> ReceiptsOf(IRecordStore store) =>
        ResultOf(store.Receipts.ReadPageAsync(after: default, ulong.MaxValue, int.MaxValue, CancellationToken.None));

    private static List<T> ReadAll<T>(Func<List<T>, ValueTask<IReadOnlyList<T>>> readNextPage)
    {
        var all = new List<T>();
        while (ResultOf(readNextPage(all)) is { Count: > 0 } page)
        {
            all.AddRange(page);
        }

        return all;
    }
}
