using System.Text.Json;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>The values of several keys as of one moment.</summary>
public sealed class KeySnapshot
{
    private readonly IReadOnlyDictionary<string, Versioned<RawJson>> _reads;
    private readonly JsonSerializerOptions _json;

    internal KeySnapshot(IReadOnlyDictionary<string, Versioned<RawJson>> reads, JsonSerializerOptions json)
    {
        _reads = reads;
        _json = json;
    }

    /// <summary>Returns a key's values and version.</summary>
    /// <param name="key">One of the keys that were read.</param>
    /// <exception cref="ArgumentException">The key was not read.</exception>
    /// <exception cref="JsonException">A value is not a <typeparamref name="T"/>.</exception>
    public Versioned<T> Get<T>(string key)
    {
        if (!_reads.TryGetValue(key, out var read))
        {
            throw new ArgumentException($"The key '{key}' was not read. Add it to the keys that you pass to TransactAsync.", nameof(key));
        }

        return new([.. read.Siblings.Select(value => ValueJson.Deserialize<T>(key, value, _json))], read.Clock, read.Coordinator)
        {
            ETag = read.ETag,
            ExpiresAt = read.ExpiresAt,
        };
    }
}
