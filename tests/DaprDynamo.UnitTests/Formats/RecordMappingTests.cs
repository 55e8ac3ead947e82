using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>The options that locate records, keys, values and expiries, and that decode base64.</summary>
public sealed class RecordMappingTests
{
    private static readonly ImportOptions ById = ImportRun.ById;
    private static readonly ImportOptions Wrapped = ById with { RecordsPath = "result.rows" };
    private static readonly ImportOptions Encoded = ById with { ValueField = "v", Base64 = Base64Parts.Key | Base64Parts.Value };
    private static readonly string[] Noise = ["1", "null", "true", "-2.5e3", "\"}],\\\"\"", "[]", "{}", """{"rows":[{"id":0}]}"""];

    public static TheoryData<string, ImportOptions, string> Mistakes => new()
    {
        { """{"result":{"items":[]}}""", Wrapped, "Line 1: The record has no property 'rows'. It has 'items'. Check --records." },
        { """{"result":7}""", Wrapped, "Line 1: --records needs an object with 'rows' here." },
        { """{"result":{"rows":[{"id":1},7]}}""", Wrapped, "Line 1 (item 2): A record must be a JSON object" },
        { """{"result" {}}""", Wrapped, "Line 1: Invalid JSON at column 11: expected a colon." },
        { """{result:{}}""", Wrapped, "Line 1: Invalid JSON at column 2: expected a property name" },
        { "id\n1", Wrapped, "--records applies only to JSON" },
        { """{"id":1}""", ById with { ValueField = "v" }, "Line 1: The record has no property 'v'. It has 'id'." },
        { """{"id":1}""", new() { KeyField = "id,n" }, "Line 1: The record has no property 'n'." },
        { """{"id":1,"ttl":null}""", ById with { ExpiryField = "tll" }, "--expiry names 'tll', but no record has that property." },
        { """[{"id":1,"TTL":1900000000},{"id":2,"ttl":null}]""", ById with { ExpiryField = "ttl" }, "Line 1 (item 1): The record has" },
        { "id,a\n1,2", ById with { ExpiryField = "b" }, "Line 1: --expiry names 'b', but the columns are 'id', 'a'." },
        { "id,a\n1,2", ById with { ValueField = "a", Columns = ["id"] }, "Line 1: --value names 'a', but --columns omits it." },
        { "key,value\n1,2", new() { ValueField = "value" }, "--value also needs --key." },
        { """{"key":"a","value":1}""", new() { ExpiryField = "value" }, "--expiry also needs --key." },
        { """{"key":"a","value":1}""", new() { Base64 = Base64Parts.Key }, "--base64 also needs --key." },
        { "id\n1", ById with { Base64 = Base64Parts.Value }, "--base64 also needs --value." },
        { "id,v\n/w==,YQ==", Encoded, "Line 2: The key '/w==' is not UTF-8 text in base64." },
        { "id,v\nYQ==,a!", Encoded, "Line 2: The value 'v' must be base64 text" },
        { ",id\nRome,1", ById, "Line 2: 'Rome' is in column 1, which has no name." },
        { """{"Item":{"id":{"S":"a"},"n":{"N":"x"}}}""", ById, "Line 1: The DynamoDB type 'N' cannot be '\"x\"'." },
        { """{"Item":{"id":{"S":"a"},"n":1}}""", ById, "Line 1: '1' is not a DynamoDB attribute" },
    };

