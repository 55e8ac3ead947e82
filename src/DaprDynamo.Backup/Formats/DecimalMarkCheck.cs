namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Checks numbers such as <c>1.234</c>, which may be a fraction or a whole number. They are read as fractions, which is certain only if the
/// unambiguous numbers of their column, such as <c>0.5</c>, use that decimal mark and no other. The deciding cell may come last.
/// </summary>
internal sealed class DecimalMarkCheck
{
    private readonly HashSet<(string Column, DecimalMark Mark)> _shown = [];
    private readonly Dictionary<(string Column, DecimalMark Mark), (long Line, string Cell)> _firstAssumed = [];

    /// <summary>Records a number that is valid with only one mark.</summary>
    internal void Show(string column, DecimalMark mark) => _shown.Add((column, mark));

    /// <summary>Records a number that is valid with both marks, and was read with one.</summary>
    internal void Assume(string column, DecimalMark mark, long line, string cell) => _firstAssumed.TryAdd((column, mark), (line, cell));

    /// <summary>Call it after the last row.</summary>
    /// <exception cref="ImportException">A column does not confirm how one of its numbers was read.</exception>
    internal void Complete(ImportOptionNames names)
    {
        foreach (var ((column, mark), (line, cell)) in _firstAssumed.OrderBy(assumed => assumed.Value.Line))
        {
            var other = mark == DecimalMark.Point ? DecimalMark.Comma : DecimalMark.Point;
            if (!_shown.Contains((column, mark)) || _shown.Contains((column, other)))
            {
                throw new ImportException(
                    line,
                    $"{ImportMessage.Quote(cell)} in column {ImportMessage.Quote(column)} depends on the decimal mark. "
                    + $"Set {names.DecimalMark} to 'point' (1,234.5) or 'comma' (1.234,5).")
                {
                    Question = ImportQuestion.DecimalMark,
                };
            }
        }
    }
}
