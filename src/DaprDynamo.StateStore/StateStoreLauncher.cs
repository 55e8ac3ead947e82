using System.Runtime.InteropServices;

namespace DaprDynamo.StateStore;

/// <summary>
/// Lets another program run the state store with the state store's own runtime settings, which save a quarter of its memory. The runtime
/// reads such settings only when a process starts, and those of the <c>daprdynamo</c> tool must suit nodes too.
/// </summary>
public static partial class StateStoreLauncher
{
    /// <summary>
    /// Replaces the current program with the state store's. The process keeps its ID, so signals and the exit code need no forwarding.
    /// This method returns only if that is impossible, for example in a self-contained installation, which has no <c>dotnet</c> command.
    /// </summary>
    /// <param name="args">The state store's arguments.</param>
    public static void ReplaceCurrentProgramIfPossible(string[] args)
    {
        var program = Path.Combine(AppContext.BaseDirectory, $"{typeof(StateStoreLauncher).Assembly.GetName().Name}.dll");

        // The runtime is in shared/Microsoft.NETCore.App/VERSION, below the folder that contains the command.
        var dotnet = Path.GetFullPath("../../../dotnet", RuntimeEnvironment.GetRuntimeDirectory());
        if (OperatingSystem.IsWindows() || !File.Exists(dotnet) || !File.Exists(Path.ChangeExtension(program, ".runtimeconfig.json")))
        {
            return;
        }

        DeleteDiagnosticSocket();

        // Like the tool, the state store must also run if only a later major version of .NET is installed. A null ends the list.
        _ = Execute(dotnet, [dotnet, "exec", "--roll-forward", "Major", program, .. args, null]);
    }

    /// <summary>Deletes this runtime's socket for tools such as <c>dotnet-counters</c>, because the next runtime needs its name.</summary>
    private static void DeleteDiagnosticSocket()
    {
        try
        {
            foreach (var socket in Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-*-socket"))
            {
                File.Delete(socket);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The state store also works without that socket.
        }
    }

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments);
}
