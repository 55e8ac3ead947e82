using DaprDynamo.Backup.Formats;

namespace DaprDynamo.Portal.Transfers;

/// <summary>The options of an import, as the user has typed them. An empty text leaves the option unset.</summary>
public sealed record ImportForm
{
    private static readonly (string Label, string Name)[] UsualEncodings =
    [
        ("Western European", "windows-1252"), ("Central European", "windows-1250"), ("Cyrillic", "windows-1251"),
        ("Japanese", "shift_jis"), ("Simplified Chinese", "gbk"), ("Korean", "euc-kr"), ("UTF-16", "utf-16"),
    ];

    /// <summary>The labels of the fields, which messages refer to.</summary>
    internal static ImportOptionNames Labels { get; } = new(
        "Key field", "Prefix to add", "Encoding", "Delimiter", "Columns to import", "Column types", "Decimal mark",
        "Value field", "Expiry field", "Records path", "Decode from base64", "Quotes around cells", "Accept the loss");

    /// <inheritdoc cref="ImportOptions.KeyField"/>
    public string KeyField { get; init; } = "";

    /// <inheritdoc cref="ImportOptions.ValueField"/>
    public string ValueField { get; init; } = "";

    /// <inheritdoc cref="ImportOptions.ExpiryField"/>
    public string ExpiryField { get; init; } = "";

    /// <inheritdoc cref="ImportOptions.RecordsPath"/>
    public string RecordsPath { get; init; } = "";

    /// <summary>The text for <see cref="ImportOptionParser.ParseBase64Parts"/>.</summary>
    public string Base64 { get; init; } = "";

    /// <inheritdoc cref="ImportOptions.Prefix"/>
    public string Prefix { get; init; } = "";

    /// <summary>The text for <see cref="ImportOptionParser.ParseTypes"/>.</summary>
    public string Types { get; init; } = "";

    /// <summary>The text for <see cref="ImportOptionParser.ParseColumns"/>.</summary>
    public string Columns { get; init; } = "";

    /// <summary>The text for <see cref="ImportOptionParser.ParseDecimalMark"/>.</summary>
    public string DecimalMark { get; init; } = "";

    /// <summary>The text for <see cref="ImportOptionParser.ParseDelimiter"/>.</summary>
    public string Delimiter { get; init; } = "";

    /// <summary>The text for <see cref="ImportOptionParser.ParseQuotes"/>.</summary>
    public string Quotes { get; init; } = "";

    /// <summary>The text for <see cref="ImportOptionParser.ParseEncoding"/>.</summary>
    public string Encoding { get; init; } = "";

    /// <inheritdoc cref="ImportOptions.AllowsLoss"/>
    public bool AllowsLoss { get; init; }

    /// <summary>The prefix of the keys to restore from a backup; empty for all keys. A backup uses no other option.</summary>
    public string RestoredPrefix { get; init; } = "";

    /// <summary>Returns the usual answers to a question, each with its label and the form that it leads to.</summary>
    internal IReadOnlyList<(string Label, ImportForm Form)> AnswersTo(ImportQuestion? question) => question switch
    {
        ImportQuestion.Encoding => [.. UsualEncodings.Select(usual => (usual.Label, this with { Encoding = usual.Name }))],
        ImportQuestion.DecimalMark =>
        [
            ("Decimal point: 1,234.5", this with { DecimalMark = "point" }),
            ("Decimal comma: 1.234,5", this with { DecimalMark = "comma" }),
        ],
        ImportQuestion.Quotes =>
            [("Quotes enclose cells", this with { Quotes = "double" }), ("Quotes are text", this with { Quotes = "none" })],
        ImportQuestion.Loss => [(Labels.AllowLoss, this with { AllowsLoss = true })],
        _ => [],
    };

    /// <exception cref="FormatException">A field has invalid text.</exception>
    internal ImportOptions ToOptions(string fileName, string temporaryDirectory) => new()
    {
        Format = DataFormats.FromFileName(fileName),
        KeyField = string.IsNullOrWhiteSpace(KeyField) ? null : KeyField,
        ValueField = string.IsNullOrWhiteSpace(ValueField) ? null : ValueField,
        ExpiryField = string.IsNullOrWhiteSpace(ExpiryField) ? null : ExpiryField,
        RecordsPath = string.IsNullOrWhiteSpace(RecordsPath) ? null : RecordsPath,
        Base64 = string.IsNullOrWhiteSpace(Base64) ? Base64Parts.None : ImportOptionParser.ParseBase64Parts(Base64),
        Prefix = Prefix,
        Types = string.IsNullOrWhiteSpace(Types) ? [] : ImportOptionParser.ParseTypes(Types),
        Columns = string.IsNullOrWhiteSpace(Columns) ? [] : ImportOptionParser.ParseColumns(Columns),
        DecimalMark = string.IsNullOrWhiteSpace(DecimalMark) ? null : ImportOptionParser.ParseDecimalMark(DecimalMark),
        Delimiter = Delimiter.Length == 0 ? null : ImportOptionParser.ParseDelimiter(Delimiter),
        HasQuoting = string.IsNullOrWhiteSpace(Quotes) ? null : ImportOptionParser.ParseQuotes(Quotes),
        Encoding = string.IsNullOrWhiteSpace(Encoding) ? null : ImportOptionParser.ParseEncoding(Encoding),
        AllowsLoss = AllowsLoss,
        Names = new(
            $"'{Labels.Key}'", $"'{Labels.Prefix}'", $"'{Labels.Encoding}'", $"'{Labels.Delimiter}'", $"'{Labels.Columns}'",
            $"'{Labels.Types}'", $"'{Labels.DecimalMark}'", $"'{Labels.Value}'", $"'{Labels.Expiry}'", $"'{Labels.Records}'",
            $"'{Labels.Base64}'", $"'{Labels.Quotes}'", $"'{Labels.AllowLoss}'"),
        MaxUnpackedSizeMiB = UploadStore.MaxFileSizeMiB,
        TemporaryDirectory = temporaryDirectory,
    };
}
