using DaprDynamo.Client;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>A change names a node that the local cluster does not run. The control API reports it as 404, not as a conflict.</summary>
internal sealed class UnknownNodeException(string message) : DaprDynamoException(message);
