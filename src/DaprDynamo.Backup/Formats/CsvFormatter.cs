using System.Buffers;
using System.Globalization;
using System.Text.Json;
using CsvHelper;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Writes entries as CSV (RFC 4180), one row per key. Every cell passes through <see cref="FormulaGuard"/>. The file starts with a byte
/// order mark, because Excel otherwise assumes the local code page.
/// </summary>
internal sealed class CsvFormatter : IExportFormatter
{
    // Excel's limits, beyond which it truncates a file. LibreOffice has as many rows, and larger cells.
    private const int MaxSpreadsheetRows = 1_048_576;
    private const int MaxSpreadsheetCellLength = 32_767;

    private static readonly CsvWriterOptions Options = new() { WriteByteOrderMark = true, Quoting = CsvQuoting.WhenNeededOrWhitespace };
    private static readonly string[] JsonColumns = [ExportColumns.ValueJson, ExportColumns.ExpiresAt, ExportColumns.SiblingsJson];

    private readonly IReadOnlyList<string> _columns;
    private readonly HashSet<string> _unusedColumns;
    private readonly CsvWriter _csv;
    private readonly bool _isForSpreadsheet;
    private long _keyCount;

    /// <param name="buffer">Receives the text.</param>
    /// <param name="columns">The properties that become columns; empty to write whole values as JSON.</param>
    /// <param name="isForSpreadsheet">Whether the cells also pass through <see cref="ConversionGuard"/>.</param>
    /// <exception cref="ExportException">An import would mistake the columns for those of the key or of whole values.</exception>
    internal CsvFormatter(MemoryStream buffer, IReadOnlyList<string> columns, bool isForSpreadsheet)
    {
        if (columns.Contains(ExportColumns.Key))
        {
            throw new ExportException($"The first column is always '{ExportColumns.Key}', so no other column can have that name.");
        }

        if (CsvHeader.CanPassForEntries(columns))
        {
            throw new ExportException(
                $"A table with only {ImportMessage.QuoteAll(columns)} beside the key would be imported as whole values, and erase the "
                + "other properties. Select one more column, or none.");
        }

        _columns = columns;
        _isForSpreadsheet = isForSpreadsheet;
        _unusedColumns = [.. columns];
        _csv = CsvWriter.Create(buffer, Options, leaveOpen: true);
        var names = columns.Count > 0 ? columns : JsonColumns;
        WriteRow([isForSpreadsheet ? ConversionGuard.KeyHeader : ExportColumns.Key, .. names.Select(GuardLaterCell)]);
    }

    public void Write(Entry entry)
    {
        var values = _columns.Count > 0 ? SelectCells(entry) : ToJsonCells(entry);
        string[] cells = [Guard(entry.Key, isFirstInRow: true), .. values.Select(GuardLaterCell)];
        _keyCount++;
        if (_isForSpreadsheet && FindSpreadsheetMisfit(entry.Key, cells) is { } misfit)
        {
            throw new ExportException($"{misfit} Choose a narrower prefix, plain CSV or another format.");
        }

        WriteRow(cells);
    }

    public void Complete()
    {
        if (_keyCount > 0 && _unusedColumns.Count > 0)
        {
            throw new ExportException($"No value has the property {ImportMessage.QuoteAll(_unusedColumns)}. Check the spelling and case.");
        }

        _csv.Flush();
    }

    public void Dispose() => _csv.Dispose();

    private static string[] ToJsonCells(Entry entry)
    {
        if (entry.Values is [var only])
        {
            var expiry = only.ExpiresAt?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture);
            return [only.Json.ToString(), expiry ?? "", ""];
        }

        var json = new ArrayBufferWriter<byte>();
        EntryJson.Write(entry, json);
        using var document = JsonDocument.Parse(json.WrittenMemory, ApiJson.DocumentOptions);
        return ["", "", document.RootElement.GetProperty("siblings").GetRawText()];
    }

    private static string ToCell(JsonElement property) => property.ValueKind switch
    {
        JsonValueKind.String => property.GetString()!,
        JsonValueKind.Null => "",
        _ => property.GetRawText(),
    };

    private string[] SelectCells(Entry entry)
    {
        const string Remedy = "Choose a narrower prefix, or export without selecting columns.";
        if (entry.Values is not [var only])
        {
            throw new ExportException($"The key {ImportMessage.Quote(entry.Key)} has several values, which do not fit one row. {Remedy}");
        }

        using var document = JsonDocument.Parse(only.Json.Utf8, ApiJson.DocumentOptions);
        if (document.RootElement.ValueKind != JsonValueKind.Object)
        {
            throw new ExportException($"The value of {ImportMessage.Quote(entry.Key)} is not an object, so it has no columns. {Remedy}");
        }

        var cells = new string[_columns.Count];
        for (var i = 0; i < cells.Length; i++)
        {
            var isPresent = document.RootElement.TryGetProperty(_columns[i], out var property);
            cells[i] = isPresent ? ToCell(property) : "";
            if (isPresent)
            {
                _unusedColumns.Remove(_columns[i]);
            }
        }

        return cells;
    }

    private string? FindSpreadsheetMisfit(string key, string[] cells)
    {
        if (_keyCount >= MaxSpreadsheetRows)
        {
            return $"A spreadsheet holds only {MaxSpreadsheetRows - 1:N0} keys.";
        }

        return Array.Exists(cells, cell => cell.Length > MaxSpreadsheetCellLength)
            ? $"The value of {ImportMessage.Quote(key)} exceeds the {MaxSpreadsheetCellLength:N0} characters of a spreadsheet's cell."
            : null;
    }

    private string Guard(string text, bool isFirstInRow) =>
        _isForSpreadsheet ? ConversionGuard.Add(text, isFirstInRow) : FormulaGuard.Add(text, isFirstInRow);

    private string GuardLaterCell(string text) => Guard(text, isFirstInRow: false);

    private void WriteRow(string[] cells)
    {
        foreach (var cell in cells)
        {
            _csv.WriteField(cell);
        }

        _csv.EndRecord();
    }
}
