using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.StateStore.Protocol;

namespace DaprDynamo.StateStore.State;

/// <summary>Checks a bulk get's size as each value arrives, so that a get of many large values never has them all in memory.</summary>
/// <param name="advice">The error message for a response that exceeds the <see cref="LoadLimit"/>.</param>
internal sealed class BulkGetMeter(BulkGetRequest request, string advice)
{
    private readonly Dictionary<string, KeyShare> _shareByKey = CountKeys(request);
    private long _totalBytes;

    /// <summary>Converts and counts a value. It replaces the key's earlier value, as when a workflow restarts during the read.</summary>
    /// <exception cref="Grpc.Core.RpcException">The value cannot be unpacked, or the response is too large.</exception>
    internal BulkGetItem ToCountedItem(string key, StateEntry entry)
    {
        var item = StateReader.ToItem(key, entry);
        var sizeBytes = StateReader.SizeOf(item);
        var earlier = _shareByKey[key];
        _shareByKey[key] = earlier with { ItemSizeBytes = sizeBytes };
        _totalBytes += (long)earlier.ItemCount * (sizeBytes - earlier.ItemSizeBytes);
        return _totalBytes <= LoadLimit.MaxSizeBytes ? item : throw StateErrors.ResponseTooLarge(advice);
    }

    private static Dictionary<string, KeyShare> CountKeys(BulkGetRequest request)
    {
        var shareByKey = new Dictionary<string, KeyShare>(request.Items.Count, StringComparer.Ordinal);
        foreach (var item in request.Items)
        {
            shareByKey[item.Key] = new(shareByKey.GetValueOrDefault(item.Key).ItemCount + 1, ItemSizeBytes: 0);
        }

        return shareByKey;
    }

    /// <param name="ItemCount">How often the request names the key.</param>
    private readonly record struct KeyShare(int ItemCount, int ItemSizeBytes);
}
