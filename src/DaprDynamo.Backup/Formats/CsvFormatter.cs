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
    private static readonly CsvWriterOptions Options = new() { WriteByteOrderMark = true, Quoting = CsvQuoting.WhenNeededOrWhitespace };
    private static readonly string[] JsonColumns = [ExportColumns.ValueJson, ExportColumns.ExpiresAt, ExportColumns.SiblingsJson];

    private readonly IReadOnlyList<string> _columns;
    private readonly HashSet<string> _unusedColumns;
    private readonly CsvWriter _csv;
    private bool _isEmpty = true;

    /// <param name="buffer">Receives the text.</param>
    /// <param name="columns">The properties that become columns; empty to write whole values as JSON.</param>
    /// <exception cref="ExportException">A column would have the same name as the key column.</exception>
    internal CsvFormatter(MemoryStream buffer, IReadOnlyList<string> columns)
    {
        if (columns.Contains(ExportColumns.Key))
        {
            throw new ExportException($"The first column is always '{ExportColumns.Key}', so no other column can have that name.");
        }

        _columns = columns;
        _unusedColumns = [.. columns];
        _csv = CsvWriter.Create(buffer, Options, leaveOpen: true);
        WriteRow(ExportColumns.Key, columns.Count > 0 ? columns : JsonColumns);
    }

    public void Write(Entry entry)
    {
        WriteRow(entry.Key, _columns.Count > 0 ? SelectCells(entry) : ToJsonCells(entry));
        _isEmpty = false;
    }

    public void Complete()
    {
        if (!_isEmpty && _unusedColumns.Count > 0)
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

    private void WriteRow(string key, IReadOnlyList<string> cells)
    {
        _csv.WriteField(FormulaGuard.Add(key, isFirstInRow: true));
        foreach (var cell in cells)
        {
            _csv.WriteField(FormulaGuard.Add(cell, isFirstInRow: false));
        }

        _csv.EndRecord();
    }
}
