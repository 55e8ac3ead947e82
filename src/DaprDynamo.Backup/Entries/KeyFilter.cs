namespace DaprDynamo.Backup.Entries;

/// <summary>Selects the keys that have a prefix, except those that have one of several other prefixes.</summary>
/// <param name="Prefix">The prefix of the keys; empty for all keys.</param>
public sealed record KeyFilter(string Prefix = "")
{
    /// <summary>The prefixes of the keys that are left out.</summary>
    public IReadOnlyList<string> ExcludedPrefixes { get; init; } = [];

    /// <summary>Returns whether a key is selected.</summary>
    public bool Includes(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return key.StartsWith(Prefix, StringComparison.Ordinal)
            && !ExcludedPrefixes.Any(excluded => key.StartsWith(excluded, StringComparison.Ordinal));
    }

    /// <summary>Returns the prefixes of the selected keys that also have another prefix.</summary>
    internal List<string> Within(string outer) => outer.StartsWith(Prefix, StringComparison.Ordinal) ? [outer]
        : Prefix.StartsWith(outer, StringComparison.Ordinal) ? [Prefix]
        : [];
}
