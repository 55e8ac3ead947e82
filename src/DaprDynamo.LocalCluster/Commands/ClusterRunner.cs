using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.LocalCluster.Nodes;
using DaprDynamo.LocalCluster.Portal;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.Tool.Control;
using DaprDynamo.Tool.Output;
using Spectre.Console;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>Runs the portal and the nodes of a local cluster in this process until it is asked to stop.</summary>
internal static class ClusterRunner
{
    private const string ApiTokenVariable = $"{NodeOptions.Section}__{nameof(NodeOptions.ApiToken)}";

    /// <summary>Starts the local cluster, and runs it until cancellation.</summary>
    /// <returns>The exit code.</returns>
    internal static async Task<int> RunAsync(LocalClusterOptions options, CancellationToken cancellationToken)
    {
        try
        {
            // The portal is disposed first, so that no request can add a node while the nodes shut down.
            await using var nodes = new LocalNodeManager(options);
            await using var portal = await LocalPortal.StartAsync(options, nodes, cancellationToken);
            Console.WriteLine($"Portal: {options.PortalAddress}");
            await nodes.StartAsync(new StartProgress(TimeProvider.System), Console.WriteLine, cancellationToken);

            // The state store starts last, because a sidecar's Init fails while no node responds.
            await using var stateStore = options.RunsStateStore
                ? await LocalStateStore.StartAsync(isEphemeral: options.DataDirectory is null, cancellationToken)
                : null;
            if (stateStore is not null)
            {
                Console.WriteLine($"Dapr state store: {stateStore.SocketPath}");
            }

            PrintReadyMessage(options, await nodes.ListStayingAsync(cancellationToken));
            await new DepartedNodeMonitor(nodes).RunAsync(cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The user pressed Ctrl-C during startup, which is a normal exit.
        }
        catch (Exception exception) when (StartupFailure.From(exception, [options.PortalAddress]) is { } failure)
        {
            await Console.Error.WriteLineAsync(failure.Message, CancellationToken.None);
            return failure.ExitCode;
        }

        Console.WriteLine(options.DataDirectory is { } folder ? $"Stopped. The data is in {folder}." : "Stopped. No data was kept.");
        return 0;
    }

    private static void PrintReadyMessage(LocalClusterOptions options, IReadOnlyList<LocalNode> nodes)
    {
        // Write with Console instead of AnsiConsole, which would wrap long lines, so that the user can copy the commands.
        Console.WriteLine("The cluster is ready. Press Ctrl-C to stop it.");
        Console.WriteLine("Create a key on one node and read it from another:");
        var tokenVariable = string.IsNullOrEmpty(Environment.GetEnvironmentVariable(ApiTokenVariable)) ? null : ApiTokenVariable;
        var requests = new SampleRequests(nodes[0].Address, nodes[^1].Address, tokenVariable);
        foreach (var command in OperatingSystem.IsWindows() ? requests.ForPowerShell() : requests.ForPosixShell())
        {
            Console.WriteLine($"  {command}");
        }

        var portHint = options.Port == LocalControl.DefaultPort ? "" : $", with --port {options.Port}";
        Console.WriteLine($"To add or remove a node, run 'join' or 'leave {nodes[^1].Id}' in another terminal{portHint}.");
        var table = new Table().AddColumn("Node").AddColumn("Address").AddColumn("Data");
        foreach (var node in nodes)
        {
            table.AddRow(node.Id, node.Address, Markup.Escape(FormatDataFolder(node.Folder)));
        }

        AnsiConsole.Write(table);
    }

    private static string FormatDataFolder(string? folder) =>
        folder is null ? "in memory" : Path.GetRelativePath(Environment.CurrentDirectory, folder);
}
