using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Counts;

/// <summary>Ends a page at a number of entries or at <see cref="IRecordStore.MaxPageSizeBytes"/>, and reads no entry beyond it.</summary>
internal static class PageLimits
{
    public static List<KeyValuePair<Key, StoredRecord>> ToPage(this IEnumerable<KeyValuePair<Key, StoredRecord>> records, int limit) =>
        ToPage(records, limit, static pair => pair.Value.Versions.ValuesSizeBytes);

    public static List<KeyValuePair<Key, StoredRegister>> ToPage(this IEnumerable<KeyValuePair<Key, StoredRegister>> states, int limit) =>
        ToPage(states, limit, static pair => pair.Value.Bytes.Length);

    public static List<Hint> ToPage(this IEnumerable<Hint> hints, int limit) =>
        ToPage(hints, limit, static hint => hint.Record.Versions.ValuesSizeBytes);

    private static List<T> ToPage<T>(IEnumerable<T> entries, int limit, Func<T, long> sizeOf)
    {
        var page = new List<T>();
        var sizeBytes = 0L;
        foreach (var entry in entries)
        {
            page.Add(entry);
            sizeBytes += sizeOf(entry);
            if (page.Count == limit || sizeBytes >= IRecordStore.MaxPageSizeBytes)
            {
                break;
            }
        }

        return page;
    }
}
