using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Replication;

namespace DaprDynamo.Cluster.Operations;

/// <summary>Coordinates an operation on this node. Operations of bulk requests run within the node's memory budget.</summary>
internal sealed class LocalCoordinator(NodeContext node, KeyOperationCoordinator operations, BulkOperationExecutor bulkOperations)
{
    internal Task<OperationResult> CoordinateAsync(RunningOperation operation, CancellationToken cancellationToken) => operation.IsBulk
        ? bulkOperations.ExecuteAsync(operation, cancellationToken)
        : operations.ExecuteAsync(operation, cancellationToken);

    /// <summary>Creates the result of an operation that failed, with this node as its coordinator.</summary>
    internal OperationResult CreateFailureResult(RunningOperation operation, OperationStatus status) => new(status, node.SelfId)
    {
        RequiredResponses = operation.WriteQuorum,
        ReplicaCount = operation.PreferenceList.ReplicaIds.Length,
    };
}
