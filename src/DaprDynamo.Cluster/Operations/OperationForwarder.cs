using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Tries the possible coordinators of an operation one after another, which may include this node. A write fails over to the next
/// coordinator only if it certainly had no effect, or is idempotent.
/// </summary>
internal sealed class OperationForwarder(
    NodeContext node, CoordinatorSelector selector, LocalCoordinator local, ReplicaClient replicas, RecordMemory memory)
{
    /// <summary>
    /// The minimum time that must remain until the deadline to try another coordinator. With less, the attempt would probably time out, and
    /// turn a definite failure into an unknown outcome.
    /// </summary>
    private static readonly TimeSpan MinTimeForAttempt = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Sends a linearizable operation to the key's first healthy replica. As long as all nodes choose the same proposer, no ballots
    /// compete. Fallback nodes never propose.
    /// </summary>
    internal Task<OperationResult> RouteLinearizableAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        var feature = operation.Operation is WriteKey { FurtherSiblings.IsEmpty: false } ? Feature.Backups : Feature.DecidedOperations;
        return operation.View.AllMembersSupport(feature)
            ? TryProposersAsync(
                operation, selector.RankProposers(operation), CoordinatorRules.MayHedge(operation.Operation), cancellationToken)
            : Task.FromResult(new OperationResult(OperationStatus.NotSupportedYet, node.SelfId));
    }

    /// <summary>Coordinates a write on this node, and forwards it if the local disk is full.</summary>
    internal async Task<OperationResult> WriteAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        var result = await local.CoordinateAsync(operation, cancellationToken);

        // If the write failed because the local disk is full, forward it to another replica. That is safe, because nothing has been
        // replicated yet.
        return result.Status == OperationStatus.StoreFull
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
    internal async Task<OperationResult> ForwardAsync(RunningOperation operation, bool isLocalDiskFull, CancellationToken cancellationToken)
    {
        var isAnyDiskFull = isLocalDiskFull;
        var isAnyOverloaded = false;
        OperationResult? withoutQuorum = null;
        OperationResult? withoutTime = null;

        // 1. Forward the write to one replica after another, until one has executed it or may have executed it.
        foreach (var nodeId in selector.RankCoordinators(operation))
        {
            node.Statistics.CountForwardedWrite();
            var response = await ForwardUntilSuspectAsync(operation, nodeId, mayHedge: false, cancellationToken);
            if (response is OperationCoordinated { Result: var result })
            {
                if (result.Status == OperationStatus.StoreFull)
                {
                    selector.OnStoreFull(nodeId);
                    isAnyDiskFull = true;
                }

                isAnyOverloaded |= result.Status == OperationStatus.Overloaded;
                withoutQuorum = result.Status == OperationStatus.QuorumNotReached ? result : withoutQuorum;
                withoutTime = result.IsClusterTimeUnknown ? result : withoutTime;
                if (CoordinatorRules.MayTryNextReplica(operation.Operation, result) && HasTimeForAttempt(operation))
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
                return local.CreateFailureResult(operation, OperationStatus.QuorumNotReached);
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
            var failure = (isAnyOverloaded, isAnyDiskFull) switch
            {
                (true, _) => local.CreateFailureResult(operation, OperationStatus.Overloaded),
                (_, true) => local.CreateFailureResult(operation, OperationStatus.StoreFull),
                _ => withoutQuorum ?? local.CreateFailureResult(operation, OperationStatus.QuorumNotReached),
            };
            return failure with { HadNoEffect = true };
        }

        node.Statistics.CountFallbackCoordination();
        return await local.CoordinateAsync(operation, cancellationToken);
    }

    private async Task<OperationResult> TryProposersAsync(
        RunningOperation operation, IEnumerable<string> proposerIds, bool mayHedge, CancellationToken cancellationToken)
    {
        var last = local.CreateFailureResult(operation, OperationStatus.QuorumNotReached) with { HadNoEffect = true };
        foreach (var nodeId in proposerIds)
        {
            var response = nodeId == node.SelfId
                ? new OperationCoordinated(await local.CoordinateAsync(operation, cancellationToken))
                : await ForwardUntilSuspectAsync(operation, nodeId, mayHedge, cancellationToken);
            if (response is OperationCoordinated { Result: var result })
            {
                last = result;
                if (CoordinatorRules.MayTryNextReplica(operation.Operation, result) && HasTimeForAttempt(operation))
                {
                    continue;
                }

                return result;
            }

            if (response is not PeerFailure { CertainlyNotApplied: true } && !operation.Operation.IsRead)
            {
                return local.CreateFailureResult(operation, OperationStatus.QuorumNotReached);
            }
        }

        return last;
    }

    /// <summary>
    /// Forwards an operation, and waits until the replica responds or becomes suspect. A write that is not idempotent cannot be hedged,
    /// because two coordinators would apply it twice.
    /// </summary>
    private async Task<PeerResponse> ForwardUntilSuspectAsync(
        RunningOperation operation, string nodeId, bool mayHedge, CancellationToken cancellationToken)
    {
        var failure = await replicas.EnsurePeerClockKnownAsync(operation.View, nodeId, operation.Deadline, cancellationToken);
        if (failure is not null)
        {
            return failure;
        }

        var pending = SendToCoordinatorAsync(operation, nodeId, cancellationToken);
        var response = await replicas.WaitUntilSuspectAsync(nodeId, pending, minWait: TimeSpan.Zero, mayHedge);
        return mayHedge && response is PeerFailure { CertainlyNotApplied: false }
            ? await HedgeAsync(operation, nodeId, pending, cancellationToken)
            : response;
    }

    /// <summary>Asks the other proposers in place of a silent one. If they fail, it waits for that one after all.</summary>
    private async Task<PeerResponse> HedgeAsync(
        RunningOperation operation, string silentId, Task<PeerResponse> pending, CancellationToken cancellationToken)
    {
        var otherIds = HasTimeForAttempt(operation) ? selector.RankProposers(operation).Where(nodeId => nodeId != silentId) : [];
        var hedged = await TryProposersAsync(operation, otherIds, mayHedge: false, cancellationToken);
        if (CoordinatorRules.IsFinal(hedged))
        {
            return new OperationCoordinated(hedged);
        }

        if (hedged.SizeBytesToReserve > 0)
        {
            // The operation starts again with more memory, while the silent proposer may still apply it.
            return new OperationCoordinated(hedged with { HadNoEffect = operation.Operation.IsRead });
        }

        // The first proposer's failure must not hide that the hedge may have taken effect.
        var response = await replicas.WaitUntilSuspectAsync(silentId, pending, minWait: TimeSpan.Zero);
        var isFinal = response is OperationCoordinated { Result: var result } && CoordinatorRules.IsFinal(result);
        return isFinal || hedged.HadNoEffect || operation.Operation.IsRead
            ? response
            : new OperationCoordinated(local.CreateFailureResult(operation, OperationStatus.QuorumNotReached));
    }

    private Task<PeerResponse> SendToCoordinatorAsync(RunningOperation operation, string nodeId, CancellationToken cancellationToken)
    {
        var call = operation.Trace?.BeginCall(nodeId, CallKind.Coordinate);
        var maxSizeBytes = operation.Operation.MayReturnValues ? memory.LimitFor(operation.RecordSizeBytes) : 0;
        var response = replicas.CoordinateAsync(
            operation.View, nodeId, operation.Operation, maxSizeBytes, operation.Deadline, cancellationToken, operation.Bundler);
        return call?.AwaitAndRecordAsync(response) ?? response;
    }

    private bool HasTimeForAttempt(RunningOperation operation) => operation.Deadline.Remaining(node.Time) >= MinTimeForAttempt;
}
