using DaprDynamo.Backup.Formats;

namespace DaprDynamo.Portal.Transfers;

/// <summary>The options of an import, as the user has typed them. An empty text leaves the option to detection.</summary>
public sealed record ImportForm
{
    /// <summary>The labels of the fields, which messages refer to.</summary>
    internal static ImportOptionNames Labels { get; } = new(
        "Key field", "Prefix to add", "Encoding", "Delimiter", "Columns to import", "Column types", "Decimal mark",
        "Value field", "Expiry field", "Records path", "Decode from base64", "Quotes around cells");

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

    /// <summary>The prefix of the keys to restore from a backup; empty for all keys. A backup uses no other option.</summary>
    public string RestoredPrefix { get; init; } = "";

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
        Names = new(
            $"'{Labels.Key}'", $"'{Labels.Prefix}'", $"'{Labels.Encoding}'", $"'{Labels.Delimiter}'", $"'{Labels.Columns}'",
            $"'{Labels.Types}'", $"'{Labels.DecimalMark}'", $"'{Labels.Value}'", $"'{Labels.Expiry}'", $"'{Labels.Records}'",
            $"'{Labels.Base64}'", $"'{Labels.Quotes}'"),
        MaxUnpackedSizeMiB = UploadStore.MaxFileSizeMiB,
        TemporaryDirectory = temporaryDirectory,
    };
}
