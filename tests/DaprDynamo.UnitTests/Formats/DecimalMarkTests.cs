using System.Text;
using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>Numbers such as 1.234, which is a fraction in English and a whole number in German, when no option names the mark.</summary>
public sealed class DecimalMarkTests
{
    private static readonly ImportOptions Options = ImportRun.ById with { Types = [("n", CellType.Number)], Columns = ["n"] };

    [Theory]
    [InlineData('\t', "1.234 7", "1.234 7", "Line 2: *decimal point, because no cell*set --decimal to 'comma'.")]
    [InlineData(',', "7 1,234", "7 1234", "Line 3: *decimal point, because no cell*set --decimal to 'comma'.")]
    [InlineData('\t', "1.234 12,5", "1234 12.5", "Line 2: *decimal comma, like other cells*set --decimal to 'point'.")]
    [InlineData(';', "1.000.000 1,234", "1000000 1.234", "Line 3: *decimal comma, like other cells*set --decimal to 'point'.")]
    [InlineData('\t', "1.234 0.5", "1.234 0.5", "")]
    [InlineData(';', "1.234 1,234 1,234.5", "1.234 1234 1234.5", "Line 2: *decimal point, like other cells*'comma'*1 more line.")]
    [InlineData('\t', "1,789 1.75", "1789 1.75", "Line 2: *decimal point, like other cells*set --decimal to 'comma'.")]
    public async Task Ambiguous_number_follows_its_column_and_a_guess_is_noted(char delimiter, string cells, string numbers, string note)
    {
        var table = Samples.PipeOf(Encoding.UTF8.GetBytes(TableOf(delimiter, cells)));

        var run = await ImportRun.OfAsync(table, Options with { HasQuoting = true });

        Assert.Equal(numbers.Split(' ').Select((number, id) => $$"""{{id}}={"n":{{number}}}"""), run.Lines);
        Assert.Equal(run.Lines, run.Check.Preview.Select(ImportRun.Format));
        Assert.Matches($@"^{note.Replace("*", ".*", StringComparison.Ordinal)}\z", run.Notes);
    }

    [Fact]
    public async Task Ambiguous_number_in_a_column_with_both_marks_is_reported() => Assert.StartsWith(
        "Line 3: '1.234' in column 'n' depends on the decimal mark.",
        await ImportRun.FirstErrorAsync(TableOf('\t', "0.5 1.234 12,5"), Options),
        StringComparison.Ordinal);

    [Fact]
    public async Task Each_column_has_its_own_mark_even_if_only_an_invalid_row_shows_it()
    {
        var options = ImportRun.ById with { Types = [("a", CellType.Number), ("b", CellType.Number)] };

        var run = await ImportRun.OfAsync("id\ta\tb\n1\t1.234\t1.234\n2\tnone\t12,5\n", options);

        Assert.Equal(["""1={"id":"1","a":1.234,"b":1234}"""], run.Lines);
        Assert.Equal(run.Lines, run.Check.Preview.Select(ImportRun.Format));
    }

    private static string TableOf(char delimiter, string cells) =>
        string.Join('\n', cells.Split(' ').Select((cell, id) => $"{id}{delimiter}\"{cell}\"").Prepend($"id{delimiter}n"));
}
