using System.Text;
using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>Saves three customers in the ways that people, Windows and spreadsheets do, and expects the same keys from all.</summary>
public sealed class SavedFileTests
{
    private static readonly string[][] Table =
    [
        ["id", "name", "note"],
        ["007", "Zoë Müller-Weiß", "says \"hi\", then; leaves"],
        ["8", "O’Brien", "first line\nsecond line"],
        ["9", "Niño €5", ""],
    ];

    private static readonly string[] Objects =
    [
        """{"id":"007","name":"Zoë Müller-Weiß","note":"says \"hi\", then; leaves"}""",
        """{"id":"8","name":"O’Brien","note":"first line\nsecond line"}""",
        """{"id":"9","name":"Niño €5","note":""}""",
    ];

    private static readonly string[] Expected = [$"c/007={Objects[0]}", $"c/8={Objects[1]}", $"c/9={Objects[2]}"];
    private static readonly ImportOptions Options = ImportRun.ById with { Prefix = "c/" };

    // Each function changes the lines of a table. Its second argument is the delimiter.
    private static readonly Dictionary<string, Func<List<string>, string, IEnumerable<string>>> Layouts = new()
    {
        ["plain"] = (lines, _) => lines,
        ["title"] = (lines, d) => [$"Customer report{d}{d}", $"{d}{d}", .. lines],
        ["title with a comma and quotes"] = (lines, _) => ["\"Gold\" customers, March", .. lines],
        ["comments"] = (lines, _) => ["# Exported: 2024-01-31, 12:00, by Ann, again", "# Source: shop", .. lines],
        ["group names"] = (lines, d) => [$"Details{d}{d}Values", .. lines],
        ["Excel's delimiter hint"] = (lines, d) => [$"sep={d}", .. lines],
        ["empty rows"] = (lines, d) => ["", lines[0], "", lines[1], "   ", .. lines[2..], $"{d}{d}", "", "\u001A"],
        ["trailing delimiter"] = (lines, d) => lines.Select(line => line + d),
        ["trailing delimiter below the header"] = (lines, d) => [lines[0], .. lines[1..].Select(line => line + d)],
        ["empty first column"] = (lines, d) => lines.Select(line => d + line),
    };

    private static readonly Dictionary<string, Func<string, string>> JsonShapes = new()
    {
        ["lines"] = end => string.Join(end, Objects) + end,
        ["lines without a final line break"] = end => string.Join(end, Objects),
        ["lines with gaps"] = end => $"{end}{string.Join($"{end}  {end}", Objects)}{end}{end}",
        ["indented values"] = end => string.Join(end, Objects.Select(json => Indent(json, end))),
        ["array on one line"] = _ => $"[{string.Join(',', Objects)}]",
        ["indented array"] = end => $"[{end}{string.Join($",{end}", Objects.Select(json => Indent(json, end)))}{end}]{end}",
    };

    public static TheoryData<string, bool> Encodings => new()
    {
        { "utf-8", false }, { "utf-8", true }, { "utf-16LE", true }, { "utf-16BE", true }, { "utf-32LE", true }, { "utf-32BE", true },
    };

    public static TheoryData<string> LayoutNames => [.. Layouts.Keys];

    private static string[] LineEnds => ["\n", "\r\n", "\r"];

    [Theory]
    [MemberData(nameof(LayoutNames))]
    public async Task Table_gives_the_same_keys_with_any_delimiter_quoting_and_line_end(string layout)
    {
        var styles =
            from delimiter in new[] { ",", ";", "\t", "|" }
            from lineEnd in LineEnds
            from quoting in new[] { (All: false, Padding: ""), (All: true, Padding: ""), (All: false, Padding: " ") }
            select (delimiter, lineEnd, quoting);
        foreach (var (delimiter, lineEnd, (quotesAll, padding)) in styles)
        {
            var text = string.Join(lineEnd, Layouts[layout](ToLines(delimiter + padding, quotesAll), delimiter));
            await ShouldGiveTheCustomersAsync(Encoding.UTF8.GetBytes(text), text);
        }
    }

