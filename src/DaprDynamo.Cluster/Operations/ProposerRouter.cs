using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Replication;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Sends a linearizable operation to the key's first healthy replica. As long as all nodes choose the same proposer, no ballots compete.
/// Fallback nodes never propose. A write fails over to the next replica only if it certainly had no effect, or is idempotent.
/// </summary>
internal sealed class ProposerRouter(NodeContext node, CoordinatorSelector selector, LocalCoordinator local, CoordinatorClient coordinators)
{
    internal Task<OperationResult> RouteAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        // The proposer checks this again, unless it runs release 0.4.0.
        if (LateWrites.RejectionOf(operation.Operation.NotAfterMs, node) is { IsTooLate: true } rejection)
        {
            return Task.FromResult(rejection);
        }

        var mayHedge = CoordinatorRules.MayHedge(operation.Operation);
        return TryProposersAsync(operation, selector.RankProposers(operation), mayHedge, cancellationToken);
    }

    private async Task<OperationResult> TryProposersAsync(
        RunningOperation operation, IEnumerable<string> proposerIds, bool mayHedge, CancellationToken cancellationToken)
    {
        var last = local.CreateFailureResult(operation, OperationStatus.QuorumNotReached) with { HadNoEffect = true };
        foreach (var nodeId in proposerIds)
        {
            var response = nodeId == node.SelfId
                ? new OperationCoordinated(await local.CoordinateAsync(operation, cancellationToken))
                : await ForwardAsync(operation, nodeId, mayHedge, cancellationToken);
            if (response is OperationCoordinated { Result: var result })
            {
                last = result;
                if (result.Status == OperationStatus.StoreFull)
                {
                    selector.OnStoreFull(nodeId);
                }

                if (CoordinatorRules.MayTryNextReplica(operation.Operation, result) && coordinators.HasTimeForAttempt(operation))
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

    private async ValueTask<PeerResponse> ForwardAsync(
        RunningOperation operation, string nodeId, bool mayHedge, CancellationToken cancellationToken)
    {
        var forwarded = await coordinators.ForwardAsync(operation, nodeId, mayHedge, cancellationToken);
        return mayHedge && forwarded.Response is PeerFailure { CertainlyNotApplied: false }
            ? await HedgeAsync(operation, nodeId, forwarded, cancellationToken)
            : forwarded.Response;
    }

    /// <summary>Asks the other proposers in place of a silent one. If they fail, it waits for that one after all.</summary>
    private async Task<PeerResponse> HedgeAsync(
        RunningOperation operation, string silentId, ForwardedOperation forwarded, CancellationToken cancellationToken)
    {
        var otherIds = coordinators.HasTimeForAttempt(operation) ? selector.RankProposers(operation).Where(id => id != silentId) : [];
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
        var response = await coordinators.WaitAgainAsync(silentId, forwarded);
        var isFinal = response is OperationCoordinated { Result: var result } && CoordinatorRules.IsFinal(result);
        return isFinal || hedged.HadNoEffect || operation.Operation.IsRead
            ? response
            : new OperationCoordinated(local.CreateFailureResult(operation, OperationStatus.QuorumNotReached));
    }
}
