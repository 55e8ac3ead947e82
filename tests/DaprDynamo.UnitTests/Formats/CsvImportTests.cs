using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>The conversion of cells, and tables that must not be imported as they are.</summary>
public sealed class CsvImportTests
{
    [Theory]
    [InlineData("id,name\n1,Ann\n\n,Bob", "Line 4: The key is empty.")]
    [InlineData("id,name\r1,\"A\rB\"\r\" \",Bob", "Line 4: The key is empty.")]
    [InlineData("id,name\r\n1,\"A\r\nB\"\r\n2,Bob\r\n1,Cy", "Line 5: The key '1' is also on line 2.")]
    [InlineData("id,name\n1,Ann\n2,Smith, Bob", "Line 3: The row has 3 cells, but the header has 2. Put a cell")]
    [InlineData("id,name,city\n1,Ann,\n2,Smith, Bob,", "Line 3: The row has 4 cells, but the header has 3.")]
    [InlineData("id,name,city\n1,Smith, Ann,\n2,Bob,", "Line 3: The row has 3 cells, but the first row has 4.")]
    [InlineData("id,name,city\n1,Ann,Rome\n2,Bo", "Line 3: The row has 2 cells, but the header has 3.")]
    [InlineData("id,name,\n1,Smith, Ann", "Line 2: 'Ann' is in column 3, which has no name.")]
    [InlineData("id,name\n1,\"Ann\n2,Bob\n", "Line 2: Cell 2 starts with a quote, but does not end with the matching one")]
    [InlineData("id,name\n1,\"Ann\n2,\"Bob\"\n", "Line 2: Cell 2 starts with a quote")]
    [InlineData("id,name\n1,\"say \\\"hi\\\"\"\n", "Line 2: Cell 2 starts with a quote")]
    [InlineData("id,name\n1,Ann\n\uFEFFid,name\n2,Bob", "Line 3: The row repeats the header.")]
    [InlineData("id,name,sum\n1,Ann,2\nTotal,,2\n,,\n", "Line 3: The last row has the key 'Total'")]
    [InlineData("id,name,name\n1,a,b", "Line 1: Columns 2 and 3 both count as 'name'.")]
    [InlineData("ID,Id\n1,2", "Line 1: Columns 1 and 2 both count as 'ID'.")]
    [InlineData("Report\n\nnr;name\n1;Ann", "Line 3: No column is named 'id'. The columns are 'nr', 'name'. Set --key")]
    [InlineData("code,name\nen,English\nid,Indonesian\nit,Italian", "Line 1: No column is named 'id'.")]
    [InlineData("code,name\nen,English\n\nid,Indonesian\nit,Italian", "Line 1: No column is named 'id'.")]
    [InlineData("```csv\nid,name\n1,Ann\n```", "Line 4: The row has 1 cell, but the header has 2.")]
    [InlineData("sep=,\n,,\n", "Line 1: The file has no header row")]
    public async Task Doubtful_table_is_reported_with_line_and_cause(string text, string message) =>
        Assert.StartsWith(message, await ImportRun.FirstErrorAsync(text, ImportRun.ById), StringComparison.Ordinal);

