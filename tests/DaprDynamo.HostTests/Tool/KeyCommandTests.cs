using DaprDynamo.LocalCluster.Commands;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>The tool's key commands, against a node that requires a token.</summary>
public sealed class KeyCommandTests(KeyCommandTests.TokenNode node) : IClassFixture<KeyCommandTests.TokenNode>, IDisposable
{
    private const string Token = "api-secret";
    private const string ClusterToken = "cluster-secret";

    private readonly string _key = $"key/{Guid.NewGuid():N}";
    private readonly ToolRun _tool =
        new([(ClusterConnectionSettings.AddressVariable, node.Address), (ClusterConnectionSettings.ApiTokenVariable, Token)]);

    [Fact]
    public async Task Value_is_printed_as_it_was_written()
    {
        (await _tool.RunAsync("get", _key)).ShouldEndWith(ExitCodes.NotFound);
        (await _tool.RunAsync("put", _key, """{ "price": 1.50, "name": "Käse" }""")).ShouldSucceed();

        Assert.Equal("""{"price":1.50,"name":"Käse"}""" + Environment.NewLine, (await _tool.RunAsync("get", _key)).ShouldSucceed().Output);
        var state = (await _tool.RunAsync("get", _key, "--json", "--strong")).ShouldSucceed().Json;
        Assert.Equal(_key, state.GetProperty("key").GetString());
        Assert.Equal("1.50", state.GetProperty("values")[0].GetProperty("price").GetRawText());
    }

    [Fact]
    public async Task Value_is_read_from_standard_input_and_files()
    {
        (await _tool.RunAsync("milk\n", ["put", _key, "--text"])).ShouldSucceed();
        Assert.Equal("milk", (await _tool.RunAsync("get", _key, "--text")).Output.TrimEnd());

        (await _tool.RunAsync("[1]", ["put", _key, "-"])).ShouldSucceed();
        Assert.Equal("[1]", (await _tool.RunAsync("get", _key)).Output.TrimEnd());

        var file = _tool.SettingsPath + ".value";
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        await File.WriteAllTextAsync(file, "{\n  \"a\": 2\n}");
        (await _tool.RunAsync("put", _key, "--file", file)).ShouldSucceed();
        Assert.Equal("""{"a":2}""", (await _tool.RunAsync("get", _key)).Output.TrimEnd());

        (await _tool.RunAsync("put", _key, "--file", file + ".missing")).ShouldEndWith(ExitCodes.BadArguments);
        (await _tool.RunAsync("put", _key, "milk")).ShouldEndWith(ExitCodes.BadArguments);
    }

    [Fact]
    public async Task Put_replaces_siblings_only_with_an_explicit_option()
    {
        var clock = (await _tool.RunAsync("put", _key, "1", "--json")).ShouldSucceed().Json.GetProperty("clock").GetString()!;
        (await _tool.RunAsync("put", _key, "2", "--clock", clock)).ShouldSucceed();
        (await _tool.RunAsync("put", _key, "3", "--clock", clock)).ShouldSucceed();

        var rejected = (await _tool.RunAsync("put", _key, "4", "--json")).ShouldEndWith(ExitCodes.ConditionNotMet).Json;
        Assert.False(rejected.GetProperty("written").GetBoolean());
        Assert.Equal([2, 3], rejected.GetProperty("values").EnumerateArray().Select(value => value.GetInt32()).Order());

        (await _tool.RunAsync("put", _key, "5", "--if-match", rejected.GetProperty("etag").GetString()!.Trim('"'))).ShouldSucceed();
        Assert.Equal("5", (await _tool.RunAsync("get", _key)).Output.TrimEnd());
        (await _tool.RunAsync("put", _key, "6", "--if-match", rejected.GetProperty("etag").GetString()!))
            .ShouldEndWith(ExitCodes.ConditionNotMet);
        (await _tool.RunAsync("put", _key, "6", "--create")).ShouldEndWith(ExitCodes.ConditionNotMet);
        (await _tool.RunAsync("put", _key, "6", "--overwrite", "--ttl", "1h")).ShouldSucceed();
        Assert.NotNull((await _tool.RunAsync("get", _key, "--json")).Json.GetProperty("expiresAt").GetString());
    }

