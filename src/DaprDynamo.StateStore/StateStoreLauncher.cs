using System.Runtime.InteropServices;
using DaprDynamo.ServiceDefaults.Startup;

namespace DaprDynamo.StateStore;

/// <summary>
/// Lets another program run the state store with the state store's own runtime settings, which save a quarter of its memory. The runtime
/// reads such settings only when a process starts, and those of the <c>daprdynamo</c> tool must suit nodes too.
/// </summary>
public static class StateStoreLauncher
{
    /// <summary>
    /// Replaces the current program with the state store's. This method returns only if that is impossible, for example in a
    /// self-contained installation, which has no <c>dotnet</c> command.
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

        // Like the tool, the state store must also run if only a later major version of .NET is installed.
        ProcessImage.Replace(dotnet, ["exec", "--roll-forward", "Major", program, .. args], ProcessImage.ReadVariables());
    }
}
