using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Disk;

namespace DaprDynamo.Portal.Audit;

/// <summary>A JSON Lines file of audit entries, with size-based rotation that keeps one older file. Not thread-safe.</summary>
/// <param name="folder">The directory that contains the file.</param>
/// <param name="name">The file name without an extension.</param>
/// <param name="maxSizeBytes">The size above which the file is rotated.</param>
internal sealed class AuditFile(string folder, string name, long maxSizeBytes = 5 * 1024 * 1024)
{
    private static readonly JsonSerializerOptions JsonOptions = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    private readonly string _currentPath = Path.Combine(folder, $"{name}.jsonl");
    private readonly string _rotatedPath = Path.Combine(folder, $"{name}.1.jsonl");

    /// <summary>Appends an entry, after rotating the file if it is too large.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory or file is not writable.</exception>
    internal void Append(AuditEntry entry)
    {
        PrivateFiles.CreateDirectory(folder);
        if (new FileInfo(_currentPath) is { Exists: true } file && file.Length > maxSizeBytes)
        {
            File.Move(_currentPath, _rotatedPath, overwrite: true);
        }

        using var log = PrivateFiles.Open(_currentPath, FileMode.Append, FileAccess.Write, FileShare.Read, modelPath: _rotatedPath);
        log.Write([.. JsonSerializer.SerializeToUtf8Bytes(entry, JsonOptions), (byte)'\n']);
    }

    /// <summary>
    /// Reads all entries, oldest first. If several lines have the same ID, the last one is returned, at the position of the first.
    /// </summary>
    internal List<AuditEntry> Read()
    {
        var lines = Read(_rotatedPath).Concat(Read(_currentPath)).Index();
        var versions = lines.GroupBy(line => line.Item.Id ?? (object)line.Index, line => line.Item);
        return [.. versions.Select(Enumerable.Last)];
    }

    private static IEnumerable<AuditEntry> Read(string path) =>
        File.Exists(path) ? File.ReadAllLines(path).Select(Parse).OfType<AuditEntry>() : [];

    private static AuditEntry? Parse(string line)
    {
        try
        {
            return JsonSerializer.Deserialize<AuditEntry>(line, JsonOptions);
        }
        catch (JsonException)
        {
            // Skip a line that a crash has truncated.
            return null;
        }
    }
}
