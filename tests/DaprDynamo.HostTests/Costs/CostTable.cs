using System.Globalization;

namespace DaprDynamo.HostTests.Costs;

/// <summary>Reads and writes costs as a text table. Lines that start with <c>#</c> are comments.</summary>
internal static class CostTable
{
    private const string OperationTitle = "Operation";
    private const int OperationWidth = 44;

    internal static string Header { get; } = FormatLine(OperationTitle, column => column.Title);

    internal static string Format(CostRow row) =>
        FormatLine(row.Operation, column => column.Of(row.Cost).ToString("N0", CultureInfo.InvariantCulture));

    internal static IEnumerable<string> Format(IEnumerable<CostRow> rows) => rows.Select(Format).Prepend(Header);

    internal static bool IsComment(string line) => line.StartsWith('#');

    /// <exception cref="FormatException">A line is neither a comment, the header nor a row.</exception>
    internal static List<CostRow> Parse(IEnumerable<string> lines) =>
        [.. lines.Where(line => line.Length > 0 && !IsComment(line) && line != Header).Select(ParseRow)];

    private static CostRow ParseRow(string line) =>
        line.Split('|', StringSplitOptions.TrimEntries) is [var operation, var messages, var fsyncs, var written, var allocated]
            ? new(operation, new(ParseCell(messages), ParseCell(fsyncs), ParseCell(written), ParseCell(allocated)))
            : throw new FormatException($"This line does not have the columns '{Header}': {line}");

    private static long ParseCell(string cell) => long.Parse(cell, NumberStyles.AllowThousands, CultureInfo.InvariantCulture);

    private static string FormatLine(string operation, Func<CostColumn, string> cellOf) => string.Join(
        " | ", Cost.Columns.Select(column => cellOf(column).PadLeft(column.Title.Length)).Prepend(operation.PadRight(OperationWidth)));
}
