using System.IO.Compression;
using System.IO.Pipes;
using System.Text;
using System.Text.Json;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.UnitTests.Backups;

/// <summary>Tests the backup file format without a cluster.</summary>
public sealed class BackupFileTests
{
    // These entries fill three blocks, but compress to a few hundred bytes, so that a test can damage every byte.
    private static readonly List<Entry> ThreeBlocks = Numbered("k", count: 5, valueLength: 33_000);

    [Fact]
    public async Task File_preserves_keys_values_siblings_expiries_and_warnings()
    {
        var deepest = new string('[', KeyApi.MaxValueDepth) + new string(']', KeyApi.MaxValueDepth);
        Entry[] entries =
        [
            EntryOf("\"\n\u2028é😀", Value("""{"a":1.50,"b":"\u00e9é"}""")),
            EntryOf("{\"sha256\":", Value("null", Tomorrow)),
            EntryOf("siblings", Value(deepest, Tomorrow.AddMilliseconds(1)), Value("1"), Value("1")),
        ];
        var reader = new BackupFileReader(PipeOf(await FileOfAsync(entries, "node-3 could not be read.")));

        var read = await reader.ReadAsync().ToListAsync();

        Assert.Equal(entries.Select(entry => entry.Key), read.Select(entry => entry.Key));
        Assert.Equal(entries.SelectMany(entry => entry.Values), read.SelectMany(entry => entry.Values));
        Assert.Equal((3, "node-3 could not be read."), (reader.Info!.KeyCount, Assert.Single(reader.Info.Warnings)));
    }

    [Fact]
    public async Task Truncation_at_any_byte_is_detected()
    {
        var file = await FileOfAsync(ThreeBlocks);
        var intactCounts = new SortedSet<int>();
        for (var length = 0; length < file.Length; length++)
        {
            var (intactCount, damage) = await ReadUntilDamageAsync(file[..length]);
            Assert.True(damage is not null, $"{length} of {file.Length} bytes");
            intactCounts.Add(intactCount);
        }

        Assert.Equal([0, 2, 4, 5], intactCounts);
    }

    [Fact]
    public async Task Flipped_bit_in_any_byte_never_yields_a_wrong_entry()
    {
        var file = await FileOfAsync(ThreeBlocks);
        for (var offset = 0; offset < file.Length; offset++)
        {
            byte[] corrupt = [.. file];
            corrupt[offset] ^= (byte)(1 << (offset % 8));

            // Some bits, such as those of the time in the gzip header, do not affect the content.
            var (intactCount, damage) = await ReadUntilDamageAsync(corrupt);
            Assert.True(damage is not null || intactCount == ThreeBlocks.Count, $"byte {offset}");
        }
    }

