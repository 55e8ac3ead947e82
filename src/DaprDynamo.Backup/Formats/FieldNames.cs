namespace DaprDynamo.Backup.Formats;

/// <summary>Matches a name that the user typed with the columns or properties of a file, which may spell it differently.</summary>
internal static class FieldNames
{
    /// <summary>Returns whether two names differ at most in case, white space, underscores and hyphens.</summary>
    /// <remarks>It allocates nothing, because it runs for every property of a JSON file.</remarks>
    internal static bool AreSimilar(string first, string second)
    {
        var left = SkipIgnored(first);
        var right = SkipIgnored(second);
        if (left.IsEmpty)
        {
            return first == second;
        }

        while (!left.IsEmpty && !right.IsEmpty && char.ToUpperInvariant(left[0]) == char.ToUpperInvariant(right[0]))
        {
            left = SkipIgnored(left[1..]);
            right = SkipIgnored(right[1..]);
        }

        return left.IsEmpty && right.IsEmpty;
    }

    /// <summary>Returns the indexes of the names that equal a name or, if there is none, of the similar ones.</summary>
    internal static IReadOnlyList<int> FindAll(IReadOnlyList<string> names, string wanted)
    {
        var indexes = Enumerable.Range(0, names.Count);
        List<int> equal = [.. indexes.Where(index => names[index] == wanted)];
        return equal.Count > 0 ? equal : [.. indexes.Where(index => AreSimilar(wanted, names[index]))];
    }

    private static ReadOnlySpan<char> SkipIgnored(ReadOnlySpan<char> name)
    {
        while (name is [var letter, .. var rest] && (char.IsWhiteSpace(letter) || letter is '_' or '-' or '\uFEFF'))
        {
            name = rest;
        }

        return name;
    }
}
