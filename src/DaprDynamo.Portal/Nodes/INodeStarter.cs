using DaprDynamo.Client;
using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Nodes;

/// <summary>Starts nodes in the portal's process. Only a local cluster registers this service.</summary>
public interface INodeStarter
{
    /// <summary>The running nodes, in the format of <see cref="PortalOptions.Nodes"/>. They replace the configured seeds.</summary>
    IReadOnlyList<string> RunningNodeIdsAndAddresses { get; }

    /// <summary>The number of nodes with which the cluster is starting; null once they have all become ready.</summary>
    int? StartingNodeCount => null;

    /// <summary>When the cluster's start ended; <see cref="DateTimeOffset.MaxValue"/> until then.</summary>
    DateTimeOffset StartingUntil => DateTimeOffset.MinValue;

    /// <summary>The ID that the next node will have.</summary>
    string NextId { get; }

    /// <summary>Starts a new node, which joins the cluster automatically.</summary>
    /// <param name="zone">The node's failure domain; null for the default zone.</param>
    /// <returns>The new node's ID.</returns>
    /// <exception cref="DaprDynamoException">The node could not be started.</exception>
    Task<string> StartAsync(string? zone, CancellationToken cancellationToken);
}
