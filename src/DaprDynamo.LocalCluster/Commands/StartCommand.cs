using System.CommandLine;
using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Control;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The <c>start</c> command. The root command has the same options and action, so the word "start" is optional.</summary>
/// <param name="set">The options that commands share.</param>
/// <param name="runCluster">Runs a local cluster until it is stopped, and returns the exit code.</param>
internal sealed class StartCommand(CommandSet set, Func<LocalClusterOptions, CancellationToken, Task<int>> runCluster)
{
    private readonly Option<int> _nodes = new Option<int>("--nodes")
    {
        Description = "Number of nodes in a new cluster. To resize an existing cluster, use 'join' or 'leave'.",
        DefaultValueFactory = _ => LocalClusterOptions.DefaultNodeCount,
    }.InRange(1, LocalControl.MaxNodes);
    private readonly Option<string> _data = new("--data")
    {
        Description = "Folder for the data.",
        DefaultValueFactory = _ => Path.Combine("data", "local-cluster"),
    };
    private readonly Option<bool> _ephemeral = new("--ephemeral")
    {
        Description = "Keep data in memory only. It is lost when the cluster stops.",
    };
    private readonly Option<bool> _stateStore = new("--state-store")
    {
        Description = "Also run the Dapr state store component 'state.daprdynamo'.",
    };

    internal Command Create() => AddTo(new Command("start", "Starts a local cluster and its portal in one process."));

    /// <summary>Adds the options and the action of <c>start</c> to a command.</summary>
    internal Command AddTo(Command command)
    {
        command.Add(_nodes);
        command.Add(set.Port);
        command.Add(_data);
        command.Add(_ephemeral);
        command.Add(_stateStore);
        command.RejectTogether(_data, _ephemeral, "Use either --data or --ephemeral. With --ephemeral, nothing is written to a folder.");
        command.SetAction((parsed, _) => runCluster(
            new LocalClusterOptions
            {
                NodeCount = parsed.GetValue(_nodes),
                IsNodeCountSpecified = parsed.GetResult(_nodes) is { Implicit: false },
                Port = parsed.GetValue(set.Port),
                DataDirectory = parsed.GetValue(_ephemeral) ? null : Path.GetFullPath(parsed.GetValue(_data)!),
                RunsStateStore = parsed.GetValue(_stateStore),
            },
            set.Stopping));
        return command;
    }
}
