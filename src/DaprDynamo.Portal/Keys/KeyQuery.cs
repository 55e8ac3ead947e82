using System.Text.RegularExpressions;
using DaprDynamo.Backup.Usage;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>The filter of a key listing. A key must meet all of its conditions.</summary>
public sealed partial record KeyQuery
{
    /// <summary>The filter that accepts all keys.</summary>
    public static KeyQuery All { get; } = new();

    /// <summary>The required prefix; empty for all keys.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>
    /// Text that the key must contain, ignoring case; empty for all keys. As in Redis, <c>*</c> matches any text, and <c>\*</c> only an
    /// asterisk.
    /// </summary>
    public string Search { get; init; } = "";

    /// <summary>
    /// The JSONPath filter that a value must match; empty for all keys. It can hold personal data, so it belongs in no URL of a page, and
    /// in no log.
    /// </summary>
    public string ValueFilter { get; init; } = "";

    /// <summary>Whether to list only keys that have siblings.</summary>
    public bool ConflictsOnly { get; init; }

    /// <summary>Whether to list only keys whose replicas differ.</summary>
    public bool DivergentReplicasOnly { get; init; }

    /// <summary>Whether the keys are in descending order. That excludes folders.</summary>
    public bool IsReversed { get; init; }

    internal ListingOrder Order => ListingOrder.Of(IsReversed);

    /// <summary>The delimiters of folders; null to list every key. They exclude filters, because folders are not searched.</summary>
    internal FolderDelimiters? Delimiters { get; init; }

    /// <summary>Whether any condition other than the prefix is set.</summary>
    public bool HasFilterBeyondPrefix => HasValueFilter || HasFilterInPortal;

    internal bool HasValueFilter => ValueFilter.Length > 0;

    /// <summary>Whether any condition is set that the nodes do not evaluate.</summary>
    internal bool HasFilterInPortal => Search.Length > 0 || ConflictsOnly || DivergentReplicasOnly;

    /// <summary>The literal texts before, between and after the wildcards of the search. There is at least one.</summary>
    internal string[] SearchParts => Array.ConvertAll(Wildcard.Split(Search), part => part.Replace(@"\*", "*", StringComparison.Ordinal));

    [GeneratedRegex(@"(?<!\\)\*")]
    private static partial Regex Wildcard { get; }

    /// <summary>Whether a key matches the prefix and the search text.</summary>
    public bool MatchesPrefixAndSearch(string key)
    {
        return Matches(key, SearchParts);
    }

    /// <summary>Returns what is wrong with the value filter, and at which character; null if it is valid or empty.</summary>
    internal string? FindValueFilterError()
    {
        try
        {
            _ = HasValueFilter ? Core.Filtering.ValueFilter.Parse(ValueFilter) : null;
            return null;
        }
        catch (FormatException invalid)
        {
            return invalid.Message;
        }
    }

    /// <summary>
    /// Returns the keys that meet all conditions except <see cref="DivergentReplicasOnly"/> and <see cref="ValueFilter"/>, which require
    /// reading them.
    /// </summary>
    internal IEnumerable<ListedKeyResponse> Filter(IEnumerable<ListedKeyResponse> keys)
    {
        var parts = SearchParts;
        return keys.Where(listed => Matches(listed.Key, parts) && (!ConflictsOnly || listed.Siblings > 1));
    }

    /// <summary>Returns the folder that stands for a key with the prefix; null if the key is listed itself.</summary>
    internal string? FolderOf(string key) =>
        key.StartsWith(Prefix, StringComparison.Ordinal) && Delimiters?.FindFolderEnd(key, Prefix.Length) is { } end ? key[..end] : null;

    // The first occurrence of a part leaves the most room for the others, so no pattern can cause backtracking.
    private static bool ContainsInOrder(ReadOnlySpan<char> key, string[] parts)
    {
        foreach (var part in parts)
        {
            var index = key.IndexOf(part, StringComparison.OrdinalIgnoreCase);
            if (index < 0)
            {
                return false;
            }

            key = key[(index + part.Length)..];
        }

        return true;
    }

    private bool Matches(string key, string[] searchParts) =>
        key.StartsWith(Prefix, StringComparison.Ordinal) && ContainsInOrder(key, searchParts);
}
