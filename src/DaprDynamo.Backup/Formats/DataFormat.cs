using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Formats;

/// <summary>A file format for imports and exports.</summary>
public enum DataFormat
{
    /// <summary>One JSON object per line.</summary>
    JsonLines,

    /// <summary>One JSON array of objects.</summary>
    Json,

    /// <summary>A table with a header row (RFC 4180).</summary>
    Csv,
}

/// <summary>Recognizes formats by their file name extensions, and backups by their content.</summary>
public static class DataFormats
{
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

    /// <summary>Returns whether a file starts like a backup: compressed with gzip, or already unpacked by a browser.</summary>
    /// <param name="start">The first 64 bytes of the file, or all of a shorter file.</param>
    public static bool StartsLikeBackup(ReadOnlySpan<byte> start) =>
        start is [0x1F, 0x8B, ..] || start.StartsWith(BackupFormat.HeaderStart);
}
