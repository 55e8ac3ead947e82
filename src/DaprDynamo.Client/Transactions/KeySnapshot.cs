using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Updates;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>The values of several keys as of one moment.</summary>
public sealed class KeySnapshot
{
    private const string PlaceholderETag = "\"mock\"";

    private readonly IReadOnlyDictionary<string, Versioned<RawJson>> _reads;
    private readonly ValueJson _values;

    // What Get has returned, by key and by object. They are concurrent, because an asynchronous function may read concurrently.
    private readonly ConcurrentDictionary<string, ImmutableList<ValueRead>> _readsByKey = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<object, ValueRead> _readsByValue = new(ReferenceEqualityComparer.Instance);

    /// <summary>
    /// Creates a snapshot without keys, for a mock of <see cref="IDaprDynamoClient"/>. Add keys with <see cref="With{T}(string, T)"/>.
    /// </summary>
    /// <param name="json">The serializer options through which the values pass, as stored ones do; null for the client's default.</param>
    public KeySnapshot(JsonSerializerOptions? json = null)
        : this(new Dictionary<string, Versioned<RawJson>>(), json ?? ApiJson.Options)
    {
    }

    internal KeySnapshot(IReadOnlyDictionary<string, Versioned<RawJson>> reads, JsonSerializerOptions json)
    {
        _reads = reads;
        _values = ValueJson.For(json);
    }

    /// <summary>Returns a key's values and version.</summary>
    /// <param name="key">One of the keys that were read.</param>
    /// <exception cref="ArgumentException">The key was not read.</exception>
    /// <exception cref="JsonException">A value is not a <typeparamref name="T"/>.</exception>
    public Versioned<T> Get<T>(string key)
    {
        var read = GetRaw(key);
        IReadOnlyList<T> values = [.. read.Siblings.Select(value => _values.Deserialize<T>(key, value))];
        var typed = ValueRead.Of(key, values, read.Siblings, _values);
        _readsByKey.AddOrUpdate(key, [typed], (_, earlier) => earlier.Add(typed));
        if (values is [{ } only and not (string or ValueType)])
        {
            _readsByValue[only] = typed;
        }

        return new(values, read.Clock, read.Coordinator) { ETag = read.ETag, ExpiresAt = read.ExpiresAt };
    }

    /// <summary>Returns a copy of this snapshot in which a key has one value, and a placeholder ETag.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    public KeySnapshot With<T>(string key, T value) =>
        With(key, new Versioned<T>([value], Clock: null, Coordinator: null) { ETag = PlaceholderETag });

    /// <summary>Returns a copy of this snapshot in which a key has the given values, ETag and expiry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="read">What <see cref="Get{T}"/> returns for the key.</param>
    public KeySnapshot With<T>(string key, Versioned<T> read)
    {
        KeyAddress.ThrowIfInvalidKey(key);
        ArgumentNullException.ThrowIfNull(read);
        var reads = _reads.ToDictionary(StringComparer.Ordinal);
        reads[key] = new([.. read.Siblings.Select(_values.Serialize)], read.Clock, read.Coordinator)
        {
            ETag = read.ETag,
            ExpiresAt = read.ExpiresAt,
        };
        return new(reads, _values.Json);
    }

    /// <summary>Returns a copy of this snapshot in which a key was read, but has no value.</summary>
    /// <param name="key">The key.</param>
    public KeySnapshot WithMissing(string key) => With(key, new Versioned<RawJson>([], Clock: null, Coordinator: null));

    /// <returns>Null if the key was not read.</returns>
    internal Versioned<RawJson>? Find(string key) => _reads.GetValueOrDefault(key);

    /// <summary>Finds the read that a value is a change of: the one that returned this object, or else one of the replaced key.</summary>
    /// <param name="value">A value to write.</param>
    /// <param name="replacedKey">The key whose value it replaces; null if there is none.</param>
    internal ValueRead? FindOrigin(object? value, string? replacedKey)
    {
        var ofKey = replacedKey is null ? null : _readsByKey.GetValueOrDefault(replacedKey);
        return value is null ? null : _readsByValue.GetValueOrDefault(value) ?? ofKey?.FindLast(read => read.Type.IsInstanceOfType(value));
    }

    internal Versioned<RawJson> GetRaw(string key) => _reads.TryGetValue(key, out var read)
        ? read
        : throw new ArgumentException($"The key '{key}' was not read. Add it to the keys that you pass to TransactAsync.", nameof(key));
}
