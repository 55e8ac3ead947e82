using System.Buffers;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Text;

namespace DaprDynamo.Backup.Formats;

/// <summary>Turns the rows below a header into entries. It reports every row whose cells might belong to other columns.</summary>
internal sealed partial class CsvRecordMapper
{
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = ApiJson.Encoder };
    private static readonly JsonDocumentOptions RecordOptions = new() { MaxDepth = KeyApi.MaxAnswerDepth };

    private readonly ArrayBufferWriter<byte> _json = new();
    private readonly ImportOptions _options;
    private readonly ImportNotes _notes;
    private readonly DecimalMarkCheck _decimalMarks = new();
    private readonly CellConverter _converter;
    private readonly EntryBuilder _builder;

    // The range of cell counts that a row may have. The first row can still change it.
    private int _minWidth;
    private int _maxWidth;
    private bool _isFirstRow = true;

    /// <exception cref="ImportException">The header does not fit the options.</exception>
    internal CsvRecordMapper(CsvLayout layout, ImportOptions options, ImportNotes notes)
    {
        _options = options;
        _notes = notes;
        Header = new CsvHeader(layout.Header, options);
        _converter = new CellConverter(options, _decimalMarks);
        var properties = options with
        {
            ValueField = Header.PropertyOf(options.ValueField, options.Names.Value),
            ExpiryField = Header.PropertyOf(options.ExpiryField, options.Names.Expiry),
        };
        _builder = new EntryBuilder(properties, notes);
        _minWidth = Array.FindLastIndex(layout.Header.Cells, name => name.Length > 0) + 1;
        _maxWidth = Header.Names.Count;
        foreach (var title in layout.Titles)
        {
            notes.Add(title.Line, $"Skipped, because it is above the header on line {layout.Header.Line}.");
        }

        var keyName = Header.Names[Header.KeyIndexes[0]];
        if (options is { KeyField: { } wanted, Columns.Count: 0 } && wanted != keyName && FieldNames.AreSimilar(wanted, keyName))
        {
            notes.Add(
                layout.Header.Line,
                $"The header writes {ImportMessage.Quote(wanted)} as {ImportMessage.Quote(keyName)}. "
                + $"Properties are named as in the header. To spell them differently, list them in {options.Names.Columns}.");
        }
    }

    internal CsvHeader Header { get; }

    [GeneratedRegex(@"^((grand|sub) ?)?totals?:?\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex TotalLabel { get; }

    // How spreadsheets save a number of more than 11 digits.
    [GeneratedRegex(@"^[0-9]([.,][0-9]+)?E\+0?(1[1-9]|[2-9][0-9])\z")]
    private static partial Regex RoundedNumber { get; }

    /// <summary>Maps a row that is not blank.</summary>
    /// <param name="isLast">Whether no other row with content follows.</param>
    internal ParsedRecord Map(CsvRow row, bool isLast)
    {
        var position = new RecordPosition(row.Line);
        AdaptToTrailingDelimiters(row);
        if ((FindLayoutProblem(row) ?? FindOversizedCell(row) ?? FindRowWithoutData(row, isLast)) is { } layoutProblem)
        {
            return ParsedRecord.Invalid(position, layoutProblem);
        }

        var cells = Array.ConvertAll(row.Cells, Header.RemoveGuards);
        if (_options.KeyField is not null && Header.KeyIndexes.Any(index => string.IsNullOrWhiteSpace(cells[index])))
        {
            return ParsedRecord.Invalid(position, Header.KeyIndexes.Count > 1 ? "A part of the key is empty." : "The key is empty.");
        }

        var key = Header.KeyOf(cells);
        AddNotes(row, cells, key);
        if (WriteFields(row.Line, cells) is { } cellProblem)
        {
            return ParsedRecord.Invalid(position, cellProblem);
        }

        if (Header.IsEntry)
        {
            return ParsedRecord.OfEntryJson(position, _json.WrittenSpan);
        }

        using var record = JsonDocument.Parse(_json.WrittenMemory, RecordOptions);
        return _builder.Build(position, key, record.RootElement);
    }

    /// <inheritdoc cref="DecimalMarkCheck.Complete"/>
    internal void Complete() => _decimalMarks.Complete(_options.Names);

    /// <summary>
    /// Accepts a delimiter after the last cell of every row, if the first row has one. Extra empty cells are not ignored in general,
    /// because an unquoted delimiter in a row with an empty last column looks the same.
    /// </summary>
    private void AdaptToTrailingDelimiters(CsvRow row)
    {
        if (_isFirstRow && row.Cells.Length == _maxWidth + 1 && row.Cells[^1].Length == 0)
        {
            _minWidth = _maxWidth = row.Cells.Length;
            _notes.Add(row.Line, "The row has one more cell than the header. That cell is empty, so it was ignored.");
        }

        _isFirstRow = false;
    }

    private string? FindLayoutProblem(CsvRow row)
    {
        var width = row.Cells.Length;
        if (width < _minWidth || width > _maxWidth)
        {
            var model = _maxWidth > Header.Names.Count ? "first row" : "header";
            var advice = width > _maxWidth ? " Put a cell that contains the delimiter in quotes." : "";
            return $"The row has {CountText.Of(width, "cell")}, but the {model} has {_maxWidth}.{advice}";
        }

        for (var index = HasRowNumber(row) ? 1 : 0; index < width; index++)
        {
            var isLeftOutOnPurpose = _options.Columns.Count > 0 && index < _minWidth && index < Header.Names.Count;
            var hasName = index < Header.Names.Count && Header.Names[index].Length > 0;
            if (row.Cells[index].Length > 0 && !hasName && !isLeftOutOnPurpose)
            {
                return $"{ImportMessage.Quote(row.Cells[index])} is in column {index + 1}, which has no name. "
                    + $"Name the column, or list the columns to import in {_options.Names.Columns}.";
            }
        }

        return null;
    }

    /// <summary>Whether the row starts with a number in a column without a name, as pandas and R write it by default.</summary>
    private bool HasRowNumber(CsvRow row) => Header.Names[0].Length == 0 && row.Cells[0].Length > 0 && row.Cells[0].All(char.IsAsciiDigit);

    private string? FindOversizedCell(CsvRow row)
    {
        if (!row.OversizedCells.Any(index => Header.KeyIndexes.Contains(index) || Header.Fields.Any(field => field.Index == index)))
        {
            return null;
        }

        return Header.SiblingsIndex is { } siblings && row.OversizedCells.Contains(siblings)
            ? $"The row has more than {RecordSizeLimit.ForSiblingsCell} in '{ExportColumns.SiblingsJson}'. One write cannot set that much."
            : $"The row is larger than {RecordSizeLimit.ForRecords}, but a value can have at most {_options.MaxValueSizeBytes:N0} bytes.";
    }

    private string? FindRowWithoutData(CsvRow row, bool isLast)
    {
        var key = row.Cells[Header.KeyIndexes[0]];
        if (LooksLikeKeyColumnName(key) && Header.Names.Zip(row.Cells).All(pair => FieldNames.AreSimilar(pair.First, pair.Second)))
        {
            return "The row repeats the header.";
        }

        return isLast && _options.KeyField is not null && TotalLabel.IsMatch(key) && Header.Fields.Any(IsEmpty)
            ? $"The last row has the key {ImportMessage.Quote(key)}, so it looks like a total. Delete it, or move it up if it is data."
            : null;

        bool IsEmpty(CsvField field) => row.Cells[field.Index].Length == 0;
    }

    private bool LooksLikeKeyColumnName(string key) =>
        key.AsSpan().TrimStart('\uFEFF').Equals(Header.Names[Header.KeyIndexes[0]], StringComparison.OrdinalIgnoreCase);

    private void AddNotes(CsvRow row, string[] cells, string key)
    {
        if (row.IsTrimmed)
        {
            _notes.Add(row.Line, "Spaces around a cell were removed. To keep them, put the cell in quotes.");
        }

        // In a table that was written by hand, the apostrophe may be data.
        var isCertainlyExport = Header.IsForSpreadsheet || Header.Names.Contains(ExportColumns.ValueJson);
        if (!isCertainlyExport && !cells.AsSpan().SequenceEqual(row.Cells))
        {
            _notes.Add(row.Line, "An apostrophe before =, +, - or @ was removed, because an export adds it to disable formulas.");
        }

        if (_options.Columns.Count == 0 && HasRowNumber(row))
        {
            _notes.Add(row.Line, "The first column has no name, so it was skipped as a row number. To import it, give it a name.");
        }

        if (_options.KeyField is not null && cells.Contains(CellConverter.SqlNull))
        {
            _notes.Add(
                row.Line,
                @"\N suggests the text format of PostgreSQL or MySQL. It stays as it is in string columns, and so do escapes such as \t. "
                + "If they matter, export the table as CSV.");
        }

        if (key.StartsWith("ObjectId(", StringComparison.Ordinal))
        {
            _notes.Add(row.Line, "The key has the form ObjectId(...), as in mongoexport's CSV. Its JSON would give the bare ID.");
        }

        // In a column of numbers or JSON, this form is ordinary notation.
        var textColumns = Header.KeyIndexes.Concat(Header.Fields.Where(field => field.Type == CellType.Text).Select(field => field.Index));
        foreach (var index in textColumns.Where(index => RoundedNumber.IsMatch(row.Cells[index])).Take(1))
        {
            _notes.AddLoss(
                row.Line,
                $"Column {ImportMessage.Quote(Header.Names[index])} has a cell of the form 1.23E+11, so a spreadsheet has rounded a long "
                + "number. Format the column as text, and save the original digits.");
        }

        if (LooksLikeKeyColumnName(key))
        {
            _notes.Add(row.Line, "The key equals the name of its column. If this row is the header, delete the lines above it.");
        }
    }

    /// <summary>Writes the fields as a JSON object. It converts every cell, because each may show its column's decimal mark.</summary>
    /// <returns>The problem with the first cell that does not have its column's type; null if there is none.</returns>
    private string? WriteFields(long line, string[] cells)
    {
        _json.ResetWrittenCount();
        using var json = new Utf8JsonWriter(_json, WriterOptions);
        json.WriteStartObject();
        string? firstProblem = null;
        foreach (var field in Header.Fields.Where(field => !field.IsOmittedIfEmpty || cells[field.Index].Length > 0))
        {
            json.WritePropertyName(field.Property);
            var problem = _converter.Write(json, line, Header.Names[field.Index], cells[field.Index], field.Type);
            firstProblem ??= problem;
        }

        json.WriteEndObject();
        return firstProblem;
    }
}
