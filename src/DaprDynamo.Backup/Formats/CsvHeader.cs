namespace DaprDynamo.Backup.Formats;

/// <summary>A column that becomes a JSON property.</summary>
/// <param name="Index">The column's index, counting from 0.</param>
/// <param name="Property">The property's name.</param>
/// <param name="Type">The type of the cells.</param>
/// <param name="IsOmittedIfEmpty">Whether an empty cell means that the property is absent.</param>
internal sealed record CsvField(int Index, string Property, CellType Type, bool IsOmittedIfEmpty = false);

/// <summary>
/// Decides from a header row and the options which columns hold the key, and what the others become. There are three kinds of table:
/// <list type="bullet">
/// <item>The user names the key's columns. The value is an object with all columns.</item>
/// <item>The table has the columns <c>key</c> and <c>value</c> or <c>valueJson</c>. Each row is an entry, as in a JSON export.</item>
/// <item>The table has <c>key</c> and other columns, as an export of selected columns does. The value is an object with the others.</item>
/// </list>
/// </summary>
internal sealed class CsvHeader
{
    private static readonly (string Column, string Property, CellType Type, bool IsOmittedIfEmpty)[] EntryColumns =
    [
        (ExportColumns.Key, "key", CellType.Text, false),
        ("value", "value", CellType.Text, false),
        (ExportColumns.ValueJson, "value", CellType.Json, true),
        (ExportColumns.ExpiresAt, "expiresAt", CellType.Text, true),
        (ExportColumns.SiblingsJson, "siblings", CellType.Json, true),
    ];

    private readonly long _line;
    private readonly ImportOptions _options;
    private readonly KeyPattern _key;

    // Every export has the column "key", and went through FormulaGuard. In other tables, an apostrophe is data.
    private readonly bool _mayBeExport;

    /// <exception cref="ImportException">A column is missing, repeated or ambiguous.</exception>
    internal CsvHeader(CsvRow row, ImportOptions options)
    {
        row.RequireMatchingQuotes(options.Names);
        _line = row.Line;
        _options = options;
        _mayBeExport = row.Cells.Contains(ExportColumns.Key);
        IsForSpreadsheet = !_mayBeExport && row.Cells.Contains(ConversionGuard.KeyHeader);
        Names = [.. row.Cells.Select(cell => RemoveGuards(cell).TrimStart('\uFEFF').Trim())];
        _key = KeyPattern.Parse(options.KeyField ?? ExportColumns.Key, Names);
        KeyIndexes = [.. _key.Paths.Select(name => IndexOf(name, options.Names.Key))];

        // An export never has whole values in a column named "value", so there it is a selected property.
        IsEntry = options.KeyField is null && options.Columns.Count == 0 && Names.Any(
            name => FieldNames.AreSimilar(ExportColumns.ValueJson, name) || (!IsForSpreadsheet && FieldNames.AreSimilar("value", name)));
        var fields = IsEntry ? [.. NamedColumns.Select(ToEntryField)] : SelectFields();
        if (fields.GroupBy(field => field.Property).FirstOrDefault(group => group.Count() > 1) is { } repeated)
        {
            throw Repeated([.. repeated.Select(field => field.Index)]);
        }

        Fields = ApplyTypes(fields);
    }

    /// <summary>The names of the columns. A column without a name has an empty one.</summary>
    internal IReadOnlyList<string> Names { get; }

    internal IReadOnlyList<int> KeyIndexes { get; }

    /// <summary>Whether the fields form an entry. Otherwise, they form the value.</summary>
    internal bool IsEntry { get; }

    /// <summary>Whether the cells went through <see cref="ConversionGuard"/>.</summary>
    internal bool IsForSpreadsheet { get; }

    internal IReadOnlyList<CsvField> Fields { get; }

    /// <summary>The index of the column with an entry's siblings; null if there is none.</summary>
    internal int? SiblingsIndex => IsEntry ? Fields.FirstOrDefault(column => column.Property == "siblings")?.Index : null;

    /// <inheritdoc cref="ImportCheck.OverwriteRefusal"/>
    internal string? OverwriteRefusal => IsEntry || (_options.KeyField is not null && !IsForSpreadsheet)
        ? null
        : "The table has the form of an export of some columns, so it would erase the other properties, the types and the expiries of "
            + "existing keys. To edit values in a table, export them without selecting columns."
            + (_options.KeyField is not null ? $" If it is a whole export, omit {_options.Names.Key}." : "")
            + (IsForSpreadsheet ? "" : $" If its rows are whole values, set {_options.Names.Key}.");

