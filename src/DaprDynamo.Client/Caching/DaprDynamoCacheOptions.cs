namespace DaprDynamo.Client.Caching;

/// <summary>The options of the distributed cache.</summary>
public sealed class DaprDynamoCacheOptions
{
    /// <summary>
    /// The prefix of all cache keys in the cluster. By default it is <c>cache/{application}/</c>, or
    /// <c>cache/{application}:{service key}/</c> for a keyed cache, with the host's <c>ApplicationName</c> and the key URL-encoded.
    /// Applications with the same prefix share their entries. If the prefix and a key together exceed 1,024 bytes of UTF-8, the entry is
    /// stored under the key <c>{prefix}sha256/{hash}</c>, where <c>{hash}</c> is the SHA-256 hash of the cache key.
    /// </summary>
    public string? KeyPrefix { get; set; }

    /// <summary>
    /// The service key of a client that was registered with <see cref="DaprDynamoClientExtensions.AddKeyedDaprDynamoClient"/>; null for the
    /// default client.
    /// </summary>
    public string? ClientKey { get; set; }
}
