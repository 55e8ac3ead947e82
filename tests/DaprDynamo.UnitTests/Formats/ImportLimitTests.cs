using System.IO.Compression;
using System.Text;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Backups;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>Files that exceed a limit, come from a pipe, or change during the import.</summary>
public sealed class ImportLimitTests
{
    private const int MiB = 1024 * 1024;

    [Theory]
    [InlineData("id,v\n1,a\n2,", "x", "Line 3: The record is longer than 8 MiB")]
    [InlineData("id,v\n1,a\n2,\"", "3,b\n", "Line 3: The record is longer than 8 MiB")]
    [InlineData("{\"id\":1}\n{\"id\":\"", "é", "Line 2: The record is longer than 8 MiB")]
    [InlineData("{\"id\":1}\n{\"id\":2\n", "{\"id\":3}\n", "Line 3: Invalid JSON at column 1: expected a comma")]
    [Trait("Tier", "Release")]
    public async Task Endless_record_is_rejected_without_reading_on(string start, string repeated, string message)
    {
        var rest = new StringBuilder().Insert(0, repeated, 20 * MiB / repeated.Length);
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(start + rest));

        var error = await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync(input, ImportRun.ById));

        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
        Assert.InRange(input.Position, 0, 17 * MiB);
    }

    [Theory]
    [InlineData("key", "value", KeyApi.MaxValueSizeBytes)]
    [InlineData(null, null, KeyApi.MaxExtendedValueSizeBytes)]
    public async Task Keys_and_values_are_checked_against_the_limits_of_the_store(string? keyField, string? valueField, int maxSizeBytes)
    {
        var largest = new string('v', maxSizeBytes - 2);
        var longest = new string('k', KeyApi.MaxKeySizeBytes - 2);
        var text = $"key,value\n{longest},{largest}\n{longest}k,a\nb,{largest}v\n";

        var run = await ImportRun.OfAsync(text, new ImportOptions { Prefix = "p/", KeyField = keyField, ValueField = valueField });

        Assert.Equal($"p/{longest}", Assert.Single(run.Entries).Key);
        Assert.Equal([3, 4], run.Check.Problems.Select(problem => problem.Line));
    }

    [Theory]
    [InlineData(MiB, 0, 0)]
    [InlineData(MiB + 1, 0, 1)]
    [InlineData(3, MiB, 1)]
    public async Task Record_with_a_data_URL_is_measured_as_the_store_measures_it(int photoSizeBytes, int textLength, int invalidCount)
    {
        var photo = $"data:image/png;base64,{Convert.ToBase64String(new byte[photoSizeBytes])}";

        var run = await ImportRun.OfAsync($"id,photo,text\n1,\"{photo}\",{new string('t', textLength)}", ImportRun.ById);

        Assert.Equal(invalidCount, run.Check.InvalidCount);
        Assert.All(run.Problems, problem => Assert.StartsWith("Line 2: The value has ", problem, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Expiry_beyond_the_limit_of_the_store_makes_a_record_invalid()
    {
        var text = $$"""
            {"key":"a","value":1,"expiresAt":"{{DateTimeOffset.UtcNow.AddYears(10).AddDays(30):O}}"}
            {"key":"b","value":1,"expiresAt":"9999-12-31T00:00:00Z"}
            {"key":"c","siblings":[{"value":1},{"value":2,"expiresAt":"{{DateTimeOffset.UtcNow.AddYears(11):O}}"}]}
            """;

        var run = await ImportRun.OfAsync(text, new ImportOptions());

        Assert.Equal("a", Assert.Single(run.Entries).Key);
        Assert.Equal([2, 3], run.Check.Problems.Select(problem => problem.Line));
        Assert.All(run.Problems, problem => Assert.Contains("more than ten years ahead", problem, StringComparison.Ordinal));
    }

    [Fact]
    public async Task All_invalid_records_are_counted_and_the_first_are_listed_in_order()
    {
        const int Keys = 3000;
        var rows = Enumerable.Range(0, 2 * Keys).Select(row => row % 1000 == 1 ? $",{row}" : $"{row % Keys},{row}");
        using var folder = new TempFolder();

        var run = await ImportRun.OfAsync($"id,row\n{string.Join('\n', rows)}", ImportRun.ById with { TemporaryDirectory = folder.Path });

        Assert.Equal((Keys - 3, Keys + 3), (run.Check.ValidCount, run.Check.InvalidCount));
        Assert.Equal(Enumerable.Range(2, Keys).Where(line => line % 1000 != 3), run.Entries.Select(entry => (int)entry.Line!));
        Assert.Equal([3, 1003, 2003, .. Enumerable.Range(Keys + 2, 97)], run.Check.Problems.Select(problem => (int)problem.Line));
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16LE")]
    public async Task Pipe_is_read_twice_and_characters_survive_every_chunk_boundary(string encoding)
    {
        var text = string.Concat(Enumerable.Repeat("é€😀", 20_000));
        var lines = Enumerable.Range(0, 9).Select(id => $$"""{"id":{{id}},"v":"{{new string('a', id)}}{{text}}"}""").ToList();
        using var compressed = new MemoryStream();
        await using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest, leaveOpen: true))
        {
            await gzip.WriteAsync(ImportOptionParser.ParseEncoding(encoding).GetBytes('\uFEFF' + string.Join('\n', lines)));
        }

        // A decompressing stream cannot seek, like a pipe.
        compressed.Position = 0;
        await using var pipe = new GZipStream(compressed, CompressionMode.Decompress);
        var run = await ImportRun.OfAsync(pipe, ImportRun.ById);

        Assert.Equal(lines, run.Entries.Select(entry => entry.Values[0].Json.ToString()));
    }

    [Theory]
    [InlineData("id\n1\n")]
    [InlineData("id\n1\n2\n3\n")]
    public async Task File_that_changes_after_the_check_is_reported(string changed)
    {
        using var input = new MemoryStream();
        input.Write("id\n1\n2\n"u8);
        input.Position = 0;
        await using var file = await ImportFile.CheckAsync(input, ImportRun.ById);
        input.SetLength(0);
        input.Write(Encoding.UTF8.GetBytes(changed));

        var error = await Assert.ThrowsAsync<ImportException>(async () => await file.ReadEntriesAsync().ToListAsync());

        Assert.Equal("The file has changed during the import.", error.Message);
    }
}
