using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Tries the possible coordinators of a quorum write one after another, which may include this node. The write fails over to the next
/// only if it certainly had no effect.
/// </summary>
internal sealed class QuorumWriteRouter(
    NodeContext node, CoordinatorSelector selector, OperationGate local, CoordinatorClient coordinators)
{
    internal Task<AttemptResult> RouteAsync(RunningOperation operation, CancellationToken cancellationToken) =>
        selector.ShouldCoordinateWrite(operation)
            ? WriteAsync(operation, cancellationToken)
            : ForwardAsync(operation, isLocalDiskFull: false, cancellationToken);

    /// <summary>Coordinates a write on this node, and forwards it if the local disk is full.</summary>
    private async Task<AttemptResult> WriteAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        var result = await local.CoordinateAsync(operation, cancellationToken);

        // If the write failed because the local disk is full, forward it to another replica. That is safe, because nothing has been
        // replicated yet.
        return result is OperationResult { Status: OperationStatus.StoreFull }
            ? await ForwardAsync(operation, isLocalDiskFull: true, cancellationToken)
            : result;
    }

    /// <summary>
    /// Forwards a write to a replica that will coordinate it. If no other replica accepts it and this node is a replica, this node may
    /// coordinate it itself.
    /// </summary>
    /// <param name="operation">The write.</param>
    /// <param name="isLocalDiskFull">Whether this node is a replica that has already failed the write because its disk is full.</param>
    /// <param name="cancellationToken">Cancelled when the client disconnects.</param>
    private async Task<AttemptResult> ForwardAsync(RunningOperation operation, bool isLocalDiskFull, CancellationToken cancellationToken)
    {
        var isAnyDiskFull = isLocalDiskFull;
        var isAnyOverloaded = false;
        OperationResult? withoutQuorum = null;
        OperationResult? withoutTime = null;

        // 1. Forward the write to one replica after another, until one has executed it or may have executed it.
        foreach (var nodeId in selector.RankCoordinators(operation))
        {
            node.Statistics.CountForwardedWrite();
            var (response, _) = await coordinators.ForwardAsync(operation, nodeId, mayHedge: false, cancellationToken);
            if (response is OperationCoordinated { Result: NeedsMemory large })
            {
                return large;
            }

            if (response is OperationCoordinated { Result: OperationResult result })
            {
                if (result.Status == OperationStatus.StoreFull)
                {
                    selector.OnStoreFull(nodeId);
                    isAnyDiskFull = true;
                }

                isAnyOverloaded |= result.Status == OperationStatus.Overloaded;
                withoutQuorum = result.Status == OperationStatus.QuorumNotReached ? result : withoutQuorum;
                withoutTime = result.IsClusterTimeUnknown ? result : withoutTime;
                if (CoordinatorRules.MayTryNextReplica(operation.Operation, result) && coordinators.HasTimeForAttempt(operation))
                {
                    continue;
                }

                return result;
            }

            isAnyOverloaded |= response is PeerFailure { Kind: PeerFailureKind.Overloaded };
            if (response is not PeerFailure { CertainlyNotApplied: true })
            {
                // Stop and report an unknown outcome, because the replica may have applied the write. Sending it to another replica could
                // store it twice, as siblings.
                return operation.CreateResult(OperationStatus.QuorumNotReached, node.SelfId, OperationEffect.Unknown);
            }
        }

        // 2. No replica has executed the write. If this node is a replica that forwarded the write because its own disk is slow or faulty,
        // it now coordinates the write itself.
        if (!isLocalDiskFull && operation.PreferenceList.ReplicaIds.Contains(node.SelfId))
        {
            return await local.CoordinateAsync(operation, cancellationToken);
        }

        // If a replica rejected the write only because it does not know the cluster time, return that rejection to the client. This node
        // may coordinate the write as a fallback only if the replicas are unreachable, and this replica did respond.
        if (withoutTime is not null)
        {
            return withoutTime;
        }

        // 3. Coordinate the write on this node, as a fallback. Fail instead if quorums are strict, a replica is overloaded, the local disk
        // is full, or this node is leaving. A leaving node is delivering its last hints, and must not create new ones.
        var isLeaving = operation.View.Members.GetValueOrDefault(node.SelfId)?.State == MemberState.Leaving;
        if (isAnyOverloaded || isLocalDiskFull || !node.Options.SloppyQuorum || isLeaving)
        {
            return (isAnyOverloaded, isAnyDiskFull) switch
            {
                (true, _) => operation.CreateResult(OperationStatus.Overloaded, node.SelfId, OperationEffect.None),
                (_, true) => operation.CreateResult(OperationStatus.StoreFull, node.SelfId, OperationEffect.None),
                _ => withoutQuorum ?? operation.CreateResult(OperationStatus.QuorumNotReached, node.SelfId, OperationEffect.None),
            };
        }

        node.Statistics.CountFallbackCoordination();
        return await local.CoordinateAsync(operation, cancellationToken);
    }
}