    [Theory]
    [InlineData("id,v\n1,5\" disk", """{"id":"1","v":"5\" disk"}""", "")]
    [InlineData("id,v\n1,\" a \"", """{"id":"1","v":" a "}""", "")]
    [InlineData("id,v\n1,'=A1", """{"id":"1","v":"'=A1"}""", "")]
    [InlineData("id,v,,\n1,a", """{"id":"1","v":"a"}""", "")]
    [InlineData("id\n1", """{"id":"1"}""", "")]
    [InlineData("id,v\n1, a ", """{"id":"1","v":"a"}""", "Line 2: Spaces around a cell were removed.")]
    [InlineData("Title\nid,v\n1,a", """{"id":"1","v":"a"}""", "Line 1: Skipped, because it is above the header on line 2.")]
    [InlineData("ID\nid;v\n1;a", """{"id":"1","v":"a"}""", "Line 1: Skipped, because it is above the header on line 2.")]
    [InlineData("Id\n\nid\tv\n1\ta", """{"id":"1","v":"a"}""", "Line 1: Skipped, because it is above the header on line 3.")]
    public async Task Cell_keeps_its_text_unless_a_note_says_otherwise(string text, string value, string note)
    {
        var run = await ImportRun.OfAsync(text, ImportRun.ById);

        Assert.Equal(value, Assert.Single(run.Entries).Values[0].Json.ToString());
        Assert.Equal(note.Length > 0 ? 1 : 0, run.Check.Notes.Count);
        Assert.StartsWith(note, run.Notes, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("number", null, "007", "7")]
    [InlineData("number", null, "+.50", "0.50")]
    [InlineData("number", null, "\u22121.5E+3", "-1.5E+3")]
    [InlineData("number", null, "12345678901234567890123", "12345678901234567890123")]
    [InlineData("number", null, "0.125", "0.125")]
    [InlineData("number", null, "12,5", "12.5")]
    [InlineData("number", null, "", "null")]
    [InlineData("number", DecimalMark.Point, "1,234.5", "1234.5")]
    [InlineData("number", DecimalMark.Point, "1.234", "1.234")]
    [InlineData("number", DecimalMark.Comma, "1.234", "1234")]
    [InlineData("number", DecimalMark.Comma, "-1\u00A0234,50", "-1234.50")]
    [InlineData("boolean", null, "TRUE", "true")]
    [InlineData("boolean", null, "no", "false")]
    [InlineData("json", null, "[1, {}]", "[1,{}]")]
    [InlineData("string", null, "007", "\"007\"")]
    public async Task Typed_cell_is_converted(string type, DecimalMark? mark, string cell, string json)
    {
        var run = await ImportRun.OfAsync($"id;Unit Price\n1;{cell}", Typed(type, mark));

        Assert.Equal([$$"""1={"id":"1","Unit Price":{{json}}}"""], run.Lines);
    }

    [Theory]
    [InlineData("number", null, "1,234", "depends on the decimal mark. Set --decimal")]
    [InlineData("number", null, "1.234", "depends on the decimal mark")]
    [InlineData("number", DecimalMark.Point, "12,5", "is not a number with a decimal point.")]
    [InlineData("number", DecimalMark.Comma, "12.5", "is not a number with a decimal comma.")]
    [InlineData("number", null, "NaN", "is not a number.")]
    [InlineData("number", null, "(12)", "is not a number.")]
    [InlineData("number", null, "-", "is not a number.")]
    [InlineData("number", null, "１２", "is not a number.")]
    [InlineData("boolean", null, "maybe", "is not a boolean.")]
    [InlineData("json", null, "[1,]", "is not valid JSON: a trailing comma")]
    public async Task Cell_of_another_type_is_reported(string type, DecimalMark? mark, string cell, string cause) => Assert.StartsWith(
        $"Line 2: '{cell}' in column 'Unit Price' {cause}",
        await ImportRun.FirstErrorAsync($"id;Unit Price\n1;{cell}", Typed(type, mark)),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("key,value\na,007", "a=\"007\"")]
    [InlineData("Value;Key;Expires at\n;a;2030-01-31T13:00:00+01:00", "a=\"\" @ 2030-01-31 12:00:00.000")]
    [InlineData("key,valueJson,expiresAt,siblingsJson\na,TRUE,,", "a=true")]
    [InlineData("key,name,sum\n'-a,Ann,'=A1", """-a={"name":"Ann","sum":"=A1"}""")]
    public async Task Table_with_a_key_column_needs_no_options(string text, string line) =>
        Assert.Equal([line], (await ImportRun.OfAsync(text, new ImportOptions())).Lines);

    [Fact]
    public async Task Apostrophe_that_is_removed_from_a_table_of_keys_and_values_is_noted() => Assert.StartsWith(
        "Line 2: An apostrophe before",
        (await ImportRun.OfAsync("key,value\nphone,'+41 79", new ImportOptions())).Notes,
        StringComparison.Ordinal);

    [Fact]
    public async Task Column_that_an_entry_cannot_hold_is_reported() => Assert.StartsWith(
        "Line 1: The table has keys and values, so the column 'Remarks' would be lost.",
        await ImportRun.FirstErrorAsync("key,valueJson,Remarks\na,1,ok", new ImportOptions()),
        StringComparison.Ordinal);

    [Fact]
    public async Task Selected_columns_may_leave_out_the_key_and_an_unnamed_index() => Assert.Equal(
        ["7={\"name\":\"Ann\"}"], (await ImportRun.OfAsync(",id,NAME,x\n0,7,Ann,y", ImportRun.ById with { Columns = ["name"] })).Lines);

    [Fact]
    public async Task Option_that_would_have_no_effect_is_rejected()
    {
        const string Table = "id,a,b\n1,2,3";
        var byId = ImportRun.ById;
        (string Text, ImportOptions Options, string Message)[] cases =
        [
            (Table, byId with { Types = [("c", CellType.Number)] }, "--type names 'c', but the columns are 'id', 'a', 'b'."),
            (Table, byId with { Types = [("a", CellType.Number), ("A", CellType.Json)] }, "--type names 'A' twice."),
            (Table, byId with { Types = [("a", CellType.Number)], Columns = ["b"] }, "--type names 'a' although"),
            (Table, byId with { Columns = ["c"] }, "--columns names 'c'"),
            (Table, byId with { DecimalMark = DecimalMark.Comma }, "--decimal applies only to number columns."),
            (Table, byId with { Delimiter = ';' }, "No column is named 'id'."),
            ($"\uFEFF{Table}", byId with { Encoding = ImportOptionParser.ParseEncoding("gbk") }, "Do not set --encoding."),
            ("""{"id":1}""", byId with { Types = [("id", CellType.Text)] }, "--type applies only to CSV"),
        ];
        foreach (var (text, options, message) in cases)
        {
            Assert.Contains(message, await ImportRun.FirstErrorAsync(text, options), StringComparison.Ordinal);
        }
    }

    private static ImportOptions Typed(string type, DecimalMark? mark) =>
        ImportRun.ById with { Types = ImportOptionParser.ParseTypes($"unit_price={type}"), DecimalMark = mark };
}
