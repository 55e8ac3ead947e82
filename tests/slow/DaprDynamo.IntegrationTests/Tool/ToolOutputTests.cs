using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Load;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.IntegrationTests.Tool;

/// <summary>Help, tab completion and formatting, none of which needs a cluster.</summary>
public sealed class ToolOutputTests : IDisposable
{
    private readonly ToolRun _tool = new();

    [Fact]
    public async Task Tool_runs_under_its_installed_name()
    {
        Needs.Unix("it starts the tool through a symbolic link");
        var link = File.CreateSymbolicLink(
            Path.Combine(_tool.Folder, "daprdynamo"), Path.Combine(AppContext.BaseDirectory, "DaprDynamo.LocalCluster"));

        await using var tool = ChildProcess.StartProgram("tool", link.FullName, ["put", "--help"], _tool.Folder);

        Assert.True(await tool.WaitForExitAsync() == 0, tool.Output.ToString());
        Assert.Contains("daprdynamo put", tool.Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Help_names_the_tool_and_its_exit_codes()
    {
        var help = (await _tool.RunAsync("--help")).ShouldSucceed().Output;

        Assert.Contains("daprdynamo [command]", help, StringComparison.Ordinal);
        Assert.DoesNotContain("LocalCluster", help, StringComparison.Ordinal);
        Assert.All(ExitCodes.All, code => Assert.Contains(code.Meaning, help, StringComparison.Ordinal));
        Assert.Contains("--Dynamo:NodeId", (await _tool.RunAsync("node", "--help")).ShouldSucceed().Output, StringComparison.Ordinal);
        Assert.Contains("--Portal:Nodes:0", (await _tool.RunAsync("portal", "--help")).ShouldSucceed().Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("daprdynamo re", "rebalance", "recover", "remove", "restore", "increment", "lost-records", "state-store", "--state-store")]
    [InlineData("daprdynamo put cart --if", "--if-match")]
    [InlineData("daprdynamo export --format js", "json", "jsonl")]
    [InlineData("daprdynamo config set api", "api-token")]
    [InlineData("daprdynamo node --Dynamo:NodeI", "--Dynamo:NodeId")]
    public async Task Tool_suggests_tab_completions_to_shells(string line, params string[] expected) =>
        Assert.Equal(expected, (await _tool.RunAsync($"[suggest:{line.Length}]", line))
            .ShouldSucceed().Output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries));

    [Theory]
    [InlineData("node", "--Dynamo:NodeIdd")]
    [InlineData("portal", "--Portal:Nodess:0")]
    public async Task Node_and_portal_reject_an_unknown_setting(string program, string setting)
    {
        using var folder = new TempFolder();
        await using var process = ChildProcess.Start(program, "DaprDynamo.LocalCluster.dll", [program, $"{setting}=x"], folder.Path);

        Assert.Equal(ExitCodes.BadArguments, await process.WaitForExitAsync());
        Assert.Contains(setting.Split(':')[1], process.Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Terminal_control_characters_are_escaped()
    {
        Assert.Equal(@"a\u001b[31mb\u202ec\n", PlainText.EscapeControlCharacters("a\u001b[31mb\u202ec\n"));
        Assert.Equal("a\\u000d\nb", PlainText.EscapeKeepingLineFeeds("a\r\nb"));
    }

    [Fact]
    public void Benchmark_percentiles_are_within_one_percent()
    {
        var recorder = new RequestRecorder();
        Assert.Equal(new LoadStatistics(0, 0, 0, 0, 0, 0, 0, 0), recorder.Summarize(TimeSpan.FromSeconds(1)));
        Parallel.For(1, 1001, millisecond => recorder.RecordSuccess(TimeSpan.FromMilliseconds(millisecond)));
        recorder.RecordFailure();

        var summary = recorder.Summarize(TimeSpan.FromSeconds(2));

        Assert.Equal((1000, 1, 500, 1000), (summary.Count, summary.Failed, summary.PerSecond, summary.MaxMs));
        Assert.InRange(summary.P50Ms, 500, 505);
        Assert.InRange(summary.P90Ms, 900, 909);
        Assert.InRange(summary.P99Ms, 990, 999.9);
    }

    [Fact]
    public void Benchmark_percentile_of_a_short_run_includes_its_slowest_request()
    {
        var recorder = new RequestRecorder();
        Parallel.For(0, 59, _ => recorder.RecordSuccess(TimeSpan.FromMilliseconds(1)));
        recorder.RecordSuccess(TimeSpan.FromMilliseconds(700));

        Assert.Equal(700, recorder.Summarize(TimeSpan.FromSeconds(1)).P99Ms);
    }

    /// <inheritdoc/>
    public void Dispose() => _tool.Dispose();
}
