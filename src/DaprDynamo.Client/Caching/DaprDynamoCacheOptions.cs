namespace DaprDynamo.Client.Caching;

/// <summary>Where a cache keeps its entries.</summary>
public sealed class DaprDynamoCacheOptions
{
    /// <summary>
    /// What the store's keys of all entries begin with. Applications that share a cluster need different ones, unless they share the
    /// entries too. If the prefix and a key together exceed 1,024 bytes of UTF-8, the entry is stored under the prefix, <c>sha256/</c> and
    /// the key's hash.
    /// </summary>
    public string KeyPrefix { get; set; } = "cache/";

    /// <summary>The key under which the client was added with <see cref="DaprDynamoClientExtensions.AddKeyedDaprDynamoClient"/>; null for the one without.</summary>
    public string? ClientKey { get; set; }
}
