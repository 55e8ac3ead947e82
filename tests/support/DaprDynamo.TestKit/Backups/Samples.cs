using System.Buffers;
using System.Text;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.TestKit.Backups;

/// <summary>Builds entries and backup files, and converts them to text that assertions can compare.</summary>
public static class Samples
{
    /// <summary>A time in the future, in whole seconds, so that it survives storage unchanged.</summary>
    public static readonly DateTimeOffset Tomorrow =
        DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeSeconds());

    public static string NewPrefix() => $"{Guid.NewGuid():N}/";

    public static EntryValue Value(string json, DateTimeOffset? expiresAt = null) =>
        new(new RawJson(Encoding.UTF8.GetBytes(json)), expiresAt);

    public static Entry EntryOf(string key, params EntryValue[] values) => new(key, values);

    /// <summary>Returns entries with ascending keys, each with one value.</summary>
    public static List<Entry> Numbered(string prefix, int count, int valueLength = 1) =>
    [
        .. Enumerable.Range(0, count)
            .Select(number => EntryOf($"{prefix}{number:00000}", Value($"\"{$"{number}".PadLeft(valueLength, 'x')}\""))),
    ];

    /// <summary>Returns an entry's JSON. The siblings are sorted, because their order in a cluster is arbitrary.</summary>
    public static string TextOf(Entry entry)
    {
        var json = new ArrayBufferWriter<byte>();
        EntryJson.Write(entry with { Values = [.. entry.Values.OrderBy(value => value.Json.ToString(), StringComparer.Ordinal)] }, json);
        return Encoding.UTF8.GetString(json.WrittenSpan);
    }

    public static async Task<byte[]> FileOfAsync(IEnumerable<Entry> entries, params string[] warnings)
    {
        using var file = new MemoryStream();
        await using var writer = new BackupFileWriter(file, new(DateTimeOffset.UnixEpoch, Prefix: "", ClusterId: null));
        foreach (var entry in entries)
        {
            await writer.WriteAsync(entry);
        }

        await writer.CompleteAsync(warnings);
        return file.ToArray();
    }

    public static async Task<List<string>> ReadFileAsync(byte[] file) =>
        await new BackupFileReader(new MemoryStream(file)).ReadAsync().Select(TextOf).ToListAsync();

    public static async Task<List<string>> ReadClusterAsync(IDaprDynamoClient client, string prefix) =>
        await new EntrySource(client, new SourceOptions { Prefix = prefix }).ReadAsync().Select(TextOf).ToListAsync();

    /// <summary>Returns a stream of the bytes that cannot seek, like a pipe.</summary>
    public static Stream PipeOf(byte[] bytes) => System.IO.Pipelines.PipeReader.Create(new ReadOnlySequence<byte>(bytes)).AsStream();
}
