using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Replication;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Sends a linearizable operation to the key's first healthy replica. As long as all nodes choose the same proposer, no ballots compete.
/// Fallback nodes never propose. A write fails over to the next replica only if it certainly had no effect, or is idempotent.
/// </summary>
internal sealed class ProposerRouter(NodeContext node, CoordinatorSelector selector, OperationGate local, CoordinatorClient coordinators)
{
    internal async Task<AttemptResult> RouteAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        if (operation.Operation.MaxBlockedMs > 0 && !selector.HasHealthyMajority(operation))
        {
            return OperationResult.NotExecuted(OperationStatus.StillQueued, node.SelfId);
        }

        var mayHedge = CoordinatorRules.MayHedge(operation.Operation);
        var result = await TryProposersAsync(operation, selector.RankProposers(operation), mayHedge, cancellationToken);
        if (result is null)
        {
            // Late heartbeats can make all replicas suspect although they are healthy, also while they are being asked. A ping finds that
            // out without making the outcome of a write unknown, as forwarding it to a silent replica would.
            await coordinators.WaitForAnyReplicaAsync(operation);
            var proposerIds = coordinators.HasTimeForAttempt(operation) ? selector.RankProposers(operation) : [];
            result = await TryProposersAsync(operation, proposerIds, mayHedge, cancellationToken);
        }

        return result ?? operation.CreateResult(OperationStatus.QuorumNotReached, node.SelfId, OperationEffect.None);
    }

    /// <returns>Null if no proposer has responded, and the operation has had no effect.</returns>
    private async ValueTask<AttemptResult?> TryProposersAsync(
        RunningOperation operation, ImmutableArray<string> proposerIds, bool mayHedge, CancellationToken cancellationToken)
    {
        AttemptResult? last = null;
        foreach (var nodeId in proposerIds)
        {
            if (last is not null && operation.Operation.Route == OperationRoute.OrderedWrite && MayPreventFallback(nodeId))
            {
                continue;
            }

            var attempt = nodeId == node.SelfId
                ? await local.CoordinateAsync(operation, cancellationToken)
                : await ForwardAsync(operation, nodeId, mayHedge, cancellationToken);
            if (attempt is null)
            {
                continue;
            }

            last = attempt;
            if (attempt is OperationResult { Status: OperationStatus.StoreFull })
            {
                selector.OnStoreFull(nodeId);
            }

            var mayTryNext = attempt is OperationResult result && CoordinatorRules.MayTryNextReplica(operation.Operation, result);
            if (!mayTryNext || !coordinators.HasTimeForAttempt(operation))
            {
                break;
            }
        }

        return last;
    }

    /// <summary>
    /// Returns whether a replica is probably frozen, or has a faulty disk. It cannot propose, and asking it could leave the outcome
    /// unknown, which rules out the fallback to a quorum write.
    /// </summary>
    private bool MayPreventFallback(string nodeId) => coordinators.IsOverdue(nodeId) || !selector.IsWorking(nodeId);

    /// <returns>Null if the proposer has not responded, and the operation has had no effect.</returns>
    private async ValueTask<AttemptResult?> ForwardAsync(
        RunningOperation operation, string nodeId, bool mayHedge, CancellationToken cancellationToken)
    {
        var forwarded = await coordinators.ForwardAsync(operation, nodeId, mayHedge, cancellationToken);
        return mayHedge && forwarded.Response is PeerFailure { CertainlyNotApplied: false }
            ? await HedgeAsync(operation, nodeId, forwarded, cancellationToken)
            : ResultOf(operation, forwarded.Response);
    }

    /// <summary>Asks the other proposers in place of a silent one. If they fail, it waits for that one after all.</summary>
    private async Task<AttemptResult?> HedgeAsync(
        RunningOperation operation, string silentId, ForwardedOperation forwarded, CancellationToken cancellationToken)
    {
        var otherIds = coordinators.HasTimeForAttempt(operation) ? selector.RankProposers(operation).Remove(silentId) : [];
        var hedged = await TryProposersAsync(operation, otherIds, mayHedge: false, cancellationToken);
        if (hedged is OperationResult { IsFinal: true })
        {
            return hedged;
        }

        if (hedged is NeedsMemory)
        {
            // The operation starts again with more memory, while the silent proposer may still apply it.
            return operation.Operation.IsRead ? hedged : hedged with { Effect = OperationEffect.Unknown };
        }

        var first = ResultOf(operation, await coordinators.WaitAgainAsync(silentId, forwarded));
        var hedgedEffect = hedged?.Effect ?? OperationEffect.None;
        return first switch
        {
            OperationResult result => result.After(hedgedEffect, operation.ReplicaCount),
            _ => hedgedEffect == OperationEffect.None ? first : hedged,
        };
    }

    private AttemptResult? ResultOf(RunningOperation operation, PeerResponse response) => response switch
    {
        OperationCoordinated { Result: OperationResult { Step: EncodedReply reply } result }
            when operation.Operation is TransactionStep step => result with { Step = reply.Decode(step) },
        OperationCoordinated coordinated => coordinated.Result,
        _ when response is PeerFailure { CertainlyNotApplied: true } || operation.Operation.IsRead => null,
        _ => operation.CreateResult(OperationStatus.QuorumNotReached, node.SelfId, OperationEffect.Unknown),
    };
}
