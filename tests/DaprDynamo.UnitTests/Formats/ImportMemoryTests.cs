using System.Text;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>
/// Oversized records must be rejected within the 384 MiB of heap that .NET has in a container of 512 MiB. The tests count allocated bytes.
/// Reading from memory never leaves the thread, so other tests do not add to the count.
/// </summary>
public sealed class ImportMemoryTests
{
    private const int MiB = 1024 * 1024;
    private const long MaxAllocatedBytes = 256 * MiB;

    [Theory]
    [InlineData("{\"numbers\":[", "1234567,", "1]}", "The properties are 'numbers'.")]
    [InlineData("{\"key\":\"a\",\"siblings\":[", "{\"value\":1},", "{\"value\":1}]}", "siblings, but the limit is 1,024.")]
    [InlineData("{\"key\":\"a\",\r\n\"value\":\"", "0123456789", "\",}", "Line 2: Invalid JSON")]
    [InlineData("key,value\na,", "0123456789", "", "Line 2: The row is larger than 8 MiB")]
    [InlineData("key,valueJson,siblingsJson\na,,", "0123456789", "", "26 MiB in 'siblingsJson'")]
    [Trait("Tier", "Release")]
    public async Task Record_of_45_MiB_is_rejected_with_bounded_memory(string start, string repeated, string end, string message)
    {
        var content = Fill(start, repeated, end, 45 * MiB);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var error = await CheckAsync(content);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, MaxAllocatedBytes);
        Assert.Contains(message, error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Wrapped_array_is_rejected_without_reading_on()
    {
        using var input = new MemoryStream(Fill("{\"Items\":[", "{\"id\":1},", "{}]}", 12 * MiB));

        var error = await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync(input, new ImportOptions()));

        Assert.EndsWith("If the records are in 'Items', set --records to its path.", error.Message, StringComparison.Ordinal);
        Assert.InRange(input.Position, 0, 9 * MiB);
    }

    [Fact]
    public async Task Cell_that_cannot_fit_a_value_is_not_escaped() => Assert.StartsWith(
        "Line 2: Column 'value' has 3,145,728 characters",
        await CheckAsync(Fill("key,value\na,", "\u0001", "", 3 * MiB)),
        StringComparison.Ordinal);

    [Fact]
    public async Task Oversized_cell_matters_only_if_its_column_is_imported()
    {
        var content = Fill("key,photo,name\na,", "0123456789", ",Ann\nb,,Bob", 9 * MiB);

        Assert.Equal("b", Assert.Single((await ImportRun.OfAsync(content, new ImportOptions())).Entries).Key);
        Assert.Equal(2, (await ImportRun.OfAsync(content, new ImportOptions { Columns = ["name"] })).Entries.Count);
    }

    [Fact]
    public async Task Line_reader_needs_less_than_twice_its_limit()
    {
        const int Limit = (4 * MiB) + 1;
        var lines = new LineReader(new MemoryStream(new byte[2 * Limit]), Limit);
        var before = GC.GetAllocatedBytesForCurrentThread();

        await Assert.ThrowsAsync<InvalidDataException>(async () => await lines.ReadAsync(CancellationToken.None));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, Limit, 1.6 * Limit);
    }

    [Fact]
    public async Task Endless_line_of_a_backup_is_reported_with_the_limit()
    {
        var reader = new BackupFileReader(new MemoryStream(new byte[EntryJson.MaxSizeBytes + 1]));

        var error = await Assert.ThrowsAsync<BackupFileException>(async () => await reader.ReadAsync().ToListAsync());

        Assert.Contains("line 1 exceeds the limit of 129 MiB", error.Message, StringComparison.Ordinal);
    }

    private static async Task<string> CheckAsync(byte[] content)
    {
        try
        {
            await using var file = await ImportFile.CheckAsync(new MemoryStream(content), new ImportOptions());
            return Assert.Single(file.Check.Problems).ToString();
        }
        catch (ImportException unreadable)
        {
            return unreadable.Message;
        }
    }

    private static byte[] Fill(string start, string repeated, string end, int sizeBytes) => Encoding.UTF8.GetBytes(
        new StringBuilder().Insert(0, repeated, sizeBytes / repeated.Length).Insert(0, start).Append(end).ToString());
}
