using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>Keys and values in JSON files, and JSON that must not be imported as it is.</summary>
public sealed class JsonImportTests
{
    private static readonly ImportOptions ById = ImportRun.ById with { Format = DataFormat.Json };

    [Theory]
    [InlineData("{\"id\":1}\n{\"id\":2,}", "Line 2: Invalid JSON at column 8: a trailing comma is not allowed.")]
    [InlineData("[{\"id\":\"é\"},{'id':2}]", "Line 1: Invalid JSON at column 14: strings and property names need double quotes")]
    [InlineData("[\r{\r\"id\":1,\r\"a\":NaN}]", "Line 4: Invalid JSON at column 5: NaN and Infinity")]
    [InlineData("{\"id\":1\r\n{\"id\":2}\r\n", "Line 2: Invalid JSON at column 1: expected a comma or '}'. The record starts on line 1.")]
    [InlineData("{\"id\":\"1}\n{\"id\":2}\n", "Line 1: Invalid JSON at column 10: a line break")]
    [InlineData("{\"id\":1}\n{\"id\":2,\"a", "Line 2: Invalid JSON at column 11: the input ends")]
    [InlineData("{\"id\":1},\n{\"id\":2}", "Line 1: Invalid JSON at column 9: a comma between records")]
    [InlineData("[{\"id\":1},\n", "Line 2: Invalid JSON at column 1: the array has no closing ']'.")]
    [InlineData("[{\"id\":1}", "Line 1: Invalid JSON at column 10: the array has no closing ']'.")]
    [InlineData("[{\"id\":1},\n]", "Line 2: Invalid JSON at column 1: a trailing comma")]
    [InlineData("[{\"id\":1}\n{\"id\":2}]", "Line 2: Invalid JSON at column 1: expected a comma or ']'.")]
    [InlineData("[{\"id\":1}]\n[{\"id\":2}]", "Line 2: Invalid JSON at column 1: text follows the end of the array.")]
    [InlineData("// exported\n[]", "Line 1: Invalid JSON at column 1: comments are not allowed.")]
    [InlineData("```json\n[]\n```", "Line 1: Invalid JSON at column 1: backticks")]
    [InlineData("{\"id\":\"\\ud800\"}", "Line 1: Invalid JSON at column 7: the string contains an unpaired surrogate.")]
    [InlineData("[{\"id\":1},{\"id\":2},{\"id\":\"1\"}]", "Line 1 (item 3): The key '1' is also on line 1 (item 1).")]
    [InlineData("{\"id\":1}\n{\"id\":\"\"}", "Line 2: The key is empty.")]
    [InlineData("{\"id\":null}", "Line 1: The key 'id' must be a string or a whole number, not 'null'.")]
    [InlineData("{\"id\":12.0}", "Line 1: The key 'id' must be a string or a whole number, not '12.0'.")]
    [InlineData("{\"id\":1,\"id\":2}", "Line 1: The record has 'id' more than once.")]
    [InlineData("[{\"id\":1},7]", "Line 1 (item 2): A record must be a JSON object, not '7'.")]
    [InlineData("{\"data\":[{\"id\":1}]}", "Line 1: The record has no property 'id'. It has 'data'. If the records are in 'data'")]
    public async Task Doubtful_JSON_is_reported_with_line_and_cause(string text, string message) =>
        Assert.StartsWith(message, await ImportRun.FirstErrorAsync(text, ById), StringComparison.Ordinal);

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    public async Task Missing_quote_is_reported_alike_in_the_last_line_and_in_others(string lineBreak)
    {
        var text = $"{{\"id\":1}}{lineBreak}{{\"id\":\"2}}{lineBreak}";

        Assert.Equal(await ImportRun.FirstErrorAsync(text + "{\"id\":3}", ById), await ImportRun.FirstErrorAsync(text, ById));
    }

