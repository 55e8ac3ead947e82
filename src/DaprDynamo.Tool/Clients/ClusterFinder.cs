using System.Net.NetworkInformation;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Control;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Clients;

/// <summary>Finds the cluster on this machine if no address is selected: the local cluster, or else the nodes of a run file.</summary>
/// <param name="localPort">The port of the local cluster's portal.</param>
/// <param name="nodePorts">Where nodes may listen if no local cluster responds.</param>
internal sealed class ClusterFinder(int localPort, IReadOnlyList<int> nodePorts)
{
    private const int RunFileNodeCount = 5;

    /// <summary>The ports of the nodes that <c>dapr run -f dapr/dapr.yaml</c> starts.</summary>
    internal static IReadOnlyList<int> RunFilePorts { get; } = [.. Enumerable.Range(NodeDefaults.FirstPort, RunFileNodeCount)];

    /// <summary>Returns the settings with at least one address. For the local cluster, it asks the control API for a ready node.</summary>
    /// <exception cref="ToolException">There is no cluster, or none of the local cluster's nodes is ready.</exception>
    internal async Task<ClusterConnectionSettings> FindAsync(ClusterConnectionSettings choice, CancellationToken cancellationToken)
    {
        if (!choice.IsLocal)
        {
            return choice;
        }

        var (local, others) = await ListNodesAsync(cancellationToken);
        return choice with { Addresses = others.Count > 0 ? others : [FindReadyNode(local)] };
    }

    /// <summary>Whether a command is meant for the local cluster, whose control API starts and stops the nodes.</summary>
    /// <exception cref="ToolException">There is no cluster.</exception>
    internal async Task<bool> IsLocalClusterAsync(ClusterConnectionSettings choice, CancellationToken cancellationToken) =>
        choice.IsLocal && (nodePorts.Count == 0 || await ListNodesAsync(cancellationToken) is (_, []));

    private static Uri FindReadyNode(List<LocalNodeResponse> nodes) => nodes.Find(node => node.IsReady) is { } ready
        ? new Uri(ready.Address)
        : throw new ToolException("The local cluster is still starting. Try again when it is ready.", ExitCodes.Unavailable);

    /// <returns>The nodes of the local cluster, or else at least one other.</returns>
    private async Task<(List<LocalNodeResponse> Local, List<Uri> Others)> ListNodesAsync(CancellationToken cancellationToken)
    {
        using var control = new ControlClient(localPort);
        try
        {
            return (await control.ListNodesAsync(cancellationToken), []);
        }
        catch (ToolException) when (FindListeningNodes() is [_, ..] others)
        {
            return ([], others);
        }
    }

    private List<Uri> FindListeningNodes()
    {
        var listening = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port);
        return [.. nodePorts.Intersect(listening).Select(port => new UriBuilder(Uri.UriSchemeHttp, "127.0.0.1", port).Uri)];
    }
}
