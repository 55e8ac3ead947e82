using DaprDynamo.Aspire.Hosting;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// The process that serves a DaprDynamo cluster to Dapr sidecars as the component <c>state.daprdynamo</c>. It is healthy once its socket
/// accepts connections. A sidecar looks for the socket only when it starts, so it must wait for this resource.
/// </summary>
public sealed class DaprDynamoStateStoreResource : ExecutableResource
{
    internal DaprDynamoStateStoreResource(string name, string workingDirectory, string socketsFolder, string resourcesPath)
        : base(name, ClusterBinaries.DotnetExecutable, workingDirectory)
    {
        SocketsFolder = socketsFolder;
        ResourcesPath = resourcesPath;
    }

    /// <summary>The full path of the socket's folder. A sidecar needs it in <c>DAPR_COMPONENTS_SOCKETS_FOLDER</c>.</summary>
    public string SocketsFolder { get; }

    /// <summary>
    /// The full path of the folder with the component file, for a sidecar's <c>--resources-path</c>. The file has the nodes' addresses and
    /// the API token of this run. It exists from the start of this resource until the app host stops, and never in publish mode.
    /// </summary>
    public string ResourcesPath { get; }

    internal bool PacksWorkflows { get; set; } = true;
}
