using System.IO.Compression;
using System.Text;
using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

public sealed class GzipImportTests
{
    [Theory]
    [InlineData(1, CompressionLevel.Optimal)]
    [InlineData(2, CompressionLevel.NoCompression)]
    public async Task File_that_is_cut_off_at_any_byte_or_has_a_wrong_checksum_is_rejected(int seed, CompressionLevel level)
    {
        var packed = Pack(Lines(new Random(seed), first: 0, count: 12), level);
        byte[] wrongChecksum = [.. packed[..^8], (byte)~packed[^8], .. packed[^7..]];
        byte[] followedByText = [.. packed, .. "{}"u8];
        byte[] secondSignatureDamaged = [.. packed, 0, .. packed[1..]];
        byte[] secondCutOff = [.. packed, packed[0]];
        var truncated = Enumerable.Range(2, packed.Length - 2).Select(size => packed[..size]);

        foreach (var damaged in truncated.Concat([wrongChecksum, followedByText, secondSignatureDamaged, secondCutOff]))
        {
            Assert.Equal("The gzip file is cut off or corrupt.", await ImportRun.FirstErrorAsync(damaged, ImportRun.ById));
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("Tier", "CI")]
    public async Task Concatenated_files_from_a_pipe_give_all_their_records(int seed)
    {
        var random = new Random(seed);
        string[] parts = ["", Lines(random, first: 0, count: 9000), "", Lines(random, first: 9000, random.Next(1, 9000)), ""];
        byte[] joined = [.. parts.SelectMany(part => Pack(part))];

        // A decompressing stream cannot seek, like a pipe.
        await using var pipe = new GZipStream(new MemoryStream(Pack(joined, CompressionLevel.Fastest)), CompressionMode.Decompress);
        var run = await ImportRun.OfAsync(pipe, ImportRun.ById);

        Assert.Equal(string.Concat(parts), string.Concat(run.Entries.Select(entry => $"{entry.Values[0].Json}\n")));
        Assert.Equal("JSON Lines, utf-8, gzip", run.Check.Description);
    }

    [Fact]
    public async Task File_without_content_has_no_records() =>
        Assert.Equal("Line 1: The file has no records.", (await ImportRun.OfAsync(Pack(""), ImportRun.ById)).Notes);

    [Fact]
    public async Task Content_beyond_the_limit_is_rejected() => Assert.StartsWith(
        "The file unpacks to more than 1 MiB.",
        await ImportRun.FirstErrorAsync(Pack("id\n" + new string('\n', 1024 * 1024)), ImportRun.ById with { MaxUnpackedSizeMiB = 1 }),
        StringComparison.Ordinal);

    [Fact]
    public async Task Backup_is_referred_to_restore() => Assert.Equal(
        "The file is a backup. Use 'daprdynamo restore'.", await ImportRun.FirstErrorAsync(await Samples.FileOfAsync([]), ImportRun.ById));

    [Theory]
    [InlineData("part.json.gz", DataFormat.Json)]
    [InlineData("PEOPLE.CSV.GZ", DataFormat.Csv)]
    [InlineData("people.gz", null)]
    public void Extension_before_gz_names_the_format(string name, DataFormat? format) =>
        Assert.Equal(format, DataFormats.FromFileName(name));

    private static string Lines(Random random, int first, int count) =>
        string.Concat(Enumerable.Range(first, count).Select(id => $$"""{"id":{{id}},"n":{{random.Next()}}}""" + "\n"));

    // GZipStream writes nothing at all for no content, unlike the gzip program.
    private static byte[] Pack(string text, CompressionLevel level = CompressionLevel.Optimal) =>
        text.Length == 0 ? Convert.FromHexString("1F8B080000000000000303000000000000000000") : Pack(Encoding.UTF8.GetBytes(text), level);

    private static byte[] Pack(byte[] content, CompressionLevel level)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, level))
        {
            gzip.Write(content);
        }

        return packed.ToArray();
    }
}
