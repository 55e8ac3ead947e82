using System.Text;
using System.Text.Json.Serialization;

namespace DaprDynamo.Backup.Files;

/// <summary>
/// The format of a backup file, which every later release must be able to read. The file is JSON Lines, compressed with gzip:
/// <code>
/// {"format":"daprdynamo-backup","version":1,"startedAt":"2030-01-31T12:00:00+00:00","prefix":"","release":"0.5.0","clusterId":"..."}
/// {"sha256":"..."}
/// {"key":"a","value":1}
/// {"key":"b","value":2}
/// {"sha256":"..."}
/// {"end":{"keys":2,"warnings":[]}}
/// {"sha256":"..."}
/// </code>
/// A checksum line holds the SHA-256 hash of all uncompressed bytes before it. The lines between two checksums form a block. A reader
/// releases a block's entries only after it has verified them, so not even a restore from a pipe writes a corrupt value. The checksum of
/// gzip cannot do that, because it comes at the end of the file.
/// <para>
/// An increment has another format name. It holds the keys that have changed from <c>startedAt</c>, which is its predecessor's moment, to
/// <c>consistentAt</c>. A deleted key has an empty list of siblings.
/// </para>
/// </summary>
internal static class BackupFormat
{
    internal const string Name = "daprdynamo-backup";
    internal const string IncrementName = "daprdynamo-changes";
    internal const int Version = 1;

    /// <summary>A block ends as soon as it has reached this size. It bounds what a salvage loses before the point of damage.</summary>
    internal const int FullBlockSizeBytes = 64 * 1024;

    internal static ReadOnlySpan<byte> HeaderStart => "{\"format\":\"daprdynamo-backup\""u8;

    internal static ReadOnlySpan<byte> IncrementHeaderStart => "{\"format\":\"daprdynamo-changes\""u8;

    internal static ReadOnlySpan<byte> ChecksumStart => "{\"sha256\":"u8;

    internal static ReadOnlySpan<byte> EndStart => "{\"end\":"u8;

    /// <summary>Returns the checksum line for a hash, including its line feed.</summary>
    internal static byte[] ChecksumLine(byte[] hash) => Encoding.ASCII.GetBytes($"{{\"sha256\":\"{Convert.ToHexStringLower(hash)}\"}}\n");
}

/// <summary>The first line of a backup file. Release 0.3.0 writes no cluster ID, and ignores one.</summary>
internal sealed record HeaderRecord(
    string Format, int Version, DateTimeOffset StartedAt, string Prefix, string Release, string? ClusterId = null)
{
    /// <summary>Only a backup of one moment has it. Releases before 0.5.0 ignore it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ConsistentAt { get; init; }

    /// <inheritdoc cref="BackupOrigin.Position"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Position { get; init; }

    /// <inheritdoc cref="BackupOrigin.Predecessor"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Predecessor { get; init; }

    /// <inheritdoc cref="BackupOrigin.Interval"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? Interval { get; init; }

    internal BackupOrigin ToOrigin() => new(StartedAt, Prefix, ClusterId)
    {
        ConsistentAt = ConsistentAt,
        Position = Position,
        Predecessor = Predecessor,
        Interval = Interval,
    };
}

/// <summary>The line that follows the last entry. Only a complete backup has it.</summary>
internal sealed record EndRecord(EndTotals End);

/// <summary>The number of entries in a backup file, and the reasons why the backup may lack writes.</summary>
internal sealed record EndTotals(long Keys, IReadOnlyList<string> Warnings)
{
    /// <inheritdoc cref="BackupInfo.NotConsistentReason"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NotConsistentReason { get; init; }
}

/// <summary>Serializes the lines of a backup file that are not entries.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(HeaderRecord))]
[JsonSerializable(typeof(EndRecord))]
internal sealed partial class BackupJsonContext : JsonSerializerContext;
