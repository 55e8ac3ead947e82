namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Measures how similar two names are, so that an error about a misspelled name can suggest the right one.</summary>
public static class EditDistance
{
    /// <summary>
    /// Returns the Damerau-Levenshtein distance (optimal string alignment), ignoring case. Inserting, deleting or replacing a letter counts
    /// as one edit, and so does swapping two adjacent letters.
    /// </summary>
    /// <exception cref="ArgumentNullException">A name is null.</exception>
    public static int Between(string left, string right)
    {
        ArgumentNullException.ThrowIfNull(left);
        ArgumentNullException.ThrowIfNull(right);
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