    [Fact]
    public async Task Decompressed_file_is_valid_unless_it_was_edited()
    {
        var text = await DecompressAsync(await FileOfAsync(ThreeBlocks));

        Assert.Equal((5, null), await ReadUntilDamageAsync(Encoding.UTF8.GetBytes(text)));
        var edited = text.Replace("x3\"", "x9\"", StringComparison.Ordinal);
        var (intactCount, damage) = await ReadUntilDamageAsync(Encoding.UTF8.GetBytes(edited));
        Assert.Equal(2, intactCount);
        Assert.StartsWith("The backup is corrupt: the checksum in line 8 does not match.", damage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_concatenated_backups_are_rejected()
    {
        var file = await FileOfAsync(ThreeBlocks);

        Assert.Contains("other data follows its end", (await ReadUntilDamageAsync([.. file, .. file])).Damage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "The file is empty or truncated.")]
    [InlineData("id,name\n1,Ann\n", "The file is not a DaprDynamo backup.")]
    [InlineData("{\"key\":\"a\",\"value\":1}\n", "The file is not a DaprDynamo backup.")]
    [InlineData("{\"format\":\"daprdynamo-backup\",\"version\":2}\n", "The backup has format version 2. Restore it with a newer release.")]
    public async Task File_of_another_kind_is_rejected_with_the_cause(string text, string message) =>
        Assert.Equal((0, message), await ReadUntilDamageAsync(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public async Task Writer_that_is_not_completed_leaves_a_file_that_reads_as_truncated()
    {
        using var file = new MemoryStream();
        await using (var writer = new BackupFileWriter(file, new(DateTimeOffset.UnixEpoch, Prefix: "", ClusterId: null)))
        {
            await writer.WriteAsync(ThreeBlocks[0]);
            await writer.WriteAsync(ThreeBlocks[1]);
        }

        Assert.StartsWith("The backup is truncated", (await ReadUntilDamageAsync(file.ToArray())).Damage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"key":"a"}""", "'value' is missing")]
    [InlineData("""{"value":1}""", "'key' is missing")]
    [InlineData("""{"key":1,"value":1}""", "'key' must be a string")]
    [InlineData("""{"key":"a","value":1,"ttl":5}""", "'ttl' is unknown or repeated")]
    [InlineData("""{"key":"a","value":1,"value":2}""", "'value' is unknown or repeated")]
    [InlineData("""{"key":"a","value":1,"expiresAt":"2030-01-31T12:00:00"}""", "a time with an offset")]
    [InlineData("""{"key":"a","siblings":[]}""", "not empty")]
    [InlineData("""{"key":"a","value":1,"siblings":[{"value":1}]}""", "cannot have 'value'")]
    [InlineData("""{"key":"a","value":1,}""", "a trailing comma")]
    [InlineData("""{"key":"a","value":1}{}""", "only one JSON value")]
    public void Malformed_entry_is_rejected_with_the_cause(string json, string cause) => Assert.Contains(
        cause, Assert.Throws<JsonException>(() => EntryJson.Parse(Encoding.UTF8.GetBytes(json))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Line_reader_fails_on_a_long_line_without_reading_all_of_it()
    {
        using var input = new MemoryStream([.. "short\n"u8, .. new byte[1_000_000]]);
        var lines = new LineReader(input, maxLineSizeBytes: 100_000);

        Assert.Equal(6, (await lines.ReadAsync(CancellationToken.None)).Length);
        var failure = await Assert.ThrowsAsync<InvalidDataException>(async () => await lines.ReadAsync(CancellationToken.None));

        Assert.Equal(("Line 2 is longer than 100,000 bytes.", 100_006), (failure.Message, input.Position));
    }

    [Theory]
    [InlineData(false, "old")]
    [InlineData(true, "new")]
    public async Task Previous_file_is_replaced_only_by_a_committed_one(bool isCommitted, string expected)
    {
        using var folder = new TempFolder();
        var path = Path.Combine(folder.Path, "a.backup");
        await File.WriteAllTextAsync(path, "old");
        await File.WriteAllTextAsync(path + ReplacementFile.PartialSuffix, "left behind by a killed process");

        await using (var file = ReplacementFile.Create(path))
        {
            await file.Stream.WriteAsync("new"u8.ToArray());
            Assert.Throws<IOException>(() => ReplacementFile.Create(path));
            Assert.Equal("old", await File.ReadAllTextAsync(path));
            await (isCommitted ? file.CommitAsync() : Task.CompletedTask);
        }

        Assert.Equal(expected, await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(folder.Path))));
    }

    /// <summary>For <c>&gt;(command)</c>, bash passes a name in the first folder, and zsh one in the second.</summary>
    [Theory]
    [InlineData("/dev/fd")]
    [InlineData("/proc/self/fd")]
    public async Task Pipe_of_a_process_substitution_is_written_directly(string folder)
    {
        Needs.Linux("/proc");
        await using var pipe = new AnonymousPipeServerStream(PipeDirection.In);
        using var writingEnd = pipe.ClientSafePipeHandle;
        var received = new byte[3];

        await using var file = ReplacementFile.Create($"{folder}/{writingEnd.DangerousGetHandle()}");
        await file.Stream.WriteAsync("new"u8.ToArray());
        await file.CommitAsync();

        await pipe.ReadExactlyAsync(received);
        Assert.Equal("new"u8.ToArray(), received);
    }

    private static async Task<string> DecompressAsync(byte[] file)
    {
        using var text = new StreamReader(new GZipStream(new MemoryStream(file), CompressionMode.Decompress));
        return await text.ReadToEndAsync();
    }

    /// <summary>Reads a file, and asserts that the entries that it yields are the first of <see cref="ThreeBlocks"/>.</summary>
    private static async Task<(int IntactCount, string? Damage)> ReadUntilDamageAsync(byte[] file)
    {
        var count = 0;
        try
        {
            await foreach (var entry in new BackupFileReader(new MemoryStream(file)).ReadAsync())
            {
                Assert.True(entry.Key == ThreeBlocks[count].Key && entry.Values.SequenceEqual(ThreeBlocks[count].Values));
                count++;
            }

            return (count, null);
        }
        catch (BackupFileException damage)
        {
            return (count, damage.Message);
        }
    }
}
