using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Settings;
using Xunit;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>Follows the walkthrough of <c>backup.md</c> with the real tool, and compares each output with the one on the page.</summary>
[Trait("Tier", "Release")]
public sealed class BackupPageTests : IAsyncDisposable
{
    private const string Start = "daprdynamo start ";

    private readonly TempFolder _folder = new();
    private ChildProcess? _cluster;
    private int _port;

    [Fact]
    public async Task Walkthrough_restores_the_keys_after_all_data_is_deleted()
    {
        Needs.Unix("a POSIX shell");
        var blocks = MarkdownPage.At("src/docs/backup.md").Blocks
            .Where(block => block.Heading.StartsWith("Try it", StringComparison.Ordinal))
            .Select(block => block.Code.Split('\n'))
            .ToList();
        Assert.Contains(blocks, lines => lines.Any(line => line.StartsWith("daprdynamo restore", StringComparison.Ordinal)));

        foreach (var lines in blocks)
        {
            // A block that starts a cluster belongs to the first terminal, where the page asks the reader to press Ctrl-C first.
            if (_cluster is not null && lines[^1].StartsWith(Start, StringComparison.Ordinal))
            {
                _cluster.SendInterrupt();
                Assert.Equal(0, await _cluster.WaitForExitAsync());
                await _cluster.DisposeAsync();
                _cluster = null;
            }

            foreach (var (index, line) in lines.Index().Where(line => !line.Item.StartsWith('#')))
            {
                await RunAsync(line, [.. lines.Skip(index + 1).TakeWhile(next => next.StartsWith('#')).Select(comment => comment[2..])]);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        _folder.Dispose();
    }

    /// <summary>Runs one command of the page. The only change is the port of the cluster, which must be a free one.</summary>
    private async Task RunAsync(string command, string[] statedOutput)
    {
        if (command.StartsWith(Start, StringComparison.Ordinal))
        {
            _port = LoopbackPorts.FindFreeRange(6);
            _cluster = LocalClusterProcess.Start(_folder, [.. command.Split(' ').Skip(1), "--port", $"{_port}"]);
            await _cluster.WaitUntilClusterReadyAsync();
            return;
        }

        var tool = Path.Combine(AppContext.BaseDirectory, "DaprDynamo.LocalCluster.dll");
        var script = $$"""
            daprdynamo() { "${DOTNET_HOST_PATH:-dotnet}" '{{tool}}' "$@" --port {{_port}}; }
            {{command}} >output
            """;
        var environment = new Dictionary<string, string> { [SettingsFile.PathVariable] = Path.Combine(_folder.Path, "config.json") };
        await using var shell = ChildProcess.StartProgram("bash", Needs.Program("bash"), ["-c", script], _folder.Path, environment);

        Assert.True(await shell.WaitForExitAsync() == 0, $"{command}\n{shell.Output}");
        Assert.Equal(statedOutput, await File.ReadAllLinesAsync(Path.Combine(_folder.Path, "output")));
    }
}
