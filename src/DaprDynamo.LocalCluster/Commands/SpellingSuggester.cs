namespace DaprDynamo.LocalCluster.Commands;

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
            .Where(name => EditDistance(word, Normalize(name)) <= maxEdits || IsAbbreviation(word, Normalize(name)))
            .MinBy(name => EditDistance(word, Normalize(name)));
    }

    private static string Normalize(string name) => name.TrimStart('-').ToUpperInvariant();

    private static bool IsAbbreviation(string word, string name) =>
        word.Length >= MinAbbreviationLength && name.StartsWith(word, StringComparison.Ordinal);

    /// <summary>The Damerau-Levenshtein distance (optimal string alignment): swapping two adjacent letters counts as one edit.</summary>
    private static int EditDistance(string from, string to)
    {
        var distances = Enumerable.Range(0, from.Length + 1).Select(i => Enumerable.Range(i, to.Length + 1).ToArray()).ToArray();
        for (var i = 1; i <= from.Length; i++)
        {
            for (var j = 1; j <= to.Length; j++)
            {
                var substitution = distances[i - 1][j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
                var insertionOrDeletion = Math.Min(distances[i - 1][j], distances[i][j - 1]) + 1;
                distances[i][j] = Math.Min(substitution, insertionOrDeletion);
                if (i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1])
                {
                    distances[i][j] = Math.Min(distances[i][j], distances[i - 2][j - 2] + 1);
                }
            }
        }

        return distances[from.Length][to.Length];
    }
}
