namespace DaprDynamo.TestKit.Processes;

/// <summary>Starts the Dapr state store as a child process, always with a sockets folder that the caller owns.</summary>
public static class StateStoreProcess
{
    /// <summary>Returns the environment that makes a sidecar or a state store use the given sockets folder.</summary>
    public static Dictionary<string, string> VariablesFor(string socketsFolder) =>
        new(StringComparer.Ordinal) { ["DAPR_COMPONENTS_SOCKETS_FOLDER"] = socketsFolder };

    /// <summary>Starts the state store, and waits until it serves its socket.</summary>
    /// <param name="socketsFolder">The folder in which the state store creates its socket.</param>
    /// <param name="usesTool">Whether to run <c>daprdynamo state-store</c> instead of the program of the container image.</param>
    /// <param name="publishedFolder">The folder of another build; null for the current one.</param>
    public static async Task<ChildProcess> StartAsync(string socketsFolder, bool usesTool = false, string? publishedFolder = null)
    {
        // The working directory also receives the runtime's diagnostic sockets, which a sidecar must not find.
        var workingDirectory = Directory.CreateDirectory(Path.Combine(socketsFolder, "work")).FullName;
        var assembly = Path.Combine(publishedFolder ?? "", usesTool ? "DaprDynamo.LocalCluster.dll" : "DaprDynamo.StateStore.dll");
        string[] arguments = usesTool ? ["state-store"] : [];
        var process = ChildProcess.Start("state store", assembly, arguments, workingDirectory, VariablesFor(socketsFolder));
        try
        {
            await Poll.UntilAsync(() => process.HasExited || IsServing(process), process.Output.ToString);
            return process.HasExited ? throw new InvalidOperationException($"The state store exited.\n{process.Output}") : process;
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns whether a state store has reported that it serves its socket.</summary>
    public static bool IsServing(ChildProcess process) => process.Output.Contains("Application started");
}
