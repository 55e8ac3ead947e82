using System.Text;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Values;
using DaprDynamo.HostTests.Client;
using DaprDynamo.TestKit.Workflows;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>The <c>workflows</c> commands and <c>--decode</c>, against one node.</summary>
public sealed class WorkflowCommandTests(RunningStore store) : IClassFixture<RunningStore>, IDisposable
{
    private readonly ToolRun _tool = new([(ClusterConnectionSettings.AddressVariable, store.Address.ToString())]);

    [Theory]
    [InlineData(RecordedWorkflows.DotNet)]
    [InlineData(RecordedWorkflows.JavaScript)]
    [Trait("Tier", "CI")]
    public async Task List_and_show_say_what_Dapr_has_reported(string sdk)
    {
        var recorded = RecordedWorkflows.Load(sdk);
        await WriteAsync(recorded.Keys);

        var listed = (await _tool.RunAsync("workflows", "list", "--json")).ShouldSucceed().Json.EnumerateArray().ToList();
        foreach (var report in recorded.Reports)
        {
            Assert.Equal(report.Status, TextOf(listed.Single(row => TextOf(row, "id") == report.Id), "status"), ignoreCase: true);
            var shown = (await _tool.RunAsync("workflows", "show", report.Id, "--json")).ShouldSucceed().Json;
            Assert.Equal(
                (report.Name, report.Input, report.Output), (TextOf(shown, "name"), TextOf(shown, "input"), TextOf(shown, "output")));
        }

        var failed = (await _tool.RunAsync("workflows", "show", $"{sdk}-failed")).ShouldSucceed().Output;
        Assert.Matches("(?m)^failed .* activity ChargeCard .*The card was declined", failed);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Odd_IDs_are_listed_escaped_and_shown()
    {
        string[] ids = ["a", "a||b", "a|", "a/../b", "<b>\u001b[31m"];
        await WriteAsync(ids.SelectMany(id => KeysOf(new TestWorkflow(id, "Name\u001b", "odd"))));

        var lines = (await _tool.RunAsync("workflows", "list", "--app", "odd")).ShouldSucceed().Output.TrimEnd().Split('\n')[1..];

        Assert.Equal(ids.Length, lines.Length);
        foreach (var line in lines)
        {
            var shown = (await _tool.RunAsync("workflows", "show", "--app", "odd", line.TrimEnd().Split(' ')[^1])).ShouldSucceed();
            Assert.DoesNotContain('\u001b', line + shown.Output);
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Events_that_each_exceed_a_batch_response_are_read_whole()
    {
        var text = new string('x', 4_000_000);
        var workflow = new TestWorkflow("large", appId: "heavy", input: text);
        await WriteAsync(KeysOf(workflow));
        workflow.Turn(TestWorkflow.Schedule(0, input: text));
        await WriteAsync(KeysOf(workflow));
        await WriteAsync(KeysOf(workflow.Turn(TestWorkflow.Complete(0, text), TestWorkflow.End())));

        var shown = (await _tool.RunAsync("workflows", "show", "large", "--app", "heavy", "--json")).ShouldSucceed().Json;

        Assert.Equal(("completed", text.Length), (TextOf(shown, "status"), TextOf(shown, "input")!.Length));
        Assert.Equal("completed", TextOf(Assert.Single(shown.GetProperty("steps").EnumerateArray()), "state"));
    }

    [Fact]
    public async Task Show_rejects_an_ambiguous_ID_and_reports_an_unknown_one()
    {
        await WriteAsync([.. KeysOf(new TestWorkflow("twin", appId: "left")), .. KeysOf(new TestWorkflow("twin", appId: "right"))]);

        var ambiguous = (await _tool.RunAsync("workflows", "show", "twin")).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Contains("--app right", ambiguous.Messages, StringComparison.Ordinal);
        (await _tool.RunAsync("workflows", "show", "twin", "--app", "right")).ShouldSucceed();
        (await _tool.RunAsync("workflows", "show", new string('x', 2000))).ShouldEndWith(ExitCodes.NotFound);
    }

    [Fact]
    public async Task Decoded_values_are_readable_only_on_request_and_cannot_be_imported()
    {
        var stored = StateValue.Encode(Encoding.UTF8.GetBytes("""{"items": ["tea"]}"""));
        await WriteAsync([new("py||cart", stored)]);
        var file = Path.Combine(_tool.Folder, "decoded.jsonl");

        Assert.Equal($"{stored}", (await _tool.RunAsync("get", "py||cart")).Output.TrimEnd());
        Assert.Equal("""{"items":["tea"]}""", (await _tool.RunAsync("get", "py||cart", "--decode")).Output.TrimEnd());
        (await _tool.RunAsync("export", file, "--prefix", "py||", "--decode")).ShouldSucceed();
        Assert.Equal("""{"key":"py||cart","decodedValue":{"items":["tea"]}}""", (await File.ReadAllTextAsync(file)).TrimEnd());

        var import = await _tool.RunAsync("import", file, "--overwrite", "--skip-invalid");

        Assert.NotEqual(ExitCodes.Success, import.ExitCode);
        Assert.Contains("--decode", import.Messages, StringComparison.Ordinal);
        Assert.Equal(stored, (await store.Client().GetAsync<RawJson>("py||cart")).Value);
    }

    public void Dispose() => _tool.Dispose();

    private static string? TextOf(JsonElement json, string property) => json.GetProperty(property).GetString();

    private static IEnumerable<KeyValuePair<string, RawJson>> KeysOf(TestWorkflow workflow) =>
        workflow.Save().Select(write => KeyValuePair.Create(write.Key, write.Value!.Value));

    private async Task WriteAsync(IEnumerable<KeyValuePair<string, RawJson>> keys)
    {
        var transaction = new KeyTransaction();
        foreach (var (key, value) in keys)
        {
            transaction.Overwrite(key, value);
        }

        await store.Client().ExtendLimits().TransactAsync(transaction);
    }
}
