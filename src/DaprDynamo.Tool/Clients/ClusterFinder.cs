using DaprDynamo.Tool.Control;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Clients;

/// <summary>Finds the selected cluster. For the local cluster, it asks the control API for a ready node.</summary>
internal static class ClusterFinder
{
    /// <summary>Returns the settings with at least one address.</summary>
    /// <param name="choice">The addresses and tokens.</param>
    /// <param name="localPort">The port of the local cluster's portal. It is used only if no address is selected.</param>
    /// <exception cref="ToolException">There is no local cluster, or none of its nodes is ready.</exception>
    internal static async Task<ClusterConnectionSettings> FindAsync(
        ClusterConnectionSettings choice, int localPort, CancellationToken cancellationToken) =>
        choice.IsLocal ? choice with { Addresses = [await FindReadyLocalNodeAsync(localPort, cancellationToken)] } : choice;

    private static async Task<Uri> FindReadyLocalNodeAsync(int port, CancellationToken cancellationToken)
    {
        using var control = new ControlClient(port);
        var nodes = await control.ListNodesAsync(cancellationToken);
        return nodes.Find(node => node.IsReady) is { } ready
            ? new Uri(ready.Address)
            : throw new ToolException("The local cluster is still starting. Try again when it is ready.", ExitCodes.Unavailable);
    }
}
