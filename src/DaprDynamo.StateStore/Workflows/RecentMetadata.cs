using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Reading;
using Microsoft.Extensions.Caching.Memory;

namespace DaprDynamo.StateStore.Workflows;

/// <summary>
/// Remembers the metadata keys that were read recently. Dapr reads one after each save, so the next save needs no read of its own. An
/// entry is only a guess for a conditional write, and never the result of a read. A missing one costs a read. Thread-safe.
/// </summary>
internal sealed class RecentMetadata : IDisposable
{
    private const int MaxSizeBytes = 4 * 1024 * 1024;
    private const int OverheadPerEntryBytes = 700;

    private readonly MemoryCache _cache = new(new MemoryCacheOptions { SizeLimit = MaxSizeBytes, CompactionPercentage = 0.25 });

    public void Dispose() => _cache.Dispose();

    /// <param name="client">Identifies the cluster.</param>
    internal void Remember(DaprDynamoClient client, string key, Versioned<RawJson> stored)
    {
        // Copy the values, because each can be a slice of a large batch's response, which must not stay in memory.
        RawJson[] values = [.. stored.Siblings.Select(static value => new RawJson(value.Utf8.ToArray()))];
        using var entry = _cache.CreateEntry((client, key));
        entry.Size = OverheadPerEntryBytes + (sizeof(char) * key.Length) + values.Sum(static value => (long)value.Utf8.Length);
        entry.Value = new Versioned<RawJson>(values, Clock: null, Coordinator: null) { ETag = stored.ETag };
    }

    /// <summary>Returns a guess and forgets it, because the write for which it is needed outdates it.</summary>
    /// <returns>Null if there is none.</returns>
    internal StoredMetadata? Take(DaprDynamoClient client, string key)
    {
        object cacheKey = (client, key);
        var stored = _cache.Get<Versioned<RawJson>>(cacheKey);
        _cache.Remove(cacheKey);
        return stored is null ? null : StoredMetadata.Of(stored);
    }
}
