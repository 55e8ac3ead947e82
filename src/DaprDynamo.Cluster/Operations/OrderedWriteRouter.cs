using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Routes a renewal, or a delete without a clock. As a quorum write, either one changes only the values that it has read, so a concurrent
/// patch would carry the deleted value or the old expiry forward. While a majority of the key's replicas is healthy, the operation
/// therefore goes to the key's proposer (<see cref="OrderedWriteCoordinator"/>). Otherwise it remains a quorum write, which any W nodes
/// can execute. A quorum put that keeps the expiry goes to the proposer's node too.
/// <para>
/// None of these may be executed twice, so none is hedged. Instead, they avoid the replicas that the <see cref="ReplicaProbe"/> finds
/// silent.
/// </para>
/// </summary>
internal sealed class OrderedWriteRouter(
    NodeContext node,
    CoordinatorSelector selector,
    ReplicaProbe probe,
    LocalRecords records,
    ProposerRouter proposers,
    QuorumWriteRouter writes,
    CoordinatorClient coordinators)
{
    internal async Task<AttemptResult> RouteAsync(RunningOperation requested, CancellationToken cancellationToken)
    {
        if (HasOnlyWriteQuorum(requested))
        {
            return await writes.RouteAsync(requested, cancellationToken);
        }

        RunningOperation operation;
        VersionVector ownWrites;
        Task<AttemptResult> ordering;

        // Keep the batch's outgoing peer requests buffered during the probe and the lookup, so that the forwards share their messages.
        using (requested.Bundler?.BeginBuffering())
        {
            operation = await probe.MarkSilentReplicasAsync(requested, selector.RankProposers(requested));
            var isOrdered = operation.Operation.Route == OperationRoute.OrderedIfHealthy && !HasOnlyWriteQuorum(operation);
            ownWrites = isOrdered ? await ReadOwnWritesAsync(operation) : VersionVector.Empty;
            ordering = isOrdered ? RouteToProposerAsync(operation, cancellationToken) : writes.RouteAsync(operation, cancellationToken);
        }

        var attempt = await ordering;
        return attempt is OperationResult { IsOrdered: true, IsFinal: true } result && !result.CausalContext.Descends(ownWrites)
            ? await ApplyToMissedWritesAsync(operation, result, ownWrites, cancellationToken)
            : attempt;
    }

    /// <summary>
    /// Whether a quorum write can succeed where the proposer cannot. If neither seems possible, the proposer gets its chance, because late
    /// heartbeats may have hidden a majority. A brief silence is no reason to use fallbacks, which would give up the order on a busy host.
    /// </summary>
    private bool HasOnlyWriteQuorum(RunningOperation operation)
    {
        var isSloppy = node.Options.SloppyQuorum && operation.SilentIds.IsEmpty;
        return !selector.HasHealthyMajority(operation) && ReachesWriteQuorum(operation, isSloppy);
    }

    private bool ReachesWriteQuorum(RunningOperation operation, bool isSloppy) =>
        CoordinatorRules.ReachesQuorum(operation.View, operation.Operation, isSloppy, nodeId => selector.IsResponsive(operation, nodeId));

    /// <returns>The causal context of this node's values; empty if none load quickly, or this node is the proposer.</returns>
    private async ValueTask<VersionVector> ReadOwnWritesAsync(RunningOperation operation)
    {
        if (selector.RankProposers(operation).IndexOf(node.SelfId) <= 0 || node.Disk.IsFaulty)
        {
            return VersionVector.Empty;
        }

        var reading = ReadContextAsync(operation.Key);
        var timeout = TimeSpan.FromMilliseconds(node.Options.MaxHedgeDelayMs);
        await ResponseSignal.WaitForAsync(reading, operation.Deadline.Min(Deadline.After(timeout, node.Time)), node.TimeoutTimer);
        return reading.IsCompleted ? await reading : VersionVector.Empty;
    }

    private async Task<VersionVector> ReadContextAsync(Key key)
    {
        try
        {
            var stored = await records.ReadUpToAsync(key, node.Options.Capacity.MaxSmallRecordSizeBytes, CancellationToken.None);
            return stored.Record is { Versions: { IsLive: true } own } ? own.Context : VersionVector.Empty;
        }
        catch (StoreException)
        {
            // Continue without the local context, because the proposer does not need this replica.
            return VersionVector.Empty;
        }
    }

    private async Task<AttemptResult> RouteToProposerAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        var ordered = operation.Operation with { Route = OperationRoute.OrderedWrite };
        var attempt = await proposers.RouteAsync(operation with { Operation = ordered }, cancellationToken);
        if (attempt is not OperationResult result)
        {
            return attempt;
        }

        // An operation that waits for a lock uses up its time, so it never bypasses the transaction, whose commit would undo it.
        var mayFallBack = CoordinatorRules.MayFallBackToQuorumWrite(result)
            && coordinators.HasTimeForAttempt(operation) && ReachesWriteQuorum(operation, node.Options.SloppyQuorum);
        return mayFallBack ? await writes.RouteAsync(operation, cancellationToken) : result with { IsOrdered = true };
    }

    /// <summary>
    /// Applies the operation to the values that only this node had, such as one that the client has just written with a quorum of 1. The
    /// delete names those values, so it removes no later write.
    /// </summary>
    private async Task<AttemptResult> ApplyToMissedWritesAsync(
        RunningOperation operation, OperationResult ordered, VersionVector ownWrites, CancellationToken cancellationToken)
    {
        var repeated = operation.Operation is WriteKey delete ? delete with { Seen = ownWrites.Merge(ordered.CausalContext) } : null;

        // The proposer has settled the key, so the quorum read need not wait for a pending write.
        var next = operation with { Operation = repeated ?? operation.Operation, FirstRead = DottedVersionVectorSet.Empty };
        var attempt = await writes.RouteAsync(next, cancellationToken);
        return attempt switch
        {
            OperationResult { Status: OperationStatus.Deleted or OperationStatus.Found } result => result,
            OperationResult { Status: OperationStatus.NotFound } => ordered,
            OperationResult failure => failure.After(OperationEffect.Unknown, operation.ReplicaCount),

            // Report an unknown outcome instead of routing again, which would send the operation to the proposer twice.
            NeedsMemory or MetPendingWrite =>
                operation.CreateResult(OperationStatus.QuorumNotReached, node.SelfId, OperationEffect.Unknown),
        };
    }
}
