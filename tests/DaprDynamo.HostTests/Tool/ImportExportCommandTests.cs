using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>The commands <c>import</c> and <c>export</c>, against one node.</summary>
public sealed partial class ImportExportCommandTests(ImportExportCommandTests.OneNode node)
    : IClassFixture<ImportExportCommandTests.OneNode>, IDisposable
{
    private readonly string _prefix = $"{Guid.NewGuid():N}/";
    private readonly ToolRun _tool = new([(ClusterConnectionSettings.AddressVariable, node.Address)]);

    [GeneratedRegex(@"(?<=```csv\n)[^`]*")]
    private static partial Regex CsvBlock { get; }

    [GeneratedRegex(@"^\$ daprdynamo (?<arguments>.*)\n(?<output>.*)", RegexOptions.Multiline)]
    private static partial Regex CommandWithOutput { get; }

    [Fact]
    public async Task Commands_of_the_manual_print_what_it_shows()
    {
        var page = MarkdownPage.At("src/docs/import-export.md").Text;
        await File.WriteAllTextAsync(PathOf("customers.csv"), CsvBlock.Match(page).Value);
        var examples = CommandWithOutput.Matches(page);
        Assert.NotEmpty(examples);
        foreach (var example in examples.Select(match => match.Groups))
        {
            var arguments = example["arguments"].Value.Split(' ').Select(word => Path.HasExtension(word) ? PathOf(word) : word);
            var output = (await _tool.RunAsync([.. arguments])).ShouldSucceed().Output;
            Assert.Equal(example["output"].Value, output.Replace(PathOf(""), "", StringComparison.Ordinal).TrimEnd());
        }
    }

    [Fact]
    public async Task Value_above_the_default_limit_is_imported_and_restored()
    {
        var value = new string('x', KeyApi.MaxValueSizeBytes + 1);
        await File.WriteAllTextAsync(PathOf("large.jsonl"), $$"""{"key":"{{_prefix}}large","value":"{{value}}"}""");

        (await _tool.RunAsync("import", PathOf("large.jsonl"))).ShouldSucceed();
        (await _tool.RunAsync("backup", PathOf("large.backup"), "--prefix", _prefix)).ShouldSucceed();
        (await _tool.RunAsync("delete", $"{_prefix}large")).ShouldSucceed();
        (await _tool.RunAsync("restore", PathOf("large.backup"))).ShouldSucceed();

        Assert.Equal(value, (await _tool.RunAsync("get", $"{_prefix}large", "--text")).ShouldSucceed().Output.TrimEnd());
    }

    [Fact]
    public async Task Invalid_record_stops_the_whole_import_unless_it_is_skipped()
    {
        const string Table = "id,name\n1,Ann\n,Bob\n1,Cy\n2,Di\n";
        string[] import = ["import", "-", "--key", "id", "--prefix", _prefix];

        var refused = (await _tool.RunAsync(Table, import)).ShouldEndWith(ExitCodes.Failed);
        Assert.EndsWith(
            $"""
            Line 3: The key is empty.
            Line 4: The key '{_prefix}1' is also on line 2.
            Nothing was imported, because of 2 invalid records. Correct the file, or add --skip-invalid to import the other 2.

            """.ReplaceLineEndings(),
            refused.Messages,
            StringComparison.Ordinal);
        Assert.Empty((await _tool.RunAsync("list", _prefix)).Output);

        var report = (await _tool.RunAsync(Table, [.. import, "--skip-invalid", "--json"])).ShouldSucceed().Json;
        Assert.Equal((2, 2), (report.GetProperty("written").GetInt32(), report.GetProperty("invalid").GetInt32()));
        Assert.Equal("""{"line":3,"text":"The key is empty."}""", report.GetProperty("problems")[0].GetRawText());
        Assert.Equal("""{"id":"1","name":"Ann"}""", (await _tool.RunAsync("get", $"{_prefix}1")).Output.TrimEnd());
    }

    [Fact]
    public async Task Preview_of_a_long_value_does_not_split_a_surrogate_pair()
    {
        // After the opening quote, a pair starts at every odd index, so an even length ends inside one.
        var table = $"key,value\n{_prefix},{string.Concat(Enumerable.Repeat("😀", 200))}\n";

        var result = await _tool.RunAsync(table, ["import", "-", "--dry-run"]);

        Assert.Contains("😀…", result.ShouldSucceed().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Syntax_error_at_the_end_of_a_file_prevents_every_write()
    {
        var lines = string.Concat(Enumerable.Range(1, 600).Select(id => $$"""{"id":{{id}}}""" + "\n"));

        var result = await _tool.RunAsync(lines + "{\"id\":", ["import", "-", "--key", "id", "--prefix", _prefix, "--skip-invalid"]);

        Assert.Contains("Line 601: Invalid JSON", result.ShouldEndWith(ExitCodes.Failed).Messages, StringComparison.Ordinal);
        Assert.Empty((await _tool.RunAsync("list", _prefix)).Output);
    }

    [Theory]
    [InlineData("keys.jsonl")]
    [InlineData("keys.JSON")]
    [InlineData("keys.csv")]
    public async Task Export_and_import_preserve_siblings_and_expiries(string name)
    {
        var expiry = $"{DateTime.UtcNow.Year + 1}-12-31T12:00:00Z";
        var lines = $$"""
            {"key":"{{_prefix}}a","value":{"n":1.50},"expiresAt":"{{expiry}}"}
            {"key":"{{_prefix}}b","siblings":[{"value":"=1"},{"value":2,"expiresAt":"{{expiry}}"}]}

            """.ReplaceLineEndings("\n");
        (await _tool.RunAsync(lines, ["import", "-"])).ShouldSucceed();

        (await _tool.RunAsync("export", PathOf(name), "--prefix", _prefix)).ShouldSucceed();
        (await _tool.RunAsync("delete", "--prefix", _prefix, "--yes")).ShouldSucceed();
        (await _tool.RunAsync("import", PathOf(name))).ShouldSucceed();

        (await _tool.RunAsync("export", PathOf("again"), "--prefix", _prefix)).ShouldSucceed();
        Assert.Equal(lines, await File.ReadAllTextAsync(PathOf("again")));
    }

    [Fact]
    public async Task Default_CSV_export_keeps_a_spreadsheet_from_converting_text()
    {
        (await _tool.RunAsync("put", $"{_prefix}00123", "9007199254740993")).ShouldSucceed();

        (await _tool.RunAsync("export", PathOf("keys.csv"), "--prefix", _prefix)).ShouldSucceed();

        Assert.Equal($"'{_prefix}00123,'9007199254740993,,", (await File.ReadAllLinesAsync(PathOf("keys.csv")))[1]);
    }

    [Theory]
    [InlineData("name", "")]
    [InlineData("name", "--plain")]
    [InlineData("value,name", "")]
    public async Task Export_of_some_columns_does_not_replace_values(string column, string option)
    {
        const string Value = """{"name":"Ann","value":"7","phone":"555"}""";
        (await _tool.RunAsync("put", $"{_prefix}a", Value)).ShouldSucceed();
        string[] export = ["export", PathOf("report.csv"), "--prefix", _prefix, "--columns", column];
        (await _tool.RunAsync(option.Length > 0 ? [.. export, option] : export)).ShouldSucceed();

        (await _tool.RunAsync("import", PathOf("report.csv"), "--overwrite")).ShouldEndWith(ExitCodes.Failed);
        (await _tool.RunAsync("import", PathOf("report.csv"))).ShouldSucceed();

        Assert.Equal(Value, (await _tool.RunAsync("get", $"{_prefix}a")).Output.TrimEnd());
    }

    [Fact]
    public async Task Existing_file_is_replaced_only_on_request_and_by_a_finished_export()
    {
        (await _tool.RunAsync("put", $"{_prefix}a", "7")).ShouldSucceed();
        await File.WriteAllTextAsync(PathOf("a.csv"), "previous");
        string[] export = ["export", PathOf("a.csv"), "--prefix", _prefix];

        var refused = (await _tool.RunAsync(export)).ShouldEndWith(ExitCodes.BadArguments);
        (await _tool.RunAsync([.. export, "--overwrite", "--columns", "name"])).ShouldEndWith(ExitCodes.Failed);
        Assert.Equal("previous", await File.ReadAllTextAsync(PathOf("a.csv")));
        (await _tool.RunAsync([.. export, "--overwrite"])).ShouldSucceed();

        Assert.Contains("already exists. Add --overwrite", refused.Messages, StringComparison.Ordinal);
        Assert.Contains($"{_prefix}a,7", await File.ReadAllTextAsync(PathOf("a.csv")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("names no format", "export", "people.xlsx")]
    [InlineData("--columns applies only to CSV", "export", "people.json", "--columns", "name")]
    [InlineData("--plain applies only to CSV", "export", "people.json", "--plain")]
    [InlineData("use --format json", "export", "--json")]
    [InlineData("use --format json", "export", "/dev/stdout", "--json")]
    [InlineData("--overwrite applies only to a file", "export", "--overwrite")]
    [InlineData("is not a column with a type", "import", "-", "--type", "age=number", "--type", "vip=bool")]
    [InlineData("is not an encoding", "import", "-", "--encoding", "ansi")]
    [InlineData("There is no such file", "import", "absent.csv")]
    public async Task Mistake_on_the_command_line_is_explained(string message, params string[] arguments) => Assert.Contains(
        message, (await _tool.RunAsync(arguments)).ShouldEndWith(ExitCodes.BadArguments).Messages, StringComparison.Ordinal);

    public void Dispose() => _tool.Dispose();

    private string PathOf(string name) => _tool.Folder + Path.DirectorySeparatorChar + name;

    public sealed class OneNode : IAsyncLifetime
    {
        private TestNode? _node;

        public string Address => _node!.Address.ToString();

        public async ValueTask InitializeAsync() => _node = await TestNode.StartAsync();

        public async ValueTask DisposeAsync() => await _node!.DisposeAsync();
    }
}
