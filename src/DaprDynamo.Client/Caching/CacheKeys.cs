using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Caching;

/// <summary>
/// Maps cache keys, which have no length limit, to keys of the store. Entries outlive releases, so the mapping must not change.
/// </summary>
internal static class CacheKeys
{
    private const string HashedKeyPrefix = "sha256/";

    /// <summary>Returns a cache's own prefix. The encoding removes slashes and colons, so none begins with another.</summary>
    /// <param name="application">The name of the application.</param>
    /// <param name="serviceKey">Empty for the default cache.</param>
    internal static string DefaultPrefixOf(string application, string serviceKey) => serviceKey.Length == 0
        ? $"cache/{Uri.EscapeDataString(application)}/"
        : $"cache/{Uri.EscapeDataString(application)}:{Uri.EscapeDataString(serviceKey)}/";

    /// <summary>
    /// Returns the store key for a cache key: the prefix followed by the cache key or, if that would be too long for the store, by the
    /// cache key's SHA-256 hash.
    /// </summary>
    /// <exception cref="ArgumentException">The key contains an unpaired surrogate.</exception>
    internal static string StoreKeyOf(string prefix, string key)
    {
        return KeyAddress.ValidateAndCountUtf8Bytes(prefix) + KeyAddress.ValidateAndCountUtf8Bytes(key) <= KeyApi.MaxKeySizeBytes
            ? prefix + key
            : prefix + HashedKeyPrefix + Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(key))).ToLowerInvariant();
    }
}
