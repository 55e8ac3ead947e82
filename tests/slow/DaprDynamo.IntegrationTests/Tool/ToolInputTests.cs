using System.Text;
using System.Text.Json;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.HostTests.Tool.Options;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.IntegrationTests.Tool;

/// <summary>
/// Tests the tool with arguments, files and pipes in the forms and encodings that users produce. Each input must be accepted, or rejected
/// with a message that names the cause.
/// </summary>
public sealed class ToolInputTests(RecordingNode node) : IClassFixture<RecordingNode>, IDisposable
{
    private readonly string _key = $"{Guid.NewGuid():N}";
    private readonly ToolRun _tool = new((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-8-bom")]
    [InlineData("utf-16")]
    [InlineData("utf-16be-no-bom")]
    public async Task Unicode_file_or_pipe_is_stored_unchanged(string sample)
    {
        const string Json = """{"name":"café","price":1.50,"tags":["€",null]}""";
        var text = await File.ReadAllTextAsync(SamplePath("utf-8"));

        Assert.All(await PutSampleAsync(sample), result => Assert.Equal(Json, StoredValue(result).GetRawText()));
        Assert.Equal([text, text.TrimEnd()], (await PutSampleAsync(sample, "--text")).Select(result => StoredValue(result).GetString()));
    }

    [Theory]
    [InlineData]
    [InlineData("--text")]
    public async Task Input_that_is_not_UTF8_is_rejected_with_line_and_column(params string[] options)
    {
        foreach (var result in await PutSampleAsync("windows-1252", options))
        {
            await ShouldBeRejectedAsync(result, "not valid UTF-8 at line 2, column 15");
        }
    }

    [Fact]
    public async Task Argument_in_a_legacy_encoding_is_rejected()
    {
        Needs.Linux("only Linux provides the bytes of the arguments");
        var tool = Path.Combine(AppContext.BaseDirectory, "DaprDynamo.LocalCluster.dll");
        var script = $"""exec dotnet "$0" put {_key} --address {node.Address} --text "$(printf 'caf\351')" """;
        await using var shell = ChildProcess.StartProgram("shell", "sh", ["-c", script, tool], _tool.Folder);

        await ShouldBeRejectedAsync(new ToolResult(await shell.WaitForExitAsync(), "", shell.Output.ToString()), "Windows-1252");
    }

    [Theory]
    [InlineData("", "the input is empty")]
    [InlineData("[1,\n2,]", "line 2, column 2: a trailing comma")]
    [InlineData("{ // note\n}", "line 1, column 3: comments")]
    [InlineData("[NaN]", "line 1, column 2: NaN")]
    [InlineData("milk", "add --text")]
    public async Task Invalid_JSON_is_rejected_with_cause_and_position(string json, string cause)
    {
        await ShouldBeRejectedAsync(await _tool.RunAsync(json, ["put", _key]), cause);
        await ShouldBeRejectedAsync(await _tool.RunAsync("put", _key, json), cause);
    }

    [Theory]
    [InlineData("\"@alice\"", "--text", "@alice")]
    [InlineData("-5", "-5")]
    [InlineData("[1]", "\uFEFF[1]")]
    [InlineData("-1.5e3", "--overwrite", "-1.5e3")]
    [InlineData("\"- item\"", "--text", "- item")]
    [InlineData("\"-text and more\"", "--text", "-text and more")]
    [InlineData("\"\u2014Ada\"", "--text", "\u2014Ada")]
    [InlineData("\"-----BEGIN\"", "--text", "-----BEGIN")]
    [InlineData("\"--overwite\"", "--text", "--", "--overwite")]
    [InlineData("\"--help\"", "--text", "--", "--help")]
    [InlineData("\"\"", "--text", "")]
    [InlineData("\"\uFFFD\"", "--text", "\uFFFD")]
    [InlineData("true", "true", "--overwrite")]
    [InlineData("1", "1", "--api-token", "")]
    [InlineData("1", "1", "--api-token", "-Xq3")]
    [InlineData("1", "1", "--api-token=--json")]
    [InlineData("1", "1", "--ttl=90s", "--quorum:1")]
    public async Task Put_accepts_arguments_that_look_like_options_or_response_files(string expected, params string[] arguments)
    {
        (await _tool.RunAsync(["put", $"@{_key}", .. arguments])).ShouldSucceed();

        Assert.Equal(expected, (await _tool.RunAsync("get", $"@{_key}")).ShouldSucceed().Output.TrimEnd());
    }

    [Theory]
    [InlineData("put KEY --text --overwite", "Did you mean '--overwrite'?")]
    [InlineData("put KEY --text -hello", "put '--' before it")]
    [InlineData("put KEY --file .", "is a folder")]
    [InlineData("put KEY --text true", "is ambiguous")]
    [InlineData("put KEY 1 --if-match --overwite", "Did you mean '--overwrite'?")]
    [InlineData("put KEY 1 --if-match a\"b", "not a valid ETag")]
    [InlineData("put KEY 1 --if-match \"ab", "not a valid ETag")]
    [InlineData("put KEY 1 --clock abc", "clock")]
    [InlineData("put KEY 1 --ttl 1 --ttl 2", "--ttl")]
    [InlineData("put KEY 1 --ttl 1.5h", "--ttl must be")]
    [InlineData("--json put KEY 1", "Write --json after 'put'")]
    [InlineData("ptu KEY 1", "Did you mean 'put'?")]
    [InlineData("list --jsno", "Did you mean '--json'?")]
    [InlineData("watch --from abc", "")]
    [InlineData("leave ", "node cannot be empty")]
    public async Task Mistyped_command_line_is_rejected_with_the_cause(string commandLine, string cause) => await ShouldBeRejectedAsync(
        await _tool.RunAsync("1", commandLine.Replace("KEY", _key, StringComparison.Ordinal).Split(' ')), cause);

    [Theory]
    [InlineData("list")]
    [InlineData("list", "--after")]
    [InlineData("watch")]
    [InlineData("delete", "--yes", "--prefix")]
    public async Task Prefix_that_no_key_can_have_is_rejected(params string[] command)
    {
        using var stop = new CancellationTokenSource(TestTimeout.Max);

        await ShouldBeRejectedAsync(await _tool.RunAsync("", [.. command, new string('k', 1025)], stop.Token), "at most 1,024 bytes");
        await ShouldBeRejectedAsync(await _tool.RunAsync("", [.. command, "a\ud800"], stop.Token), "surrogate");
    }

    [Fact]
    public async Task Dry_run_reports_what_the_delete_would_do_and_sends_only_reads()
    {
        (await _tool.RunAsync("delete", _key, "--dry-run")).ShouldEndWith(ExitCodes.NotFound);
        var etag = (await node.Client.CreateAsync(_key, 1)).Current.ETag!;
        node.Requests.Clear();

        Assert.Equal($"Would delete {_key}.", (await _tool.RunAsync("delete", _key, "--dry-run")).ShouldSucceed().Output.TrimEnd());
        var match = (await _tool.RunAsync("delete", _key, "--dry-run", "--if-match", $"W/{etag}", "--json")).ShouldSucceed();
        var mismatch = await _tool.RunAsync("delete", _key, "--dry-run", "--if-match", "x", "--json");

        Assert.Equal($$"""{"key":"{{_key}}","deleted":false,"wouldDelete":true}""", match.Output.TrimEnd());
        Assert.False(mismatch.ShouldEndWith(ExitCodes.ConditionNotMet).Json.GetProperty("wouldDelete").GetBoolean());
        Assert.Equal(["GET"], node.Requests.Select(request => request.Method).Distinct(StringComparer.Ordinal));
        (await _tool.RunAsync("delete", _key, "--if-match", $"W/{etag}")).ShouldSucceed();
    }

    [Fact]
    public async Task Token_is_sent_without_its_byte_order_mark_and_trailing_line_break()
    {
        _tool.Environment[ClusterConnectionSettings.ApiTokenVariable] = "\uFEFFsecret\r";

        (await _tool.RunAsync("put", _key, "1")).ShouldSucceed();

        Assert.Equal("Bearer secret", node.Requests.Last().Header("Authorization"));
    }

    [Fact]
    public async Task Oversized_input_is_rejected() => await ShouldBeRejectedAsync(
        await _tool.PipeAsync(Encoding.UTF8.GetBytes(new string(' ', 33 * 1024 * 1024)), ["put", _key]), "at most 1 MiB");

    public void Dispose() => _tool.Dispose();

    private static string SamplePath(string name) =>
        Path.Combine(Programs.RepositoryRoot, "tests", "slow", "DaprDynamo.IntegrationTests", "Tool", "Samples", $"{name}.json");

    private static JsonElement StoredValue(ToolResult result) => result.ShouldSucceed().Json.GetProperty("values")[0];

    /// <summary>
    /// Stores a sample file's content twice, first from the file and then through a pipe. Returns, for each, the result of reading the key
    /// back, or the result of the write if it failed.
    /// </summary>
    private async Task<ToolResult[]> PutSampleAsync(string sample, params string[] options)
    {
        var fromFile = await ReadBackAsync(await _tool.RunAsync(["put", _key, "--file", SamplePath(sample), .. options]));
        var bytes = await File.ReadAllBytesAsync(SamplePath(sample));
        return [fromFile, await ReadBackAsync(await _tool.PipeAsync(bytes, ["put", _key, .. options]))];
    }

    private async Task<ToolResult> ReadBackAsync(ToolResult put) =>
        put.ExitCode == ExitCodes.Success ? await _tool.RunAsync("get", _key, "--json") : put;

    private async Task ShouldBeRejectedAsync(ToolResult result, string cause)
    {
        Assert.Contains(cause, result.ShouldEndWith(ExitCodes.BadArguments).Messages, StringComparison.Ordinal);
        Assert.False((await node.Client.GetAsync<JsonElement>(_key)).Exists);
    }
}