    private IEnumerable<int> NamedColumns => Enumerable.Range(0, Names.Count).Where(index => Names[index].Length > 0);

    /// <summary>Whether a table with these columns beside the key can pass for one of whole values.</summary>
    internal static bool CanPassForEntries(IReadOnlyList<string> columns)
    {
        List<string> properties =
            [.. columns.Select(name => Array.Find(EntryColumns, known => FieldNames.AreSimilar(known.Column, name)).Property)];
        return properties.Contains("value") && properties.TrueForAll(property => property is not null);
    }

    internal string KeyOf(string[] cells) => _key.Join(KeyIndexes.Select(index => cells[index]));

    /// <summary>Removes the apostrophes that an export added to a cell.</summary>
    internal string RemoveGuards(string cell) => this switch
    {
        { IsForSpreadsheet: true } => ConversionGuard.Remove(cell),
        { _mayBeExport: true } => FormulaGuard.Remove(cell),
        _ => cell,
    };

    /// <summary>Returns the property that a column becomes; null if no column is named.</summary>
    /// <exception cref="ImportException">The column is missing, or is not imported.</exception>
    internal string? PropertyOf(string? column, string option)
    {
        if (column is null)
        {
            return null;
        }

        var index = IndexOf(column, option);
        return Fields.FirstOrDefault(field => field.Index == index)?.Property
            ?? throw new ImportException(_line, $"{option} names {ImportMessage.Quote(column)}, but {_options.Names.Columns} omits it.");
    }

    private List<CsvField> SelectFields()
    {
        if (_options.Columns.Count > 0)
        {
            return [.. _options.Columns.Select(name => new CsvField(IndexOf(name, _options.Names.Columns), name, CellType.Text))];
        }

        var columns = NamedColumns.Where(index => _options.KeyField is not null || index != KeyIndexes[0]);
        return [.. columns.Select(index => new CsvField(index, Names[index], CellType.Text))];
    }

    private CsvField ToEntryField(int index)
    {
        var (column, property, type, isOmittedIfEmpty) =
            Array.Find(EntryColumns, known => FieldNames.AreSimilar(known.Column, Names[index]));
        return column is not null
            ? new CsvField(index, property, type, isOmittedIfEmpty)
            : throw new ImportException(
                _line,
                $"The table has keys and values, so the column {ImportMessage.Quote(Names[index])} would be lost. Delete it, or set "
                + $"{_options.Names.Key} to import each whole row as a value.")
            {
                KeyCandidates = [.. NamedColumns.Select(named => Names[named])],
            };
    }

    private List<CsvField> ApplyTypes(List<CsvField> fields)
    {
        var typed = new HashSet<int>();
        foreach (var (column, type) in _options.Types)
        {
            var index = IndexOf(column, _options.Names.Types);
            var position = fields.FindIndex(field => field.Index == index);
            var isConvertible = position >= 0 && (!IsEntry || FieldNames.AreSimilar("value", Names[index]));
            var isFirstMention = typed.Add(index);
            if (!isConvertible || !isFirstMention)
            {
                var reason = isConvertible ? "twice" : "although that column is not converted to a part of the value";
                throw new ImportException(_line, $"{_options.Names.Types} names {ImportMessage.Quote(column)} {reason}.");
            }

            fields[position] = fields[position] with { Type = type };
        }

        return fields;
    }

    private int IndexOf(string name, string option) => FieldNames.FindAll(Names, name) switch
    {
        [var index] => index,
        [] => throw new ImportException(
            _line,
            $"{option} names {ImportMessage.Quote(name)}, but the columns are "
            + $"{ImportMessage.QuoteAll([.. NamedColumns.Select(index => Names[index])])}."),
        var several => throw Repeated(several),
    };

    private ImportException Repeated(IReadOnlyList<int> indexes) => new(
        _line,
        $"Columns {indexes[0] + 1} and {indexes[1] + 1} both count as {ImportMessage.Quote(Names[indexes[0]])}. Rename or delete one.");
}