    [Theory]
    [MemberData(nameof(Encodings))]
    public async Task Every_format_gives_the_same_keys_in_this_encoding(string name, bool hasByteOrderMark)
    {
        var tables = LineEnds.Select(end => string.Join(end, ToLines(";", quotesAll: false)) + end);
        foreach (var text in tables.Concat(JsonShapes.Values.SelectMany(shape => LineEnds.Select(shape))))
        {
            var content = ImportOptionParser.ParseEncoding(name).GetBytes(hasByteOrderMark ? $"\uFEFF{text}" : text);
            await ShouldGiveTheCustomersAsync(content, text);
        }
    }

    [Theory]
    [InlineData("ID,NAME,NOTE")]
    [InlineData("Id ,\"Name\n\",No_te")]
    public async Task Header_in_another_spelling_is_noted_and_can_be_respelled(string header)
    {
        var text = string.Join('\n', [header, .. ToLines(",", quotesAll: false)[1..]]);

        var asInHeader = await ImportRun.OfAsync(text, Options);
        Assert.Equal(["c/007", "c/8", "c/9"], asInHeader.Entries.Select(entry => entry.Key));
        Assert.StartsWith("Line 1: The header writes 'id' as 'I", asInHeader.Notes, StringComparison.Ordinal);
        Assert.Equal(Expected, (await ImportRun.OfAsync(text, Options with { Columns = Table[0] })).Lines);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\uFEFF")]
    public async Task Invalid_byte_far_into_a_file_is_reported_with_a_line_near_it(string mark)
    {
        var filler = string.Concat(Enumerable.Range(2, 40_000).Select(id => $"{id},Ann\r\n"));
        byte[] content = [.. Encoding.UTF8.GetBytes($"{mark}id,name\r\n1,Zoë\r\n{filler}"), .. Encoding.Latin1.GetBytes("x,Zoë\r\n")];

        Assert.Matches(@"0xEB, on line (39\d{3}|4000[0-3]) ", await ImportRun.FirstErrorAsync(content, ImportRun.ById));
    }

    [Theory]
    [InlineData("504B030414", "spreadsheet workbook")]
    [InlineData("D0CF11E0A1", "Excel workbook")]
    [InlineData("1F8B0800", "The gzip file is cut off")]
    [InlineData("", "The file is empty.")]
    [InlineData("EFBBBF0D0A", "The file is empty.")]
    [InlineData("FFFE690064000A0031", "not valid utf-16")]
    [InlineData("69640AC3", "not valid utf-8")]
    public async Task File_that_is_not_text_is_rejected_with_the_cause(string hex, string cause) =>
        Assert.Contains(cause, await ImportRun.FirstErrorAsync(Convert.FromHexString(hex), ImportRun.ById), StringComparison.Ordinal);

    private static string Indent(string json, string lineEnd) => json
        .Replace("{", $"{{{lineEnd}\t", StringComparison.Ordinal)
        .Replace("\",\"", $"\",{lineEnd}\t\"", StringComparison.Ordinal)
        .Replace("\":\"", "\": \"", StringComparison.Ordinal)
        .Replace("}", $"{lineEnd}}}", StringComparison.Ordinal);

    private static List<string> ToLines(string delimiter, bool quotesAll)
    {
        return [.. Table.Select(row => string.Join(delimiter, row.Select(Quote)))];

        string Quote(string cell) => quotesAll || cell.AsSpan().ContainsAny(delimiter[0], '"', '\n')
            ? $"\"{cell.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : cell;
    }

    private static async Task ShouldGiveTheCustomersAsync(byte[] content, string text)
    {
        var run = await ImportRun.OfAsync(content, Options);
        Assert.True(
            run.Check.InvalidCount == 0 && run.Lines.SequenceEqual(Expected),
            $"{text}\nwas read as\n{string.Join('\n', run.Lines.Concat(run.Problems))}");
    }
}
