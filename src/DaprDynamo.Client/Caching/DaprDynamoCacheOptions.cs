namespace DaprDynamo.Client.Caching;

/// <summary>The options of the distributed cache.</summary>
public sealed class DaprDynamoCacheOptions
{
    /// <summary>
    /// The prefix of all cache keys in the cluster. The default is <c>cache/</c>, or <c>caches/{service key}/</c> for a keyed cache. Give
    /// each application its own prefix, unless the applications should share entries. If the prefix and a key together exceed 1,024 bytes
    /// of UTF-8, the entry is stored under the key <c>{prefix}sha256/{hash}</c>, where <c>{hash}</c> is the SHA-256 hash of the cache key.
    /// </summary>
    public string KeyPrefix { get; set; } = "cache/";

    /// <summary>
    /// The service key of a client that was registered with <see cref="DaprDynamoClientExtensions.AddKeyedDaprDynamoClient"/>; null for the
    /// default client.
    /// </summary>
    public string? ClientKey { get; set; }
}
