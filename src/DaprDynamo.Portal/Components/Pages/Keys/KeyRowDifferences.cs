using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Keys;

/// <summary>Finds the characters that distinguish a row of the key list from the rows around it, so that truncation spares them.</summary>
/// <param name="rows">All rows, as they are displayed.</param>
internal sealed class KeyRowDifferences(IReadOnlyList<KeyRow> rows)
{
    // About as many rows as fit on a large screen. The rows are sorted, so the most similar names are among them.
    private const int ComparedRowsPerSide = 40;

    // The grid passes a row without its index. Lists with only short names never need it.
    private Dictionary<KeyRow, int>? _indexes;

    /// <summary>Returns the index at which a row's name first differs from each nearby name that may have the same visible end.</summary>
    internal IReadOnlyList<int> Find(KeyRow row)
    {
        var name = row.Name;
        if (name.Length <= KeyParts.MaxEndLength)
        {
            return [];
        }

        _indexes ??= new(rows.Select(KeyValuePair.Create), ReferenceEqualityComparer.Instance);
        var index = _indexes.GetValueOrDefault(row, rows.Count);
        var differences = new SortedSet<int>();
        for (var near = Math.Max(0, index - ComparedRowsPerSide); near < Math.Min(rows.Count, index + ComparedRowsPerSide + 1); near++)
        {
            var other = rows[near];
            if (other.Depth == row.Depth && other.Name != name && !KeyParts.HaveDifferentEnds(name, other.Name))
            {
                differences.Add(name.AsSpan().CommonPrefixLength(other.Name));
            }
        }

        return [.. differences];
    }
}
