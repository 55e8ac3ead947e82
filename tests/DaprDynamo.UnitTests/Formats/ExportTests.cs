using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>The text of exports, and properties that must hold for any keys and values. The seeds are fixed.</summary>
public sealed partial class ExportTests
{
    private const int EntriesPerSeed = 1500;

    private static readonly DateTimeOffset Expiry = new(2030, 1, 31, 12, 0, 0, 250, TimeSpan.Zero);

    // The pieces of generated text: everything that has a meaning in CSV, in JSON or in a spreadsheet.
    private static readonly string[] Pieces =
    [
        "=", "+", "-", "@", "＝", "'", "'", "\"", ",", ";", "|", "\t", "\r", "\n", "\r\n", " ", " ", "\u00A0", "\\", "#", "[", "{", "}",
        "\0", "\u001A", "\uFEFF", "a", "7", "5.5", "é", "😀", "key", "sep=",
    ];

    private static readonly Entry[] Sample =
    [
        new("a", [Value("""{"name":"Zoë","sum":-1.50,"tags":["x"]}""") with { ExpiresAt = Expiry }]),
        new("=b", [Value("1"), Value("\"two\"") with { ExpiresAt = Expiry }]),
    ];

    // Matches the start of a formula in any cell that a spreadsheet could find if it splits at semicolons and tabs and ignores quotes.
    [GeneratedRegex("""(^|[;\t\r\n])[ "\u00A0]*[=+\-@＝]""")]
    private static partial Regex FormulaWithOtherDelimiter { get; }

    // Matches one cell as a spreadsheet reads it if it splits at commas.
    [GeneratedRegex("""\G("(?<cell>([^"]|"")*)"|(?<cell>[^,\r]*))(,|\r\n)""")]
    private static partial Regex CommaCell { get; }

    [Theory]
    [InlineData(DataFormat.JsonLines, """
        {"key":"a","value":{"name":"Zoë","sum":-1.50,"tags":["x"]},"expiresAt":"2030-01-31T12:00:00.25Z"}
        {"key":"=b","siblings":[{"value":1},{"value":"two","expiresAt":"2030-01-31T12:00:00.25Z"}]}

        """)]
    [InlineData(DataFormat.Json, """
        [
        {"key":"a","value":{"name":"Zoë","sum":-1.50,"tags":["x"]},"expiresAt":"2030-01-31T12:00:00.25Z"},
        {"key":"=b","siblings":[{"value":1},{"value":"two","expiresAt":"2030-01-31T12:00:00.25Z"}]}
        ]

        """)]
    [InlineData(DataFormat.Csv, "\uFEFF" + """
        key,valueJson,expiresAt,siblingsJson
        a,"{""name"":""Zoë"",""sum"":-1.50,""tags"":[""x""]}",2030-01-31T12:00:00.25Z,
        '=b,,,"[{""value"":1},{""value"":""two"",""expiresAt"":""2030-01-31T12:00:00.25Z""}]"

        """)]
    public async Task Export_has_the_documented_text(DataFormat format, string text) =>
        Assert.Equal(text.ReplaceLineEndings(format == DataFormat.Csv ? "\r\n" : "\n"), await ExportAsync(Sample, format));

    [Fact]
    public async Task Selected_properties_become_columns() => Assert.Equal(
        "\uFEFFkey,sum,name,tags\r\na,-1.50,Zoë,\"[\"\"x\"\"]\"\r\nb,,'=1+1,\r\n",
        await ExportAsync([Sample[0], new("b", [Value("""{"name":"=1+1","sum":null}""")])], DataFormat.Csv, "sum", "name", "tags"));

    [Theory]
    [InlineData("""{"name":1}""", 1, "nmae", "No value has the property 'nmae'.")]
    [InlineData("""{"name":1}""", 2, "name", "The key 'k' has several values")]
    [InlineData("7", 1, "name", "The value of 'k' is not an object")]
    [InlineData("""{"key":1}""", 1, "key", "The first column is always 'key'")]
    [InlineData("""{"Value":1,"unit":"C"}""", 1, "Value", "A table with only 'Value' beside the key")]
    [InlineData("""{"valueJson":1,"unit":"C"}""", 1, "valueJson", "A table with only 'valueJson' beside the key")]
    public async Task Value_that_does_not_fit_the_columns_stops_the_export(string json, int siblings, string column, string message)
    {
        Entry[] entries = [new("k", [.. Enumerable.Repeat(Value(json), siblings)])];

        var misfit = await Assert.ThrowsAsync<ExportException>(() => ExportAsync(entries, DataFormat.Csv, column));

        Assert.StartsWith(message, misfit.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DataFormat.JsonLines)]
    [InlineData(DataFormat.Json)]
    [InlineData(DataFormat.Csv)]
    public async Task Export_without_keys_imports_no_keys(DataFormat format) =>
        Assert.Empty((await ImportRun.OfAsync(await ExportAsync([], format), new ImportOptions { Format = format })).Entries);

