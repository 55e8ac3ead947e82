namespace DaprDynamo.TestKit.Processes;

/// <summary>Runs the tool as a child process, as a user would. Its nodes and its portal have <see cref="LongTimeouts"/>.</summary>
public static class LocalClusterProcess
{
    // The number of ports that are kept free for nodes that join later.
    private const int SparePorts = 2;

    /// <summary>Starts the tool without waiting for it.</summary>
    public static ChildProcess Start(TempFolder folder, params string[] arguments) => Start(folder, variables: null, arguments);

    /// <summary>Starts the tool with additional environment variables, without waiting for it.</summary>
    public static ChildProcess Start(TempFolder folder, IReadOnlyDictionary<string, string>? variables, params string[] arguments) =>
        ChildProcess.Start("local cluster", "DaprDynamo.LocalCluster.dll", arguments, folder.Path, LongTimeouts.VariablesWith(variables));

    /// <summary>Runs the tool until it exits, and returns its exit code and output.</summary>
    public static async Task<(int ExitCode, string Text)> RunAsync(TempFolder folder, params string[] arguments)
    {
        await using var process = Start(folder, arguments);
        var exitCode = await process.WaitForExitAsync();
        return (exitCode, process.Output.ToString());
    }

    /// <summary>
    /// Starts a cluster on free ports and waits until it is ready. Returns the process and the portal's port, which the nodes' ports
    /// follow.
    /// </summary>
    public static Task<(ChildProcess Process, int Port)> StartReadyAsync(TempFolder folder, int nodes, params string[] arguments) =>
        StartOnFreePortsAsync(folder, nodes, ["--nodes", $"{nodes}", .. arguments]);

    /// <summary>
    /// Like <see cref="StartReadyAsync"/>, but does not pass <c>--nodes</c> to the tool. The node count only determines how many ports must
    /// be free.
    /// </summary>
    public static async Task<(ChildProcess Process, int Port)> StartOnFreePortsAsync(
        TempFolder folder, int nodes, params string[] arguments)
    {
        var port = LoopbackPorts.FindFreeRange(1 + nodes + SparePorts);
        var process = Start(folder, ["--port", $"{port}", .. arguments]);
        try
        {
            await process.WaitUntilClusterReadyAsync();
            return (process, port);
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the process prints that the cluster is ready. Each new count of nodes restarts the timeout.</summary>
    public static Task WaitUntilClusterReadyAsync(this ChildProcess process) => Poll.UntilAsync(
        () =>
        {
            if (process.HasExited)
            {
                throw new InvalidOperationException($"The local cluster ended before it was ready.\n{process.Output}");
            }

            return process.Output.Contains("The cluster is ready");
        },
        () => $"The local cluster does not say that it is ready.\n{process.Output}",
        progress: () => process.Output.ToString().Split('\n').LastOrDefault(IsProgressLine, ""));

    private static bool IsProgressLine(string line) =>
        line.EndsWith("nodes have started.", StringComparison.Ordinal) || line.EndsWith("nodes are ready.", StringComparison.Ordinal);
}
