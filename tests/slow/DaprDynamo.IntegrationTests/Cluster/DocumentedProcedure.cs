using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>
/// Runs the shell commands of one documented operating procedure against a node process. Commands of the DaprDynamo tool run as written,
/// and operating system commands are translated into test actions. Any other line fails the test, so the manual cannot change unnoticed.
/// </summary>
internal sealed class DocumentedProcedure(string heading)
{
    /// <summary>The procedure's code blocks in the manual, each as an array of lines.</summary>
    internal IReadOnlyList<string[]> Blocks { get; } =
    [
        .. MarkdownPage.At("src/docs/procedures.md").Blocks
            .Where(block => block.Heading == heading && block.Language == "sh").Select(block => block.Code.Split('\n')),
    ];

    /// <summary>
    /// Whether to skip the <c>ok-to-stop</c> safety check, to imitate an orchestrator that relies only on readiness probes.
    /// </summary>
    internal bool ReliesOnReadinessAlone { get; init; }

    /// <summary>Where a test must put the copy of a data directory that the procedure restores.</summary>
    internal static string CopyPathOf(NodeProcess node) => node.DataDirectory + ".copy";

    /// <summary>Runs every command of the procedure against one node.</summary>
    /// <param name="node">The node that replaces <c>node-2</c> in the manual's commands.</param>
    /// <param name="contact">The node to which the command-line tool connects.</param>
    /// <param name="blocks">The code blocks to run; null for all.</param>
    internal async Task RunAsync(NodeProcess node, NodeProcess contact, Range? blocks = null)
    {
        Assert.NotEmpty(Blocks);
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, contact.Address.ToString()));
        foreach (var command in Blocks.Take(blocks ?? Range.All).SelectMany(lines => lines).Select(line => line.TrimEnd('&', ' ')))
        {
            await RunAsync(command.Replace("node-2", node.Id, StringComparison.Ordinal).Split(' '), node, tool);
        }
    }

    private async Task RunAsync(string[] command, NodeProcess node, ToolRun tool)
    {
        switch (command)
        {
            case ["daprdynamo", "ok-to-stop", ..] when ReliesOnReadinessAlone:
                break;
            case ["daprdynamo", "members"]:
                await WaitUntilAllShowReadyAsync(tool);
                break;
            case ["daprdynamo", .. var arguments]:
                // Confirm a prompt, as the operator would.
                tool.IsInTerminal = true;
                (await tool.RunAsync("y", arguments).WithTimeoutAsync(() => node.Output(40), TestTimeout.LongWork)).ShouldSucceed();
                break;
            case ["systemctl", "stop", _]:
                Assert.Equal(0, await node.StopAsync());
                break;
            case ["systemctl", "start", _]:
                node.Start();
                break;
            case ["systemctl", "restart", _]:
                Assert.Equal(0, await node.StopAsync());
                node.Start();
                break;
            case ["sudo", "-iu", _, "dotnet", "tool", "update", ..]:
                node.Program = NodeClusterOptions.CurrentNodeProgram;
                break;
            case ["touch", var path] when Path.GetDirectoryName(path) == "/var/lib/daprdynamo/data.restored":
                await File.WriteAllTextAsync(Path.Combine(node.DataDirectory + ".restored", Path.GetFileName(path)), "");
                break;
            case ["mv", "-T", "--backup=numbered", "/var/lib/daprdynamo/data.restored", "/var/lib/daprdynamo/data"]:
                Directory.Move(node.DataDirectory, node.DataDirectory + ".~1~");
                Directory.Move(node.DataDirectory + ".restored", node.DataDirectory);
                break;
            case ["cp", "-a", "/path/to/copy", "/var/lib/daprdynamo/data.restored"]:
                Directory.Move(CopyPathOf(node), node.DataDirectory + ".restored");
                break;
            case ["rm", "-r", _]:
                Directory.Delete(node.DataDirectory, recursive: true);
                break;
            case ["until", "curl", "-fs", "http://localhost:5081/healthz/ready;", ..]:
                await node.WaitUntilReadyAsync();
                break;
            default:
                Assert.Fail($"The test does not know how to run '{string.Join(' ', command)}'.");
                break;
        }
    }

    private static async Task WaitUntilAllShowReadyAsync(ToolRun tool)
    {
        var table = "";
        await Poll.UntilAsync(
            async () =>
            {
                table = (await tool.RunAsync("members")).ShouldSucceed().Output;
                var rows = table.Split('\n').Where(row => row.Contains("node-", StringComparison.Ordinal)).ToList();
                return rows.Count > 0 && rows.TrueForAll(row => row.Contains(" Ready ", StringComparison.Ordinal));
            },
            () => table);
    }
}