    [Theory]
    [InlineData(DataFormat.JsonLines, 1)]
    [InlineData(DataFormat.Json, 2)]
    [InlineData(DataFormat.Csv, 3)]
    [InlineData(DataFormat.Csv, 4)]
    [InlineData(DataFormat.Spreadsheet, 7)]
    public async Task Import_of_an_export_gives_the_same_keys_values_and_expiries(DataFormat format, int seed)
    {
        var random = new Random(seed);
        var deepest = Value(new string('[', KeyApi.MaxValueDepth) + new string(']', KeyApi.MaxValueDepth));
        var entries = Generate(random, () => [.. Enumerable.Range(0, random.Next(1, 3)).Select(_ => RandomValue(random))]);
        entries.Add(new Entry("deepest", [deepest, deepest]));

        var run = await ImportRun.OfAsync(await ExportAsync(entries, format), new ImportOptions());

        Assert.Empty(run.Problems);
        Assert.Equal(entries.Select(ImportRun.Format), run.Lines, StringComparer.Ordinal);
    }

    [Theory]
    [InlineData(DataFormat.Csv, 5)]
    [InlineData(DataFormat.Csv, 6)]
    [InlineData(DataFormat.Spreadsheet, 8)]
    public async Task Exported_cells_start_no_formula_and_import_as_the_original_text(DataFormat format, int seed)
    {
        var random = new Random(seed);
        var entries = Generate(random, () => [Serialize(new Dictionary<string, string> { ["@a"] = Text(random), ["b"] = Text(random) })]);

        var csv = await ExportAsync(entries, format, "@a", "b");

        Assert.DoesNotMatch(FormulaWithOtherDelimiter, csv[1..]);
        var cells = CommaCell.Matches(csv[1..]).Select(match => match.Groups["cell"].Value).ToList();
        Assert.Equal(3 * (entries.Count + 1), cells.Count);
        Assert.DoesNotContain(cells, cell => cell.TrimStart(' ') is ['=' or '+' or '-' or '@' or '\t' or '\r', ..] && !IsNumber(cell));
        var run = await ImportRun.OfAsync(csv, new ImportOptions());
        Assert.Equal(entries.Select(ImportRun.Format), run.Lines, StringComparer.Ordinal);

        static bool IsNumber(string cell) => cell is ['-', .. var digits] && decimal.TryParse(digits, out _);
    }

    private static EntryValue Value(string json) => new(new RawJson(Encoding.UTF8.GetBytes(json)));

    private static EntryValue Serialize<T>(T value) => Value(JsonSerializer.Serialize(value, ApiJson.Options));

    private static string Text(Random random) => string.Concat(random.GetItems(Pieces, random.Next(6)));

    private static EntryValue RandomValue(Random random)
    {
        var value = random.Next(4) switch
        {
            0 => Serialize(Text(random)),
            1 => Serialize(new Dictionary<string, object> { [Text(random)] = new object[] { Text(random), -1 } }),
            2 => Serialize(random.Next(-9, 9)),
            _ => Value(random.GetItems(["null", "true", "-0.0", "-1E+2", "\"\\u003d\""], 1)[0]),
        };
        return random.Next(3) == 0 ? value with { ExpiresAt = Expiry.AddMilliseconds(random.Next()) } : value;
    }

    private static List<Entry> Generate(Random random, Func<EntryValue[]> values) =>
    [
        .. Enumerable.Range(0, EntriesPerSeed).Select(_ => Text(random)).Where(key => key.Length > 0).Distinct(StringComparer.Ordinal)
            .Select(key => new Entry(key, values())),
    ];

    internal static async Task<string> ExportAsync(IEnumerable<Entry> entries, DataFormat format, params string[] columns)
    {
        using var output = new MemoryStream();
        await ExportWriter.WriteAsync(entries.ToAsyncEnumerable(), output, format, columns);
        return Encoding.UTF8.GetString(output.ToArray());
    }
}
