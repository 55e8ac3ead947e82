using System.CommandLine;
using DaprDynamo.LocalCluster.Configuration;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>Starts the local cluster: what the program does also when no command is given.</summary>
internal sealed class StartCommand
{
    private readonly CommandSet _set;
    private readonly Option<int> _nodes = CommandSet.Limit(
        new Option<int>("--nodes")
        {
            Description = "Number of nodes in a new cluster. To resize an existing cluster, use 'join' or 'leave'.",
            DefaultValueFactory = _ => LocalClusterOptions.NodesDefault,
        },
        1,
        LocalClusterOptions.MaxNodes);
    private readonly Option<string> _data = new("--data") { Description = "Folder for the data.", DefaultValueFactory = _ => Path.Combine("data", "local-cluster") };
    private readonly Option<bool> _ephemeral = new("--ephemeral")
    {
        Description = "Keep data in memory only. It is lost when the cluster stops.",
    };

    internal StartCommand(CommandSet set) => _set = set;

    /// <summary>The command.</summary>
    internal Command Create() => AddTo(new Command("start", "Starts a local cluster and its portal in one process."));

    /// <summary>Gives a command the options and the action of a start.</summary>
    internal Command AddTo(Command command)
    {
        command.Add(_nodes);
        command.Add(_set.Port);
        command.Add(_data);
        command.Add(_ephemeral);
        command.SetAction((parsed, _) => ClusterRunner.RunAsync(
            new LocalClusterOptions
            {
                Nodes = parsed.GetValue(_nodes),
                IsNodesGiven = parsed.GetResult(_nodes) is { Implicit: false },
                Port = parsed.GetValue(_set.Port),
                DataDirectory = parsed.GetValue(_ephemeral) ? null : Path.GetFullPath(parsed.GetValue(_data)!),
            },
            _set.Stopping));
        return command;
    }
}
