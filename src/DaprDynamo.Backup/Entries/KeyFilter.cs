using DaprDynamo.Client.Keys;

namespace DaprDynamo.Backup.Entries;

/// <summary>Selects the keys that have one of several prefixes, except those that have one of several others.</summary>
/// <param name="prefixes">The prefixes of the keys; none for all keys.</param>
public sealed class KeyFilter(params IReadOnlyList<string> prefixes)
{
    /// <summary>The prefixes in the order of their keys, without those that another one covers.</summary>
    public IReadOnlyList<string> Prefixes { get; } = prefixes.Count == 0
        ? [""]
        : [.. prefixes.Distinct().Where(each => !prefixes.Any(other => other != each && Has(each, other))).Order(KeyOrder.Instance)];

    /// <summary>The prefixes of the keys that are left out.</summary>
    public IReadOnlyList<string> ExcludedPrefixes { get; init; } = [];

    /// <summary>Returns the one of the <see cref="Prefixes"/> that selects a key; null if the key is not selected.</summary>
    public string? FindPrefixOf(string key) =>
        ExcludedPrefixes.Any(excluded => Has(key, excluded)) ? null : Prefixes.FirstOrDefault(prefix => Has(key, prefix));

    /// <summary>Returns the prefixes of the selected keys that also have another prefix.</summary>
    internal List<string> Within(string outer) =>
        Prefixes.Any(prefix => Has(outer, prefix)) ? [outer] : [.. Prefixes.Where(prefix => Has(prefix, outer))];

    private static bool Has(string key, string prefix) => key.StartsWith(prefix, StringComparison.Ordinal);
}
