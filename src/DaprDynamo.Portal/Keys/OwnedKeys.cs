using System.Runtime.InteropServices;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;

namespace DaprDynamo.Portal.Keys;

/// <summary>Counts the keys with an owner among those that a change would affect.</summary>
public sealed class OwnedKeys
{
    private readonly SortedDictionary<KeyOwner, long> _countByOwner = [];

    public IReadOnlyDictionary<KeyOwner, long> CountByOwner => _countByOwner;

    internal static KeyOwner? OwnerOf(string key, Versioned<JsonElement> current) => current.Exists
        ? KeyOwners.Of(key, JsonMarshal.GetRawUtf8Value(current.Siblings[^1]), expires: current.ExpiresAt is not null)
        : KeyOwners.Of(key);

    /// <summary>Counts listed keys. It reads only those values that could be locks: the small ones that expire.</summary>
    /// <exception cref="DaprDynamoException">A value cannot be read.</exception>
    internal static async Task<OwnedKeys> CountAsync(IEnumerable<ListedKeyResponse> keys, IStateSource source, CancellationToken stop)
    {
        var byNeed = keys.ToLookup(key => key is { ExpiresAt: not null, SizeBytes: <= KeyOwners.MaxLockValueSizeBytes }, key => key.Key);
        var read = await source.ReadAsync(
            [.. byNeed[true]],
            (key, value) => value.Exists ? KeyOwners.Of(key, value.Siblings[^1].Utf8.Span, expires: true) : null,
            stop);
        var owned = new OwnedKeys();
        foreach (var owner in byNeed[false].Select(key => KeyOwners.Of(key, json: [], expires: false)).Concat(read))
        {
            owned.Add(owner);
        }

        return owned;
    }

    /// <param name="owner">Null for a key without an owner, which is not counted.</param>
    internal void Add(KeyOwner? owner)
    {
        if (owner is { } known)
        {
            _countByOwner[known] = _countByOwner.GetValueOrDefault(known) + 1;
        }
    }
}
