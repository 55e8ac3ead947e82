namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Measures how similar two names are, so that an error about a misspelled name can suggest the right one.</summary>
public static class EditDistance
{
    private const int MinAbbreviationLength = 3;

    /// <summary>Returns the name that a typed one most likely misspells or shortens, ignoring case and leading hyphens.</summary>
    /// <returns>Null if no name is similar.</returns>
    public static string? FindClosest(string typed, IEnumerable<string> names)
    {
        var word = typed.TrimStart('-');

        // Allow about one edit per three letters. With more, a short word would match almost any name.
        var maxEdits = Math.Max(1, (word.Length + 1) / 3);
        return names.Where(name => DistanceTo(name) <= maxEdits || Shortens(name)).MinBy(DistanceTo);

        int DistanceTo(string name) => Between(word, name.TrimStart('-'));

        bool Shortens(string name) =>
            word.Length >= MinAbbreviationLength && name.TrimStart('-').StartsWith(word, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>
    /// Returns the Damerau-Levenshtein distance (optimal string alignment), ignoring case. Inserting, deleting or replacing a letter counts
    /// as one edit, and so does swapping two adjacent letters.
    /// </summary>
    public static int Between(string left, string right)
    {
        var from = left.ToUpperInvariant();
        var to = right.ToUpperInvariant();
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
