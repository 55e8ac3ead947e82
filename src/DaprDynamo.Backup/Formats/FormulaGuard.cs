using System.Text.RegularExpressions;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Keeps a spreadsheet from running exported text as a formula (CSV injection), by inserting an apostrophe wherever a formula could start.
/// That is at the start of a cell, and also after a semicolon, tab or line break: a spreadsheet that expects another delimiter than the
/// comma ignores the quotes and starts a new cell there. Text that already has an apostrophe in such a place gets a second one, so
/// <see cref="Remove"/> always restores the original.
/// </summary>
public static partial class FormulaGuard
{
    private const string CellBoundary = @"(?<=^|[;\t\r\n])";

    // East Asian versions also accept the full-width signs.
    private const string Sign = @"[=+\-@\uFF1D\uFF0B\uFF0D\uFF20]";

    // Spreadsheets skip spaces and quotes before a formula.
    private const string Formula = $@"[ \u00A0""']*{Sign}";
    private const string ControlCharacter = @"[ \u00A0""']*[\t\r]";

    [GeneratedRegex($"{CellBoundary}(?={Formula})|^(?={ControlCharacter})")]
    private static partial Regex FormulaStart { get; }

    [GeneratedRegex($"{CellBoundary}'(?={Formula})|^'(?={ControlCharacter})")]
    private static partial Regex Guard { get; }

    [GeneratedRegex(@"^-[0-9]+(\.[0-9]+)?\z")]
    private static partial Regex NegativeNumber { get; }

    // Letters and digits are never delimiters, so a sign after one cannot start a cell.
    [GeneratedRegex($@"(?<![\p{{L}}\p{{N}}])(?={Sign}|[\t\r])", RegexOptions.CultureInvariant)]
    private static partial Regex FormulaStartAfterAnyDelimiter { get; }

    /// <summary>Guards a cell that is never imported again. It can therefore allow for any delimiter, such as a space.</summary>
    public static string AddForAnyDelimiter(string text) => FormulaStartAfterAnyDelimiter.Replace(text, "'");

    /// <summary>Guards a cell. A negative number is left alone, so that a spreadsheet can calculate with it.</summary>
    /// <param name="isFirstInRow">
    /// Whether the cell starts its row. It is then guarded even if it is a number, because a spreadsheet that does not split at commas
    /// joins it with the cells that follow.
    /// </param>
    internal static string Add(string text, bool isFirstInRow) =>
        !isFirstInRow && NegativeNumber.IsMatch(text) ? text : FormulaStart.Replace(text, "'");

    /// <summary>Removes the apostrophes that <see cref="Add"/> inserted.</summary>
    internal static string Remove(string cell) => cell.Contains('\'', StringComparison.Ordinal) ? Guard.Replace(cell, "") : cell;
}
