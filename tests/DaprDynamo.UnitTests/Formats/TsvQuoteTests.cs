using System.Text;
using System.Text.Json;
using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>Tables with tabs, in which a quote either encloses a cell or is ordinary text.</summary>
public sealed class TsvQuoteTests
{
    private static readonly ImportOptions Names = ImportRun.ById with { ValueField = "name" };

    [Theory]
    [InlineData("\"Weird Al\" Yankovic", "Bob")]
    [InlineData("\"unclosed", "Bob")]
    [InlineData("\"", "Bob")]
    [InlineData("\"Hello\"", "\"a\" or \"b\"")]
    [InlineData("\"unclosed", "\"Hello\"")]
    public async Task Quotes_are_text_in_the_whole_file_if_some_do_not_match(string first, string second)
    {
        var content = Encoding.UTF8.GetBytes($"id\tname\n1\t{first}\n2\t{second}\n");

        var run = await ImportRun.OfAsync(Samples.PipeOf(content), Names);

        Assert.Equal([first, second], TextsOf(run));
        Assert.Single(run.Check.Notes);
    }

    [Theory]
    [InlineData("\"a\" b")]
    [InlineData("\"unclosed")]
    [Trait("Tier", "CI")]
    public async Task Pipe_that_is_larger_than_a_record_is_read_again_to_its_end(string first)
    {
        var rows = Enumerable.Range(2, 20).Select(id => $"{id}\t{new string('x', 1_000_000)}\n");
        var content = Encoding.UTF8.GetBytes($"id\tname\n1\t{first}\n{string.Concat(rows)}");

        var run = await ImportRun.OfAsync(Samples.PipeOf(content), Names);

        Assert.Equal((21, first), (run.Entries.Count, TextsOf(run)[0]));
    }

    [Theory]
    [InlineData(null, "Hello", 1)]
    [InlineData(true, "Hello", 0)]
    [InlineData(false, "\"Hello\"", 0)]
    public async Task Matching_quotes_are_removed_with_a_note_unless_the_option_decides(bool? hasQuoting, string text, int noteCount)
    {
        var run = await ImportRun.OfAsync("id\tname\n1\t\"Hello\"\n", Names with { HasQuoting = hasQuoting });

        Assert.Equal([text], TextsOf(run));
        Assert.Equal(noteCount, run.Check.Notes.Count);
    }

    [Theory]
    [InlineData("id\tname\n1\t\"say \"\"hi\"\"\"\n2\t\"cut of")]
    [InlineData("\"id\"\t\"name\"\n1\t\"Ann\"\n2\t\"cut of")]
    [InlineData("id\tname\n1\t\"Smith, Ann\"\n2\t\"cut of")]
    public async Task Unclosed_quote_is_an_error_in_a_file_that_quotes_its_cells(string text) =>
        Assert.StartsWith("Line 3: Cell 2", await ImportRun.FirstErrorAsync(text, Names), StringComparison.Ordinal);

    [Fact]
    public async Task Rows_between_two_quotes_need_the_option()
    {
        const string Table = "id\tname\n1\t\"unclosed\n2\tplain\n3\tscreen 12\"\n4\tlast\n";

        Assert.StartsWith("Line 2:", await ImportRun.FirstErrorAsync(Table, Names), StringComparison.Ordinal);
        Assert.Equal(4, (await ImportRun.OfAsync(Table, Names with { HasQuoting = false })).Entries.Count);
        Assert.Equal(2, (await ImportRun.OfAsync(Table, Names with { HasQuoting = true })).Entries.Count);
    }

    private static List<string?> TextsOf(ImportRun run) =>
        [.. run.Entries.Select(entry => JsonElement.Parse(entry.Values[0].Json.Utf8.Span).GetString())];
}
