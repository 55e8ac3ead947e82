using System.Text;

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

/// <summary>Specifies how a file is turned into keys and values. Everything that is null or empty is detected from the file.</summary>
public sealed record ImportOptions
{
    /// <summary>The file's format. Both JSON formats accept either shape, because a file's extension often names the other one.</summary>
    public DataFormat? Format { get; init; }

    /// <summary>
    /// The column or property that holds each record's key. The whole record is then the value. Null for a file that has the shape of an
    /// export.
    /// </summary>
    public string? KeyField { get; init; }

    /// <summary>The text that is put before every key.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The file's encoding, from <see cref="ImportOptionParser.ParseEncoding"/>.</summary>
    public Encoding? Encoding { get; init; }

    /// <summary>The character between the cells of a CSV file.</summary>
    public char? Delimiter { get; init; }

    /// <summary>The CSV columns to import, in the order and spelling that the value's properties get. Empty for all columns.</summary>
    public IReadOnlyList<string> Columns { get; init; } = [];

    /// <summary>The CSV columns whose cells are converted. All other cells stay strings.</summary>
    public IReadOnlyList<(string Column, CellType Type)> Types { get; init; } = [];

    /// <summary>The decimal mark of number columns. If it is null, the unambiguous numbers of each column decide.</summary>
    public DecimalMark? DecimalMark { get; init; }

    /// <summary>The maximum size of a gzip file's content, which bounds the temporary files. Null for no limit.</summary>
    public int? MaxUnpackedSizeMiB { get; init; }

    /// <summary>The names by which messages refer to these options.</summary>
    public ImportOptionNames Names { get; init; } = new();

    /// <summary>The directory for temporary files, which hold the keys and a copy of piped input.</summary>
    public string TemporaryDirectory { get; init; } = Path.GetTempPath();
}

/// <summary>The names that a user interface gives to the <see cref="ImportOptions"/>. The defaults are those of the command line.</summary>
/// <param name="Key">The name of <see cref="ImportOptions.KeyField"/>.</param>
/// <param name="Prefix">The name of <see cref="ImportOptions.Prefix"/>.</param>
/// <param name="Encoding">The name of <see cref="ImportOptions.Encoding"/>.</param>
/// <param name="Delimiter">The name of <see cref="ImportOptions.Delimiter"/>.</param>
/// <param name="Columns">The name of <see cref="ImportOptions.Columns"/>.</param>
/// <param name="Types">The name of <see cref="ImportOptions.Types"/>.</param>
/// <param name="DecimalMark">The name of <see cref="ImportOptions.DecimalMark"/>.</param>
public sealed record ImportOptionNames(
    string Key = "--key",
    string Prefix = "--prefix",
    string Encoding = "--encoding",
    string Delimiter = "--delimiter",
    string Columns = "--columns",
    string Types = "--type",
    string DecimalMark = "--decimal");
