using DaprDynamo.Backup.Formats;
using DaprDynamo.TestKit.Backups;
using Xunit;

namespace DaprDynamo.UnitTests.Formats;

/// <summary>Files that have several readings, or show that data is missing, stop the import.</summary>
public sealed class DoubtfulFileTests
{
    private const string FirstPage = """{"Items":[{"id":{"S":"1"}}],"Count":1,"ScannedCount":1,"LastEvaluatedKey":{"id":{"S":"1"}}}""";
    private const string LastPage = """{"Items":[{"id":{"S":"2"}}],"Count":1,"ScannedCount":1}""";

    [Theory]
    [InlineData("windows-1250", "Plzeň")]
    [InlineData("windows-1252", "Zoë")]
    [InlineData("windows-1251", "Анна Иванова")]
    [InlineData("macintosh", "Renée Müller")]
    [InlineData("shift_jis", "表示カタカナ")]
    [InlineData("utf-16LE", "Ann")]
    [InlineData("utf-16BE", "Ann")]
    public async Task Unmarked_encoding_other_than_UTF_8_must_be_named(string name, string text)
    {
        var encoding = ImportOptionParser.ParseEncoding(name);
        var content = encoding.GetBytes($"id,name\r\n1,{text}\r\n");

        var error = await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync(content, ImportRun.ById));
        var named = await ImportRun.OfAsync(content, ImportRun.ById with { Encoding = encoding });

        Assert.Contains("--encoding", error.Message, StringComparison.Ordinal);
        Assert.Equal([$$"""1={"id":"1","name":"{{text}}"}"""], named.Lines);
    }

    [Theory]
    [InlineData("id,name\n1.23457E+11,Ann", "id")]
    [InlineData("id;phone\n1;4,91701E+12", "id")]
    [InlineData("key,valueJson\n1.23456789012346E+018,1", null)]
    [InlineData(FirstPage, "id")]
    [InlineData(LastPage + FirstPage, "id")]
    [InlineData("""{"header":{"revision":2},"kvs":[{"key":"MQ==","value":"bWU=","lease":7}],"count":1}""", null)]
    [InlineData("""{"header":{"revision":2},"kvs":[{"key":"MQ==","value":"bWU="}],"more":true,"count":2}""", null)]
    [InlineData("""[{"key":"a","flags":7,"value":"bWU="}]""", null)]
    public async Task File_that_shows_a_loss_is_imported_only_if_that_is_allowed(string text, string? key)
    {
        var error = await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync(text, new() { KeyField = key }));
        var allowed = await ImportRun.OfAsync(text, new() { KeyField = key, AllowsLoss = true });

        Assert.Equal(ImportQuestion.Loss, error.Question);
        Assert.Contains("--allow-loss", error.Message, StringComparison.Ordinal);
        Assert.NotEmpty(allowed.Entries);
        Assert.Contains(allowed.Check.Notes, note => error.Message.StartsWith(note.ToString(), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(FirstPage + LastPage, "id", 2)]
    [InlineData("key,valueJson\na,1E+20", null, 1)]
    [InlineData("'key,valueJson\n'1E+20,1", null, 1)]
    public async Task Complete_file_that_resembles_a_loss_is_imported(string text, string? key, int keyCount) =>
        Assert.Equal(keyCount, (await ImportRun.OfAsync(text, new() { KeyField = key })).Entries.Count);

    [Theory]
    [InlineData("nr,name\n1,Smith, Ann\n2,Bob\n3,Cy")]
    [InlineData("nr,name\n1,Ann\n2,Smith, Bob")]
    [InlineData("nr,name,\n1,Smith, Ann,\n2,Bob,")]
    [InlineData("Report\nnr,name\n1,Ann\n2,Smith, Bob\n3,Cy")]
    [InlineData("nr,name\nid,Indonesian, standard\nit,Italian")]
    [InlineData("nr,name\nit,Italian\nid,Indonesian, standard")]
    public async Task Row_with_a_surplus_comma_is_not_taken_for_the_header(string text) => Assert.Equal(
        ["nr", "name"], (await Assert.ThrowsAsync<ImportException>(() => ImportRun.OfAsync(text, ImportRun.ById))).KeyCandidates);

    [Theory]
    [InlineData("Orders\ncustomer;order\n007;1\n007;2", "customer,order", "007/1 007/2")]
    [InlineData("Customer,Order\n007,1", "{order}#{customer}", "1#007")]
    [InlineData("id\n007", "c/{id}", "c/007")]
    [InlineData("a;b;a,b\n1;2;3", "a,b", "3")]
    [InlineData("'key,name\n'007,'1.5", "key,name", "007/1.5")]
    public async Task Key_may_have_several_columns(string text, string key, string keys) =>
        Assert.Equal(keys.Split(' '), (await ImportRun.OfAsync(text, new() { KeyField = key })).Entries.Select(entry => entry.Key));

    [Theory]
    [InlineData("key,name\na,Ann", null, false)]
    [InlineData("'key,value\na,7", null, false)]
    [InlineData("'key,name\na,Ann", "key", false)]
    [InlineData("key,name\na,Ann", "key", true)]
    [InlineData("key,value\na,7", null, true)]
    [InlineData("'key,valueJson\na,7", null, true)]
    public async Task Only_a_table_of_whole_values_may_replace_keys(string text, string? key, bool mayReplace) =>
        Assert.Equal(mayReplace, (await ImportRun.OfAsync(text, new() { KeyField = key })).Check.OverwriteRefusal is null);

    [Fact]
    public async Task Empty_part_of_a_key_makes_the_row_invalid()
    {
        var run = await ImportRun.OfAsync("a,b\n1,2\n1,", new() { KeyField = "a,b" });

        Assert.Equal(("1/2", 3), (Assert.Single(run.Entries).Key, Assert.Single(run.Check.Problems).Line));
    }
}
