namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Records which decimal marks the unambiguous numbers of each CSV column use, such as <c>0.5</c> or <c>12,5</c>. They decide whether
/// <c>1.234</c> in the same column is a fraction or a whole number. All passes over a file share one instance, because the deciding cell
/// may come last.
/// </summary>
internal sealed class DecimalMarkEvidence
{
    private readonly HashSet<(string Column, DecimalMark Mark)> _seen = [];
    private readonly HashSet<string> _queriedColumns = new(StringComparer.Ordinal);

    /// <summary>Whether a column got new evidence after one of its cells had needed it. The file must then be read again.</summary>
    internal bool HasLateEvidence { get; private set; }

    /// <summary>Records a number that is valid with only one mark.</summary>
    internal void Add(string column, DecimalMark mark)
    {
        var isNew = _seen.Add((column, mark));
        HasLateEvidence |= isNew && _queriedColumns.Contains(column);
    }

    /// <summary>Returns the marks that a column is known to use so far, and remembers that a cell depends on them.</summary>
    internal (bool HasPoint, bool HasComma) Query(string column)
    {
        _queriedColumns.Add(column);
        return (_seen.Contains((column, DecimalMark.Point)), _seen.Contains((column, DecimalMark.Comma)));
    }
}