    [Fact]
    public async Task List_with_a_delimiter_prints_folders_among_the_keys()
    {
        foreach (var name in new[] { "a||1", "a||2", "b", "c||1" })
        {
            (await _tool.RunAsync("put", _key + name, "1")).ShouldSucceed();
        }

        var text = await _tool.RunAsync("list", _key, "--delimiter", "||");
        var json = await _tool.RunAsync("list", _key, "--delimiter", "||", "--after", _key + "a||", "--json");

        Assert.Equal(
            [_key + "a||", _key + "b", _key + "c||"], text.Output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(
            [(_key + "b", false), (_key + "c||", true)],
            json.Json.EnumerateArray()
                .Select(entry => (entry.GetProperty("name").GetString(), entry.GetProperty("isFolder").GetBoolean())));
    }

    [Fact]
    public async Task Keys_are_listed_and_deleted_by_prefix()
    {
        Assert.Equal("[]", (await _tool.RunAsync("list", _key, "--json")).ShouldSucceed().Output.TrimEnd());
        foreach (var name in new[] { "a", "b", "c" })
        {
            (await _tool.RunAsync("put", _key + name, "1")).ShouldSucceed();
        }

        Assert.Equal([_key + "a", _key + "b", _key + "c"],
            (await _tool.RunAsync("list", _key)).Output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal([_key + "b"], (await _tool.RunAsync("list", _key, "--json", "--after", _key + "a", "--limit", "1"))
            .Json.EnumerateArray().Select(key => key.GetString()));
        Assert.All((await _tool.RunAsync("list", _key, "--json", "--values")).Json.EnumerateArray(),
            entry => Assert.Equal(1, entry.GetProperty("values")[0].GetInt32()));

        (await _tool.RunAsync("delete", _key + "a")).ShouldSucceed();
        (await _tool.RunAsync("delete", _key + "a")).ShouldEndWith(ExitCodes.NotFound);
        (await _tool.RunAsync("delete", _key + "b", "--if-match", "other")).ShouldEndWith(ExitCodes.ConditionNotMet);

        // Standard input is not a terminal, so the confirmation prompt cannot be answered.
        (await _tool.RunAsync("delete", "--prefix", _key)).ShouldEndWith(ExitCodes.BadArguments);
        Assert.Equal(2,
            (await _tool.RunAsync("delete", "--prefix", _key, "--dry-run", "--json")).ShouldSucceed().Json.GetProperty("count").GetInt32());
        Assert.Equal(
            2, (await _tool.RunAsync("delete", "--prefix", _key, "--yes", "--json")).ShouldSucceed().Json.GetProperty("count").GetInt32());
        Assert.Equal("", (await _tool.RunAsync("list", _key)).ShouldSucceed().Output);
    }

    [Fact]
    public async Task Watch_prints_changes_with_their_resume_position_until_stopped()
    {
        using var stop = new CancellationTokenSource();
        var output = new StringWriter();
        var terminal = new Terminal
        {
            Out = TextWriter.Synchronized(output),
            Error = TextWriter.Null,
            In = TextReader.Null,
            GetVariable = _tool.Environment.GetValueOrDefault,
        };
        var watch = CommandTree.RunAsync(["watch", _key, "--json"], terminal, stop.Token);

        // A watch reports only changes after its start, so write until one arrives.
        await Poll.UntilAsync(
            async () => (await _tool.RunAsync("put", _key, "1")).ExitCode == 0
                && output.ToString().Contains('\n', StringComparison.Ordinal),
            output.ToString);
        await stop.CancelAsync();

        Assert.Equal(ExitCodes.Success, await watch.WithTimeoutAsync(output.ToString));
        var change = System.Text.Json.JsonElement.Parse(output.ToString().Split('\n')[0]);
        Assert.Equal(_key, change.GetProperty("key").GetString());
        Assert.Contains(change.GetProperty("change").GetString(), new[] { "created", "updated" });
        Assert.False(string.IsNullOrEmpty(change.GetProperty("position").GetString()));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Bench_reports_rates_and_deletes_its_keys()
    {
        var report = (await _tool.RunAsync("bench", "--seconds", "3", "--connections", "4", "--keys", "8", "--json")).ShouldSucceed().Json;

        foreach (var statistics in new[] { report.GetProperty("reads"), report.GetProperty("writes") })
        {
            Assert.True(statistics.GetProperty("count").GetInt64() > 0, report.ToString());
            Assert.Equal(0, statistics.GetProperty("failed").GetInt64());
            Assert.True(statistics.GetProperty("p50Ms").GetDouble() <= statistics.GetProperty("p99Ms").GetDouble());
        }

        Assert.Equal("", (await _tool.RunAsync("list", "daprdynamo-bench/")).ShouldSucceed().Output);
    }

    [Fact]
    public async Task Wrong_token_unreachable_node_and_bad_arguments_have_distinct_exit_codes()
    {
        _tool.Environment[ClusterConnectionSettings.ApiTokenVariable] = "wrong";
        var rejected = (await _tool.RunAsync("get", _key)).ShouldEndWith(ExitCodes.Unauthorized);
        Assert.DoesNotContain(
            "wrong", rejected.Messages.Replace("missing or wrong", "", StringComparison.Ordinal), StringComparison.Ordinal);

        (await _tool.RunAsync("members")).ShouldEndWith(ExitCodes.Unauthorized);
        (await _tool.RunAsync("members", "--cluster-token", ClusterToken)).ShouldSucceed();
        (await _tool.RunAsync("put", _key, "1", "--address", "http://127.0.0.1:1")).ShouldEndWith(ExitCodes.Unavailable);
        (await _tool.RunAsync("get", _key, "--quorum", "0")).ShouldEndWith(ExitCodes.BadArguments);
        (await _tool.RunAsync("get", new string('k', 1025))).ShouldEndWith(ExitCodes.BadArguments);
        (await _tool.RunAsync("put", _key, "1", "--create", "--overwrite")).ShouldEndWith(ExitCodes.BadArguments);
        (await _tool.RunAsync("put", _key, "1", "--ttl", "0s")).ShouldEndWith(ExitCodes.BadArguments);
    }

    /// <inheritdoc/>
    public void Dispose() => _tool.Dispose();

    /// <summary>One node for all tests of the class.</summary>
    public sealed class TokenNode : IAsyncLifetime
    {
        private TestNode? _node;

        public string Address => _node!.Address.ToString();

        public async ValueTask InitializeAsync() => _node = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:ApiToken"] = Token, ["Dynamo:ClusterToken"] = ClusterToken });

        public async ValueTask DisposeAsync() => await _node!.DisposeAsync();
    }
}
