using DaprDynamo.Backup.Usage;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>The filter of a key listing. A key must meet all of its conditions.</summary>
public sealed record KeyQuery
{
    /// <summary>The filter that accepts all keys.</summary>
    public static KeyQuery All { get; } = new();

    /// <summary>The required prefix; empty for all keys.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Text that the key must contain, ignoring case; empty for all keys.</summary>
    public string Search { get; init; } = "";

    /// <summary>Whether to list only keys that have siblings.</summary>
    public bool ConflictsOnly { get; init; }

    /// <summary>Whether to list only keys whose replicas differ.</summary>
    public bool DivergentReplicasOnly { get; init; }

    /// <summary>The delimiters of folders; null to list every key. They exclude filters, because folders are not searched.</summary>
    internal FolderDelimiters? Delimiters { get; init; }

    /// <summary>Whether any condition other than the prefix is set.</summary>
    public bool HasFilterBeyondPrefix => Search.Length > 0 || ConflictsOnly || DivergentReplicasOnly;

    /// <summary>Whether a key matches the prefix and the search text.</summary>
    public bool MatchesPrefixAndSearch(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return key.StartsWith(Prefix, StringComparison.Ordinal)
            && (Search.Length == 0 || key.Contains(Search, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>
    /// Whether a key meets all conditions except <see cref="DivergentReplicasOnly"/>, which requires reading its replicas.
    /// </summary>
    public bool Accepts(ListedKeyResponse listed)
    {
        ArgumentNullException.ThrowIfNull(listed);
        return MatchesPrefixAndSearch(listed.Key) && (!ConflictsOnly || listed.Siblings > 1);
    }

    /// <summary>Returns the folder that stands for a key with the prefix; null if the key is listed itself.</summary>
    internal string? FolderOf(string key) =>
        key.StartsWith(Prefix, StringComparison.Ordinal) && Delimiters?.FindFolderEnd(key, Prefix.Length) is { } end ? key[..end] : null;
}