    [Theory]
    [InlineData("{\"id\":\"2}", true)]
    [InlineData("{\"id\":\"2\\\"}", true)]
    [InlineData("{\"id\":\"2\\\\\"", false)]
    [InlineData("{\"id\":\"2\"\n", false)]
    public async Task End_of_the_file_suggests_a_missing_quote_only_inside_a_string(string text, bool isInString)
    {
        var error = await ImportRun.FirstErrorAsync(text, ById);

        Assert.Contains("the input ends", error, StringComparison.Ordinal);
        Assert.Equal(isInString, error.Contains("a quote is missing", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""{ "ID": 12345678901234567890, "n": 1.50e0 }""", """12345678901234567890={"ID":12345678901234567890,"n":1.50e0}""")]
    [InlineData("""{"Id":1,"id":"\u0041\\","s":"}]\"{"}""", """A\={"Id":1,"id":"\u0041\\","s":"}]\"{"}""")]
    public async Task Record_keeps_its_numbers_and_escapes(string text, string line) =>
        Assert.Equal([line], (await ImportRun.OfAsync(text, ById)).Lines);

    [Theory]
    [InlineData("""{"_id":"x1","id":"c1"} {"_id":"x2"}""")]
    [InlineData("""{"_id":"x2"} {"_id":"x1","id":"c1"}""")]
    [InlineData("""{"_id":"x2"} {"id":"c1"}""")]
    [InlineData("""{"ID":"x2"} {"ID":"x1","id":"c1"}""")]
    public async Task Record_without_the_key_is_not_stored_under_another_property(string text)
    {
        var run = await ImportRun.OfAsync(text, ById);

        Assert.Equal("c1", Assert.Single(run.Entries).Key);
        Assert.StartsWith("Line 1: The record has no property 'id'.", Assert.Single(run.Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"_id":"a"} {"_id":"b"}""", "_id")]
    [InlineData("""{"id":"a"} {"ID":"b"}""", "ID")]
    public async Task Key_in_another_spelling_is_used_with_a_note(string text, string spelling)
    {
        var run = await ImportRun.OfAsync(text, ById);

        Assert.Equal(["a", "b"], run.Entries.Select(entry => entry.Key));
        Assert.Contains($"its key was taken from '{spelling}'", run.Notes, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Files_that_were_joined_with_their_byte_order_marks_are_read() =>
        Assert.Equal(2, (await ImportRun.OfAsync("\uFEFF{\"id\":1}\r\n\uFEFF{\"id\":2}\r\n", ById)).Entries.Count);

    [Theory]
    [InlineData("""{"id":1,"name":"Ann"}""")]
    [InlineData("id;name\n1;Ann")]
    public async Task File_that_is_no_export_offers_its_fields_as_the_key(string text)
    {
        var missing = await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync(text, new ImportOptions()));

        Assert.Contains("Set --key", missing.Message, StringComparison.Ordinal);
        Assert.Equal(["id", "name"], missing.KeyCandidates);
    }

    [Fact]
    public async Task End_of_the_buffer_changes_neither_a_record_nor_an_error()
    {
        const int BufferSizeBytes = 64 * 1024;
        const string Valid = "{\"total\":12345,\"rows\":[{\"id\":\"é\"}]}\r\n\uFEFF{\"rows\":[{\"id\":678}]}\r\n";
        const string Invalid = Valid + "{\"rows\":[{\"id\":NaN}]}";
        var options = ImportRun.ById with { RecordsPath = "rows", Format = DataFormat.JsonLines };

        foreach (var padding in Enumerable.Range(0, Invalid.Length + 4).Select(shift => new string(' ', BufferSizeBytes - shift)))
        {
            var run = await ImportRun.OfAsync(padding + Valid, options);
            var error = await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync(padding + Invalid, options));

            Assert.Equal([("é", 1L), ("678", 2L)], run.Entries.Select(entry => (entry.Key, (long)entry.Line!)));
            Assert.StartsWith("Line 3: Invalid JSON at column 16: NaN and Infinity", error.Message, StringComparison.Ordinal);
        }
    }
}
