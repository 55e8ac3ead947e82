using System.Text;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>The JSON type to which the cells of a CSV column are converted.</summary>
public enum CellType
{
    /// <summary>The cell's text, unchanged.</summary>
    Text,

    /// <summary>A number with the cell's digits.</summary>
    Number,

    /// <summary><c>true</c> or <c>false</c>.</summary>
    Boolean,

    /// <summary>The JSON value that the cell contains.</summary>
    Json,
}

/// <summary>The character that separates the whole part of a number from its fraction.</summary>
public enum DecimalMark
{
    /// <summary>As in <c>1,234.5</c>.</summary>
    Point,

    /// <summary>As in <c>1.234,5</c>.</summary>
    Comma,
}

/// <summary>The parts of a record that a file has in base64.</summary>
[Flags]
public enum Base64Parts
{
    /// <summary>Neither part.</summary>
    None = 0,

    /// <summary>The key, which must decode to UTF-8.</summary>
    Key = 1,

    /// <summary>The value, which may decode to any bytes.</summary>
    Value = 2,
}

/// <summary>Specifies how a file is turned into keys and values. An import stops if the file leaves a missing option open.</summary>
public sealed record ImportOptions
{
    /// <summary>The file's format. Both JSON formats accept either shape, because a file's extension often names the other one.</summary>
    public DataFormat? Format { get; init; }

    /// <summary>
    /// The column or <see cref="JsonPath"/> of each record's key, or a <see cref="KeyPattern"/> of several. Null for a
    /// file that has the shape of an export, or a <see cref="KnownFormat"/> with keys.
    /// </summary>
    public string? KeyField { get; init; }

    /// <summary>The column or <see cref="JsonPath"/> of each record's value. Null if the whole record is the value.</summary>
    public string? ValueField { get; init; }

    /// <summary>The column or <see cref="JsonPath"/> of each record's expiry. Null if the values never expire.</summary>
    public string? ExpiryField { get; init; }

    /// <summary>The <see cref="JsonPath"/> of the records in each object that wraps them. Null if they are not wrapped.</summary>
    public string? RecordsPath { get; init; }

    /// <summary>The parts to decode.</summary>
    public Base64Parts Base64 { get; init; }

    /// <summary>The text that is put before every key.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>
    /// The encoding of a file without a byte order mark, from <see cref="ImportOptionParser.ParseEncoding"/>; null for UTF-8.
    /// </summary>
    public Encoding? Encoding { get; init; }

    /// <summary>The character between the cells of a CSV file.</summary>
    public char? Delimiter { get; init; }

    /// <summary>Whether double quotes enclose the cells of a CSV file. If not, they are ordinary characters.</summary>
    public bool? HasQuoting { get; init; }

    /// <summary>The CSV columns to import, in the order and spelling that the value's properties get. Empty for all columns.</summary>
    public IReadOnlyList<string> Columns { get; init; } = [];

    /// <summary>The CSV columns whose cells are converted. All other cells stay strings.</summary>
    public IReadOnlyList<(string Column, CellType Type)> Types { get; init; } = [];

    /// <summary>The decimal mark of number columns. If it is null, <see cref="DecimalMarkCheck"/> applies.</summary>
    public DecimalMark? DecimalMark { get; init; }

    /// <summary>Whether to import a file that is known to be truncated or rounded, or has data that the store has no place for.</summary>
    public bool AllowsLoss { get; init; }

    /// <summary>The maximum size of a gzip file's content, which bounds the temporary files. Null for no limit.</summary>
    public int? MaxUnpackedSizeMiB { get; init; }

    /// <summary>The names by which messages refer to these options.</summary>
    public ImportOptionNames Names { get; init; } = new();

    /// <summary>The directory for temporary files, which hold the keys and a copy of piped input.</summary>
    public string TemporaryDirectory { get; init; } = Path.GetTempPath();

    // An export can hold a Dapr application's large values. Those of other files must stay writable with the default limits.
    internal int MaxValueSizeBytes => KeyField is null ? KeyApi.MaxExtendedValueSizeBytes : KeyApi.MaxValueSizeBytes;
}

/// <summary>The names that a user interface gives to the <see cref="ImportOptions"/>. The defaults are those of the command line.</summary>
/// <param name="Key">The name of <see cref="ImportOptions.KeyField"/>.</param>
/// <param name="Prefix">The name of <see cref="ImportOptions.Prefix"/>.</param>
/// <param name="Encoding">The name of <see cref="ImportOptions.Encoding"/>.</param>
/// <param name="Delimiter">The name of <see cref="ImportOptions.Delimiter"/>.</param>
/// <param name="Columns">The name of <see cref="ImportOptions.Columns"/>.</param>
/// <param name="Types">The name of <see cref="ImportOptions.Types"/>.</param>
/// <param name="DecimalMark">The name of <see cref="ImportOptions.DecimalMark"/>.</param>
/// <param name="Value">The name of <see cref="ImportOptions.ValueField"/>.</param>
/// <param name="Expiry">The name of <see cref="ImportOptions.ExpiryField"/>.</param>
/// <param name="Records">The name of <see cref="ImportOptions.RecordsPath"/>.</param>
/// <param name="Base64">The name of <see cref="ImportOptions.Base64"/>.</param>
/// <param name="Quotes">The name of <see cref="ImportOptions.HasQuoting"/>.</param>
/// <param name="AllowLoss">The name of <see cref="ImportOptions.AllowsLoss"/>.</param>
public sealed record ImportOptionNames(
    string Key = "--key",
    string Prefix = "--prefix",
    string Encoding = "--encoding",
    string Delimiter = "--delimiter",
    string Columns = "--columns",
    string Types = "--type",
    string DecimalMark = "--decimal",
    string Value = "--value",
    string Expiry = "--expiry",
    string Records = "--records",
    string Base64 = "--base64",
    string Quotes = "--quotes",
    string AllowLoss = "--allow-loss");
