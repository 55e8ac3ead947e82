using System.Text.Json;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Backups;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>Exports for spreadsheets, with files that LibreOffice has opened and saved.</summary>
public sealed class SpreadsheetTests
{
    private static readonly DateTimeOffset Expiry = new(2030, 1, 31, 12, 0, 0, 250, TimeSpan.Zero);

    private static readonly string[] Texts =
    [
        "00123", "1234567890123456789", "37", "-37", "1.50", "-1.50", "1e5", "1,000", "2030-01-31", "Jan 5", "12:30", "5%", "(5)", "true",
        "=1+1", "'7", " padded ", "a\tb", "a\r\nb", "two\nlines", "Zoë", "customers/7",
    ];

    private static readonly Entry[] Values =
    [
        .. Texts.Select(text => EntryOf(text, Value(JsonSerializer.Serialize(text, ApiJson.Options)))),
        EntryOf("long", Value("12345678901234567890", Expiry)),
        EntryOf("fraction", Value("-1.50")),
        EntryOf("boolean", Value("true")),
        EntryOf("siblings", Value("""{"n":1e2}"""), Value("null", Expiry)),
    ];

    private static readonly Entry[] Objects =
        [.. Texts.Select(text => EntryOf(text, Value($$"""{"2030":{{JsonSerializer.Serialize(text, ApiJson.Options)}}}""")))];

    [Theory]
    [InlineData("spreadsheet-values", null)]
    [InlineData("spreadsheet-columns", "2030")]
    public async Task Export_survives_LibreOffice(string name, string? column)
    {
        var entries = column is null ? Values : Objects;

        var export = await ExportTests.ExportAsync(entries, DataFormat.Spreadsheet, column is null ? [] : [column]);
        var saved = await ImportRun.OfAsync(await File.ReadAllBytesAsync(OtherProgramsTests.PathOf($"{name}.saved.csv")), new());

        // If the export changes, the saved file must be made again, as the README of the files describes.
        Assert.Equal(await File.ReadAllTextAsync(OtherProgramsTests.PathOf($"{name}.csv")), export.TrimStart('\uFEFF'));
        Assert.Equal(entries.Select(ImportRun.Format), saved.Lines, StringComparer.Ordinal);
        Assert.Empty(saved.Notes);
    }

    [Theory]
    [InlineData("'key,name\n'007,'1\n8,Zoë\n9,'\"a\"b\"", """007={"name":"1"}|8={"name":"Zoë"}|9={"name":"\"a\"b\""}""")]
    [InlineData("key,name\n'007,'1", """'007={"name":"'1"}""")]
    public async Task Leading_apostrophe_is_removed_only_below_the_guarded_header(string text, string lines) =>
        Assert.Equal(lines.Split('|'), (await ImportRun.OfAsync(text, new ImportOptions())).Lines);

    [Theory]
    [InlineData(1, 32_766, "The value of 'k' exceeds the 32,767 characters")]
    [InlineData(1_048_576, 0, "A spreadsheet holds only 1,048,575 keys.")]
    [Trait("Tier", "Release")]
    public async Task Export_that_a_spreadsheet_would_truncate_fails(int keyCount, int length, string message)
    {
        var entries = Enumerable.Repeat(EntryOf("k", Value($"\"{new string('x', length)}\"")), keyCount).ToAsyncEnumerable();

        var misfit = await Assert.ThrowsAsync<ExportException>(
            () => ExportWriter.WriteAsync(entries, Stream.Null, DataFormat.Spreadsheet, []));

        Assert.StartsWith(message, misfit.Message, StringComparison.Ordinal);
    }
}
