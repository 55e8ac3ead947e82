using System.Reflection;
using Aspire.Hosting;

namespace DaprDynamo.Aspire.Hosting;

/// <summary>The program that runs nodes and portal, and how each of them is started.</summary>
/// <param name="folder">Where it is.</param>
internal sealed class ClusterProgram(string folder)
{
    /// <summary>What the package's build targets write into the app host's assembly.</summary>
    private const string MetadataKey = "DaprDynamoProgram";

    /// <summary>The command, which starts a program of .NET on every system.</summary>
    internal const string Command = "dotnet";

    internal string[] NodeArguments => ArgumentsOf("DaprDynamo.Node");

    internal string[] PortalArguments => ArgumentsOf("DaprDynamo.Portal");

    /// <summary>Finds the program that came with the package.</summary>
    /// <exception cref="DistributedApplicationException">The app host was built without the package's targets, or the package is gone.</exception>
    internal static ClusterProgram Of(Assembly? appHost)
    {
        var folder = appHost?.GetCustomAttributes<AssemblyMetadataAttribute>().FirstOrDefault(entry => entry.Key == MetadataKey)?.Value
            ?? throw new DistributedApplicationException(
                $"The app host {appHost?.GetName().Name} cannot locate the DaprDynamo binaries. "
                + "Add the package DaprDynamo.Aspire.Hosting to its project.");
        return Directory.Exists(folder)
            ? new(folder)
            : throw new DistributedApplicationException(
                $"The DaprDynamo binaries were not found in {folder}. Restore and build the app host again.");
    }

    // One list of libraries serves both, as they are published together.
    private string[] ArgumentsOf(string host) =>
    [
        "exec", "--depsfile", Path.Combine(folder, "DaprDynamo.LocalCluster.deps.json"),
        "--runtimeconfig", Path.Combine(folder, $"{host}.runtimeconfig.json"), Path.Combine(folder, $"{host}.dll"),
    ];
}
