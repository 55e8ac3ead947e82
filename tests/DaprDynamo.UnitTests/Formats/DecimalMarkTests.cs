using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>Numbers such as 1.234, which is a fraction in English and a whole number in German, when no option names the mark.</summary>
public sealed class DecimalMarkTests
{
    private static readonly ImportOptions Options =
        ImportRun.ById with { Types = [("n", CellType.Number)], Columns = ["n"], HasQuoting = true };

    [Theory]
    [InlineData("1.234 0.5", "1.234 0.5")]
    [InlineData("12,5 1,250", "12.5 1.250")]
    [InlineData("1.000.000 1,234", "1000000 1.234")]
    public async Task Ambiguous_number_is_a_fraction_if_its_column_shows_that_mark(string cells, string numbers) => Assert.Equal(
        numbers.Split(' ').Select((number, id) => $$"""{{id}}={"n":{{number}}}"""),
        (await ImportRun.OfAsync(TableOf(',', cells), Options)).Lines);

    [Theory]
    [InlineData(',', "7 1,250", 3)]
    [InlineData(';', "1,250", 2)]
    [InlineData('\t', "1.234 7", 2)]
    [InlineData('\t', "1,789 1.75", 2)]
    [InlineData(';', "1.234 12,5", 2)]
    [InlineData('\t', "0.5 1.234 12,5", 3)]
    public async Task Other_ambiguous_number_stops_the_import(char delimiter, string cells, int line)
    {
        var error = await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync(TableOf(delimiter, cells), Options));

        Assert.Matches($"^Line {line}: .*--decimal", error.Message);
    }

    [Fact]
    public async Task Mark_of_another_column_decides_nothing()
    {
        var options = ImportRun.ById with { Types = [("a", CellType.Number), ("b", CellType.Number)] };

        await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync("id,a,b\n1,0.5,1.234\n", options));
    }

    [Fact]
    public async Task Cell_after_a_literal_quote_can_show_the_mark() => Assert.Equal(
        3, (await ImportRun.OfAsync("id\tn\tv\n1\t1.234\ta\n2\t7\t\"b\n3\t0.5\tc\n", Options with { HasQuoting = null })).Entries.Count);

    private static string TableOf(char delimiter, string cells) =>
        string.Join('\n', cells.Split(' ').Select((cell, id) => $"{id}{delimiter}\"{cell}\"").Prepend($"id{delimiter}n"));
}
