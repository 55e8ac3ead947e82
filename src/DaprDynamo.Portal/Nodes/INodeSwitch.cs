using DaprDynamo.Client;

namespace DaprDynamo.Portal.Nodes;

/// <summary>
/// Stops and restarts nodes in the portal's process, for demonstrations and rolling restarts. Only a local cluster has this service.
/// </summary>
public interface INodeSwitch
{
    /// <summary>The IDs of the stopped nodes that are still members.</summary>
    IReadOnlyList<string> Stopped { get; }

    /// <summary>Whether the nodes keep their data only in memory, so that a stopped node must copy it from the others again.</summary>
    bool LosesDataOnStop => false;

    /// <summary>Stops a node, which remains a member of the cluster.</summary>
    /// <exception cref="DaprDynamoException">The node could not be stopped.</exception>
    Task StopAsync(string nodeId, CancellationToken cancellationToken);

    /// <summary>Restarts a stopped node with its existing data.</summary>
    /// <exception cref="DaprDynamoException">The node could not be started.</exception>
    Task RestartAsync(string nodeId, CancellationToken cancellationToken);
}
