using System.Text.RegularExpressions;
using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>Imports the files of other stores and programs. Their README says how each was written.</summary>
public sealed class OtherProgramsTests
{
    private const string Until = " @ 2030-01-31 12:00:00.250";

    private static readonly string[] Settings =
    [
        """app/db={"host":"db","pool":5}""", "app/empty=\"\"", "app/logo=\"data:application/octet-stream;base64,iVBORwD/\"",
        "app/owner=\"Zoë\"", "app/port=\"5432\"",
    ];

    [Theory]
    [InlineData("consul-kv-export.json", "'consul kv export'", "Line 17: The key has flags")]
    [InlineData("etcd-get.json", "'etcdctl get -w json'", "The key has a lease.")]
    public async Task Export_of_a_key_value_store_is_recognized(string file, string format, string loss)
    {
        var run = await ImportAsync(file, new() { AllowsLoss = true });

        Assert.Equal(Settings, run.Lines);
        Assert.Contains($"The file is read as the output of {format}.", run.Notes, StringComparison.Ordinal);
        Assert.Contains(loss, run.Notes, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Options_read_a_format_that_has_no_preset()
    {
        var run = await ImportAsync("consul-http-api.json", new() { KeyField = "Key", ValueField = "Value", Base64 = Base64Parts.Value });

        Assert.Equal([Settings[0], "app/empty=null", .. Settings[2..]], run.Lines);
    }

    [Theory]
    [InlineData("consul-kv-export.json", "key", """app/db={"key":"app/db","flags":0,"value":"eyJob3N0""")]
    [InlineData("dynamodb-export.json.gz", "Item.id.S", """007={"Item":{"id":{"S":"007"},""")]
    public async Task Key_of_the_file_as_it_is_turns_the_preset_into_a_note(string file, string key, string firstLine)
    {
        var run = await ImportAsync(file, new() { KeyField = key });

        Assert.StartsWith(firstLine, run.Lines.First(), StringComparison.Ordinal);
        Assert.Contains("but is read as plain JSON", Assert.Single(run.Check.Notes).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("etcd-get-nothing.json", null, 0, "The file is read as")]
    [InlineData("etcd-get-limit.json", null, 1, "'more' says that the source has more records")]
    [InlineData("dynamodb-scan.json", "id", 1, "'LastEvaluatedKey' says that the source has more records")]
    [InlineData("pandas.csv", "id", 2, "it was skipped as a row number")]
    [InlineData("postgres-text.tsv", "id", 2, "the text format of PostgreSQL")]
    [InlineData("mongo.csv", "_id", 2, "as in mongoexport's CSV")]
    public async Task Note_names_what_the_import_lacks(string file, string? key, int keyCount, string note)
    {
        var run = await ImportAsync(file, new() { KeyField = key, AllowsLoss = true });

        Assert.Equal(keyCount, run.Entries.Count);
        Assert.Contains(note, run.Notes, StringComparison.Ordinal);
    }

    [Fact]
    public async Task DynamoDB_items_lose_their_types_and_keep_their_digits() => Assert.Equal(
        [
            """007/1={"id":"007","order":1,"name":"Bond, James","total":12345678901234567890.5,"until":1896091200}"""
                + " @ 2030-01-31 12:00:00.000",
            """8/2={"id":"8","order":2,"name":"Zoë","more":{"list":[true,null,"AAE="],"sizes":[1,2],"tags":["a"]}}""",
        ],
        (await ImportAsync("dynamodb-export.json.gz", new() { KeyField = "id,order", ExpiryField = "until" })).Lines);

    [Fact]
    public async Task DynamoDB_export_offers_its_attributes_as_the_key() => Assert.Equal(
        ["id", "age"], (await Assert.ThrowsAsync<ImportException>(() => ImportAsync("dynamodb-scan.json", new()))).KeyCandidates);

    [Theory]
    [InlineData("postgres.csv")]
    [InlineData("postgres.tsv")]
    [InlineData("postgres-text.tsv")]
    public async Task PostgreSQL_table_has_its_types(string file)
    {
        var types = ImportOptionParser.ParseTypes("age=number,vip=boolean,tags=json");

        var run = await ImportAsync(file, ImportRun.ById with { Types = types, Columns = ["age", "vip", "tags"] });

        Assert.Equal(["""007={"age":37,"vip":true,"tags":["a"]}""", """8={"age":null,"vip":false,"tags":[]}"""], run.Lines);
    }

    [Theory]
    [InlineData("postgres.csv", null)]
    [InlineData("postgres-text.tsv", null)]
    [InlineData("postgres.json", null)]
    [InlineData("postgres.jsonl", null)]
    [InlineData("pandas.csv", null)]
    [InlineData("pandas.tsv.gz", null)]
    [InlineData("pandas-records.json", null)]
    [InlineData("pandas-table.json", "data")]
    public async Task Table_gives_the_same_values_and_expiries_in_every_format(string file, string? records)
    {
        var run = await ImportAsync(file, ImportRun.ById with { ValueField = "name", ExpiryField = "until", RecordsPath = records });

        // pandas escapes non-ASCII characters in JSON, and an import keeps escapes.
        Assert.Equal([$"007=\"Bond, James\"{Until}", "8=\"Zoë\""], run.Lines.Select(Regex.Unescape));
    }

    [Theory]
    [InlineData("mongo.jsonl")]
    [InlineData("mongo-canonical.json")]
    public async Task MongoDB_IDs_and_dates_are_keys_and_expiries(string file)
    {
        var run = await ImportAsync(file, new() { KeyField = "_id", ValueField = "name", ExpiryField = "until" });

        Assert.Equal([$"65b9a1f0c2a4e5d6f7a8b901=\"Bond, James\"{Until}", "65b9a1f0c2a4e5d6f7a8b902=\"Zoë\""], run.Lines);
    }

    internal static string PathOf(string file) =>
        Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.UnitTests", "Formats", "Files", file);

    private static async Task<ImportRun> ImportAsync(string file, ImportOptions options)
    {
        var content = await File.ReadAllBytesAsync(PathOf(file));
        var run = await ImportRun.OfAsync(content, options with { Format = DataFormats.FromFileName(file) });
        Assert.Empty(run.Problems);
        return run;
    }
}
