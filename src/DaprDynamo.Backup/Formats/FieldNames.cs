namespace DaprDynamo.Backup.Formats;

/// <summary>Matches a name that the user typed with the columns or properties of a file, which may spell it differently.</summary>
internal static class FieldNames
{
    /// <summary>Returns whether two names differ at most in case, white space, underscores and hyphens.</summary>
    internal static bool AreSimilar(string first, string second) =>
        Normalize(first) is { Length: > 0 } normalized ? normalized == Normalize(second) : first == second;

    /// <summary>Returns the indexes of the names that equal a name or, if there is none, of the similar ones.</summary>
    internal static IReadOnlyList<int> FindAll(IReadOnlyList<string> names, string wanted)
    {
        var indexes = Enumerable.Range(0, names.Count);
        List<int> equal = [.. indexes.Where(index => names[index] == wanted)];
        return equal.Count > 0 ? equal : [.. indexes.Where(index => AreSimilar(wanted, names[index]))];
    }

    private static string Normalize(string name) =>
        string.Concat(name.Where(letter => !char.IsWhiteSpace(letter) && letter is not ('_' or '-' or '\uFEFF'))).ToUpperInvariant();
}
