using System.Reflection;
using Aspire.Hosting;

namespace DaprDynamo.Aspire.Hosting;

/// <summary>Locates the binaries of the node, the portal and the state store in the package, and builds their command lines.</summary>
/// <param name="folder">The directory of the binaries.</param>
internal sealed class ClusterBinaries(string folder)
{
    /// <summary>The key of the assembly metadata in which the package's build targets store the directory of the binaries.</summary>
    private const string BinariesDirectoryMetadataKey = "DaprDynamoProgram";

    /// <summary>The executable that starts the node and portal binaries. It is the same on every platform.</summary>
    internal const string DotnetExecutable = "dotnet";

    internal string[] NodeArguments => DotnetArgumentsFor("DaprDynamo.Node");

    internal string[] PortalArguments => DotnetArgumentsFor("DaprDynamo.Portal");

    internal string[] StateStoreArguments => DotnetArgumentsFor("DaprDynamo.StateStore");

    /// <summary>Locates the binaries through the app host's assembly metadata.</summary>
    /// <exception cref="DistributedApplicationException">
    /// The app host was built without the package's targets, or the package directory no longer exists.
    /// </exception>
    internal static ClusterBinaries Locate(Assembly? appHost)
    {
        var folder = appHost?.GetCustomAttributes<AssemblyMetadataAttribute>()
            .FirstOrDefault(entry => entry.Key == BinariesDirectoryMetadataKey)?.Value
            ?? throw new DistributedApplicationException(
                $"The app host {appHost?.GetName().Name} cannot locate the DaprDynamo binaries. "
                + "Add the package DaprDynamo.Aspire.Hosting to its project.");
        return Directory.Exists(folder)
            ? new(folder)
            : throw new DistributedApplicationException(
                $"The DaprDynamo binaries were not found in {folder}. Restore and build the app host again.");
    }

    // Builds the "dotnet exec" arguments for one of the hosts. They are published together, so they share one deps.json file.
    private string[] DotnetArgumentsFor(string host) =>
    [
        "exec", "--depsfile", Path.Combine(folder, "DaprDynamo.LocalCluster.deps.json"),
        "--runtimeconfig", Path.Combine(folder, $"{host}.runtimeconfig.json"), Path.Combine(folder, $"{host}.dll"),
    ];
}
