namespace DaprDynamo.Backup.Formats;

/// <summary>A file format for imports and exports.</summary>
public enum DataFormat
{
    /// <summary>One JSON object per line.</summary>
    JsonLines,

    /// <summary>One JSON array of objects.</summary>
    Json,

    /// <summary>A table with a header row (RFC 4180). A spreadsheet may convert the cells of such an export.</summary>
    Csv,

    /// <summary>CSV whose cells a spreadsheet does not change. An import recognizes it by its header.</summary>
    Spreadsheet,
}

/// <summary>Recognizes formats by their file name extensions.</summary>
public static class DataFormats
{
    /// <summary>Returns whether a format has rows and columns.</summary>
    public static bool IsTable(this DataFormat format) => format is DataFormat.Csv or DataFormat.Spreadsheet;

    /// <summary>Returns a format's usual extension, without the dot. The command line uses it as the format's name.</summary>
    public static string ToExtension(this DataFormat format) => format switch
    {
        DataFormat.JsonLines => "jsonl",
        DataFormat.Json => "json",
        _ => "csv",
    };

    /// <summary>Returns the format that an extension stands for, ignoring case; null if the extension is unknown.</summary>
    /// <param name="extension">The extension, with or without the dot.</param>
    public static DataFormat? FromExtension(string? extension) => extension?.TrimStart('.').ToUpperInvariant() switch
    {
        "JSONL" or "NDJSON" => DataFormat.JsonLines,
        "JSON" => DataFormat.Json,
        "CSV" => DataFormat.Csv,
        _ => null,
    };

    /// <summary>Returns the format of a file to import, whose name may end in <c>.gz</c>; null if the extension is unknown.</summary>
    public static DataFormat? FromFileName(string name)
    {
        var isPacked = Path.GetExtension(name).Equals(".gz", StringComparison.OrdinalIgnoreCase);
        return FromExtension(Path.GetExtension(isPacked ? Path.GetFileNameWithoutExtension(name) : name));
    }
}
