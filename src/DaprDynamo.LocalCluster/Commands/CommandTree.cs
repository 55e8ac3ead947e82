using System.CommandLine;
using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Commands;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>Joins the commands that host a cluster, a node, the portal or the state store with those that only call a cluster.</summary>
internal static class CommandTree
{
    /// <summary>Parses the arguments and runs the command.</summary>
    /// <returns>One of <see cref="ExitCodes"/>.</returns>
    internal static Task<int> RunAsync(string[] args, Terminal terminal, CancellationToken stopping) =>
        ToolCommands.RunAsync(Create(terminal, ClusterRunner.RunAsync, HostCommands.MayMentionSettings(args), stopping), args, terminal);

    /// <param name="terminal">The streams and environment that commands use.</param>
    /// <param name="runCluster">Runs a local cluster until it is stopped, and returns the exit code.</param>
    /// <param name="withSettings">Whether the commands that run a program get an option for each of its settings.</param>
    /// <param name="stopping">Cancelled by Ctrl-C.</param>
    internal static RootCommand Create(
        Terminal terminal,
        Func<LocalClusterOptions, CancellationToken, Task<int>> runCluster,
        bool withSettings,
        CancellationToken stopping)
    {
        var set = new CommandSet(terminal, stopping);
        var start = new StartCommand(set, runCluster);
        var root = ToolCommands.Create(set, [start.Create(), .. HostCommands.CreateAll(withSettings)]);
        start.AddTo(root);
        return root;
    }
}
