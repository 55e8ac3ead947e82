using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests the output and the exit codes of <c>verify</c>. No cluster runs.</summary>
public sealed class VerifyCommandTests : IDisposable
{
    private readonly ToolRun _tool = new();

    [Fact]
    public async Task Date_origin_count_and_completeness_are_printed()
    {
        var path = Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.HostTests", "Backups", "0.3.0.backup");

        var result = (await _tool.RunAsync("verify", path)).ShouldSucceed();

        Assert.Equal(
            "Started: 2026-12-26 19:13:50Z\nCluster: not recorded\nKeys:    6\nState:   complete\n"
                + "Moment:  not consistent. An earlier release made it.\n",
            result.Output.ReplaceLineEndings("\n"));
    }

    [Theory]
    [InlineData("degraded", false, ExitCodes.Failed)]
    [InlineData("degraded", true, ExitCodes.Success)]
    [InlineData("damaged", true, ExitCodes.Failed)]
    public async Task Degraded_or_damaged_backup_is_described_and_fails(string state, bool allowsDegraded, int exitCode)
    {
        var file = await FileOfAsync(Numbered("k", 3), "node-2 could not be read.");

        var result = await _tool.PipeAsync(
            state == "damaged" ? file[..^30] : file, ["verify", "-", "--json", $"--allow-degraded={allowsDegraded}"]);

        var json = result.ShouldEndWith(exitCode).Json;
        Assert.Equal((state, 3), (json.GetProperty("state").GetString(), json.GetProperty("keys").GetInt32()));
    }

    [Fact]
    public async Task File_of_another_kind_is_rejected()
    {
        var result = (await _tool.RunAsync("id,name\n", ["verify", "-"])).ShouldEndWith(ExitCodes.Failed);

        Assert.Equal(("", "The file is not a DaprDynamo backup."), (result.Output, result.Messages.TrimEnd()));
    }

    public void Dispose() => _tool.Dispose();
}
