using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>Runs the PowerShell examples of each page from top to bottom, against real nodes. Only their ports are replaced.</summary>
[Collection(ExampleServersCollection.Name)]
public sealed partial class PowerShellExampleTests(ExampleServers servers)
{
    public static TheoryData<string> Pages => [.. MarkdownPage.All.Where(page => BlocksOf(page).Any()).Select(page => page.Path)];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task PowerShell_examples_return_the_responses_shown_in_the_documentation(string path)
    {
        var powerShell = Needs.Program(OperatingSystem.IsWindows() ? "powershell" : "pwsh");
        var commands = BlocksOf(MarkdownPage.At(path)).SelectMany(ShellCommand.Parse).ToList();
        using var folder = new TempFolder();
        var lines = commands.Select((command, index) => $". {{ {WithTestPorts(command.Text)} }} | Out-File -Encoding utf8 output-{index}");
        await File.WriteAllLinesAsync(Path.Combine(folder.Path, "examples.ps1"), ["$ErrorActionPreference = 'Stop'", .. lines]);
        await servers.ClearAsync();

        await using var shell = ChildProcess.StartProgram(
            path,
            powerShell,
            ["-NoProfile", "-NonInteractive", "-ExecutionPolicy", "RemoteSigned", "-File", "examples.ps1"],
            folder.Path,
            new Dictionary<string, string> { ["POWERSHELL_TELEMETRY_OPTOUT"] = "1", ["no_proxy"] = "127.0.0.1" });

        Assert.True(await shell.WaitForExitAsync() == 0, shell.Output.ToString());
        Assert.Contains(commands, command => command.Output is not null);
        foreach (var (index, command) in commands.Index())
        {
            var output = await File.ReadAllTextAsync(Path.Combine(folder.Path, $"output-{index}"));
            Assert.True(command.Accepts(output.Trim()), $"{command}\nStated: {command.Output}\nActual: {output}");
        }
    }

    private static IEnumerable<CodeBlock> BlocksOf(MarkdownPage page) => page.Blocks.Where(block => block.Language == "powershell");

    [GeneratedRegex(@"(?<=http://)[\w.]+:(?<port>\d+)")]
    private static partial Regex Authority();

    private string WithTestPorts(string command) =>
        Authority().Replace(command, match => $"127.0.0.1:{servers.Ports[int.Parse(match.Groups["port"].Value, provider: null)]}");
}
