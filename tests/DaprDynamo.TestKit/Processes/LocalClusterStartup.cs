namespace DaprDynamo.TestKit.Processes;

/// <summary>Follows the start of a local cluster by its output. The nodes join one at a time, which is slow on a busy machine.</summary>
public static class LocalClusterStartup
{
    /// <summary>Waits until the process prints that the cluster is ready. Each new count of nodes restarts the timeout.</summary>
    /// <exception cref="PortTakenException">The process exited because a port was in use.</exception>
    public static Task WaitUntilClusterReadyAsync(this ChildProcess process) => Poll.UntilAsync(
        () =>
        {
            if (process.HasExited)
            {
                var message = $"The local cluster ended before it was ready.\n{process.Output}";
                throw process.Output.Contains("in use") ? new PortTakenException(message) : new InvalidOperationException(message);
            }

            return process.Output.Contains("The cluster is ready");
        },
        () => $"The local cluster does not say that it is ready.\n{process.Output}",
        progress: () => process.Output.ToString().Split('\n').LastOrDefault(IsProgressLine, ""));

    private static bool IsProgressLine(string line) =>
        line.EndsWith("nodes have started.", StringComparison.Ordinal) || line.EndsWith("nodes are ready.", StringComparison.Ordinal);
}