    [Theory]
    [MemberData(nameof(Mistakes), DisableDiscoveryEnumeration = true)]
    public async Task Option_that_does_not_fit_the_file_is_reported(string text, ImportOptions options, string message) =>
        Assert.StartsWith(message, await ImportRun.FirstErrorAsync(text, options), StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"a":{"b":"nested"},"a.b":"direct"}""", "a.b", "direct")]
    [InlineData("""{"a":1,"a.b":{"c":2}}""", "a.b.c", "2")]
    [InlineData("""{"a,b":"direct","a":1,"b":2}""", "a,b", "direct")]
    public async Task Property_with_the_whole_name_precedes_a_path_or_list(string text, string field, string key) =>
        Assert.Equal(key, Assert.Single((await ImportRun.OfAsync(text, new ImportOptions { KeyField = field })).Entries).Key);

    [Theory]
    [InlineData("2030-01-31T12:00:00Z", true)]
    [InlineData("2030-01-31 17:30:00+05:30", true)]
    [InlineData("2030-01-31 07:00:00.000-05", true)]
    [InlineData("2030-01-31 12:00:00+00", true)]
    [InlineData("2030-01-31T13:00+01:00", true)]
    [InlineData("2030-01-31T13:00:00.000000000+0100", true)]
    [InlineData("2030-01-31 17:30:00 +05:30", true)]
    [InlineData("2030-01-31 12:00:00 UTC", true)]
    [InlineData("2030-02-30T12:00:00Z", false)]
    [InlineData("1896091200", true)]
    [InlineData("1896091200000.0", true)]
    [InlineData("2030-01-31 12:00:00", false)]
    [InlineData("01/02/2030", false)]
    [InlineData("3600", false)]
    [InlineData("-1", false)]
    [InlineData("1896091200000000", false)]
    public async Task Expiry_must_be_an_unambiguous_time_wherever_it_stands(string text, bool isValid)
    {
        DateTimeOffset?[] expected = isValid ? [new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.Zero)] : [];

        Assert.All(await ReadExpiriesAsync(text), expiries => Assert.Equal(expected, expiries));
    }

    [Theory]
    [InlineData("")]
    [InlineData("infinity")]
    public async Task Expiry_can_say_never_wherever_it_stands(string text) =>
        Assert.All(await ReadExpiriesAsync(text), expiries => Assert.Null(Assert.Single(expiries)));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Wrapped_records_are_found_among_other_properties_unless_the_file_is_cut_off(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 40; round++)
        {
            var ids = Enumerable.Range(1, random.Next(4)).ToList();
            var rows = $"[{string.Join(',', ids.Select(id => Surround(random, "id", $"{id}")))}]";
            var page = JsonNode.Parse(Surround(random, "result", Surround(random, "rows", rows)))!;
            var text = page.ToJsonString(new JsonSerializerOptions { WriteIndented = random.Next(2) == 0 });

            Assert.Equal(ids.Select(id => $"{id}"), (await ImportRun.OfAsync(text, Wrapped)).Entries.Select(entry => entry.Key));
            await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync(text[..random.Next(1, text.Length)], Wrapped));
        }
    }

    [Fact]
    public async Task Wrapped_array_can_be_larger_than_a_record()
    {
        var rows = Enumerable.Range(0, 10).Select(id => $$"""{"id":{{id}},"v":"{{new string('x', 1_000_000)}}"}""");
        var text = new StringBuilder("""{"result":{"rows":[""").AppendJoin(',', rows).Append("]}}").ToString();

        Assert.Equal(10, (await ImportRun.OfAsync(text, Wrapped)).Entries.Count);
    }

    private static async Task<IEnumerable<IEnumerable<DateTimeOffset?>>> ReadExpiriesAsync(string text)
    {
        ImportRun[] runs =
        [
            await ImportRun.OfAsync($"id,until\na,{text}", ById with { ExpiryField = "until" }),
            await ImportRun.OfAsync($"key,value,expiresAt\na,1,{text}", new()),
            await ImportRun.OfAsync($$"""{"key":"a","value":1,"expiresAt":"{{text}}"}""", new()),
        ];
        return runs.Select(run => run.Entries.Select(entry => entry.Values[0].ExpiresAt));
    }

    private static string Surround(Random random, string name, string json)
    {
        List<string> properties = [.. random.GetItems(Noise, random.Next(4)).Select((value, index) => $"\"{name}{index}\":{value}")];
        properties.Insert(random.Next(properties.Count + 1), $"\"{name}\":{json}");
        return $"{{{string.Join(',', properties)}}}";
    }
}
