using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Tool.CommandLine;

/// <summary>Suggests corrections for misspelled commands and options. System.CommandLine does that only when a parse fails.</summary>
internal static class SpellingSuggester
{
    private const int MaxEdits = 2;

    // The minimum length of a typed word that may be MaxEdits edits away from the suggested name. Shorter words are allowed fewer edits,
    // because they would otherwise match almost any name.
    private const int MinLengthForMaxEdits = 5;
    private const int MinAbbreviationLength = 3;

    /// <summary>Returns the most similar name, ignoring case and leading hyphens; null if no name is similar.</summary>
    internal static string? FindClosest(string typed, IEnumerable<string> names)
    {
        var word = Normalize(typed);
        var maxEdits = word.Length >= MinLengthForMaxEdits ? MaxEdits : 1;
        return names
            .Where(name => EditDistance.Between(word, Normalize(name)) <= maxEdits || IsAbbreviation(word, Normalize(name)))
            .MinBy(name => EditDistance.Between(word, Normalize(name)));
    }

    private static string Normalize(string name) => name.TrimStart('-').ToUpperInvariant();

    private static bool IsAbbreviation(string word, string name) =>
        word.Length >= MinAbbreviationLength && name.StartsWith(word, StringComparison.Ordinal);
}
