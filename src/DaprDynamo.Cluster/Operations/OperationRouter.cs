using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Decides which node coordinates a client's operation (Dynamo, section 4.5). Quorum reads are coordinated here. A write is coordinated by
/// a replica of its key whose disk is healthy and not much slower than the others, after at most one forward. If no replica is reachable,
/// this node coordinates the write as a fallback. Linearizable operations go to the key's first healthy replica.
/// <para>
/// A quorum (non-linearizable) write takes this path:
/// </para>
/// <list type="number">
/// <item>If necessary, <see cref="QuorumWriteRouter"/> sends it to a replica, where it arrives in
/// <see cref="ExecuteForwardedAsync"/>.</item>
/// <item><see cref="OperationGate"/> reserves memory if the record is large.</item>
/// <item><see cref="KeyOperationCoordinator"/> computes the new record. A plain PUT has no condition. A create (the key must have no
/// value), a delete and a PUT that keeps the expiry (the key must have one) are first checked against a quorum read. That check is
/// best-effort, not atomic: concurrent writes on different coordinators may all pass it.</item>
/// <item><see cref="WriteCoordinator"/> makes the change durable through <see cref="LocalRecords"/>.</item>
/// <item><see cref="QuorumWrite"/> sends the record to the other replicas through <see cref="ReplicaClient"/>, and counts their
/// acknowledgements in <see cref="WriteProgress"/> until the quorum is reached.</item>
/// <item>On each of those nodes, <see cref="LocalReplica"/> merges the record, and acknowledges it once it is durable.</item>
/// </list>
/// <para>
/// A GET uses <see cref="ReadCoordinator"/> and <see cref="QuorumRead"/> instead of steps 4 and 5. A linearizable operation continues in
/// <see cref="ProposerRouter"/>. So does a renewal or a delete without a clock, if <see cref="OrderedWriteRouter"/> finds a majority.
/// </para>
/// <para>
/// An attempt may end with a reason to start again instead of a result (<see cref="AttemptResult"/>). Only this class restarts operations.
/// </para>
/// </summary>
internal sealed class OperationRouter(
    NodeContext node,
    RingEpochTracker epochs,
    MemberGossip gossip,
    IReplicaTransport transport,
    CoordinatorSelector selector,
    OperationGate local,
    QuorumWriteRouter writes,
    ProposerRouter proposers,
    OrderedWriteRouter orderedWrites,
    UnresponsiveReplicas unresponsive,
    IOperationObserver? observer)
{
    private readonly ForwardDeduplicator _forwardDeduplicator = new(node.Clock, node.Options.Capacity);

    /// <summary>Executes an operation whose caller needs no memory for the result, or has reserved it already.</summary>
    internal Task<OperationResult> ExecuteAsync(KeyOperation operation, Deadline deadline, CancellationToken cancellationToken) =>
        ExecuteAsync(operation, response: null, deadline, cancellationToken);

    /// <summary>Executes a client's request for a single key.</summary>
    internal Task<OperationResult> ExecuteAsync(
        KeyOperation operation, MemoryLease? response, Deadline deadline, CancellationToken cancellationToken) =>
        ExecuteAsync<OperationResult>(
            epochs.AcquireViewLease(), operation, new Origin { Response = response }, deadline, cancellationToken);

    internal Task<OperationResult> ExecuteInBatchAsync(
        BatchResults batch, int index, WriteLink? link, RequestBundler bundler, Deadline deadline, CancellationToken cancellationToken)
    {
        var origin = new Origin { Bundler = bundler, Batch = batch, IndexInBatch = index, Link = link };
        return ExecuteAsync<OperationResult>(epochs.AcquireViewLease(), batch.Operations[index], origin, deadline, cancellationToken);
    }

    /// <summary>
    /// Returns whether this node is a member that serves clients. It checks the ring view for whether the node has left, because the view
    /// shows that sooner than the gossip loop's serving state, and a node that has left must not accept writes.
    /// </summary>
    internal bool MayServe(ClusterView view) =>
        gossip.MayServe && !view.ReadPlacement.Members.IsEmpty && GetOwnMemberState(view) != MemberState.Left;

    /// <summary>
    /// Coordinates an operation that another node forwarded. It is never forwarded again, because nodes with different ring views could
    /// forward it in a loop.
    /// </summary>
    internal Task<PeerResponse> ExecuteForwardedAsync(
        CoordinateOperation request, Deadline deadline, CancellationToken cancellationToken, RequestBundler? bundler = null)
    {
        return _forwardDeduplicator.ExecuteOnceAsync(request, ExecuteOnceAsync);

        async Task<PeerResponse> ExecuteOnceAsync()
        {
            var viewLease = epochs.AcquireViewLease();
            if (CheckCanCoordinate(viewLease.View, request.Operation) is { IsDenied: true } denial)
            {
                viewLease.Dispose();
                return new PeerFailure(PeerFailureKind.Refused, denial.Reason);
            }

            var origin = new Origin { Bundler = bundler, SenderLimitBytes = request.EffectiveMaxRecordSizeBytes };
            var result = await ExecuteAsync<AttemptResult>(viewLease, request.Operation, origin, deadline, cancellationToken);
            return new OperationCoordinated(result);
        }
    }

    /// <summary>
    /// Checks whether this node can coordinate an operation that a peer has forwarded. If it cannot, the peer tries another replica.
    /// </summary>
    private Approval CheckCanCoordinate(ClusterView view, KeyOperation operation)
    {
        if (!gossip.MayServe || !view.IsReplica(node.SelfId, operation.Key))
        {
            return Approval.Denied($"{node.SelfId} is not a replica of the key.");
        }

        return node.Disk.IsFaulty ? Approval.Denied($"The disk of {node.SelfId} is stalled or failing.") : Approval.Granted;
    }

    /// <summary>
    /// Coordinates a forwarded operation. If this node cannot reach a quorum, it fails before it writes anything, so that the forwarding
    /// node can safely try another replica.
    /// </summary>
    private Task<AttemptResult> CoordinateForPeerAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        if (CoordinatorRules.ReachesQuorum(operation.View, operation.Operation, node.Options.SloppyQuorum, selector.IsReachable))
        {
            return local.CoordinateAsync(operation, cancellationToken);
        }

        var failure = operation.CreateResult(OperationStatus.QuorumNotReached, node.SelfId, OperationEffect.None);
        return Task.FromResult<AttemptResult>(failure with { Responders = operation.Operation.IsLinearizable ? [] : [node.SelfId] });
    }

    /// <summary>
    /// Executes and traces an operation, using the same leased snapshot of the ring throughout. Releases the lease afterwards.
    /// </summary>
    /// <typeparam name="TResult"><see cref="OperationResult"/>, unless a forwarding node may lack memory.</typeparam>
    private async Task<TResult> ExecuteAsync<TResult>(
        RingEpochTracker.ViewLease viewLease, KeyOperation requested, Origin origin, Deadline deadline, CancellationToken cancellationToken)
        where TResult : AttemptResult
    {
        using var _ = viewLease;
        var trace = requested is TransactionStep
            ? null
            : OperationTrace.Begin(observer, requested, origin.IsForwarded, origin.Bundler?.TryBecomeTracedOperation() != false, node.Time);

        // The link is added only now, because the observer recognizes the requested operation by its identity.
        var linked = origin.Link is null ? requested : (WriteKey)requested with { Link = origin.Link };
        var operation = new RunningOperation(viewLease.View, linked, deadline, trace?.Calls) { Bundler = origin.Bundler };
        try
        {
            var attempt = await AttemptAsync(operation, origin, cancellationToken);
            var earlierEffect = OperationEffect.None;
            while (attempt is not OperationResult)
            {
                earlierEffect = earlierEffect == OperationEffect.None ? attempt.Effect : earlierEffect;
                if (attempt is NeedsMemory needed && origin.IsForwarded && needed.RecordSizeBytes > origin.SenderLimitBytes)
                {
                    // The sender reserves memory for the result and forwards the operation again. Only that attempt is traced.
                    return (TResult)attempt;
                }

                trace = attempt is MetPendingWrite ? trace?.BeforeWaitForProposer() : trace;
                (operation, attempt) = attempt switch
                {
                    NeedsMemory large => await RetryOnLargeRecordAsync(operation, large, origin, cancellationToken),
                    MetPendingWrite pending =>
                        await RetryAfterPendingWriteAsync(operation with { Calls = trace?.Calls }, pending, origin, cancellationToken),
                    OperationResult => (operation, attempt),
                };
            }

            var result = ((OperationResult)attempt).After(earlierEffect, operation.ReplicaCount);
            if (result.MayBeDueToReplicas)
            {
                result = unresponsive.AddTo(result, operation.View, [node.Space.PartitionOf(operation.Key)]);
            }

            trace?.Complete(result);
            return (TResult)(AttemptResult)result;
        }
        catch (Exception failure)
        {
            trace?.Fail(failure);
            throw;
        }
    }

    /// <summary>
    /// A patch whose result exceeds its reservation loses its place in the queue. But if each reserved for its largest result, too few
    /// would fit into a small node to share proposals. So a patch first allows for one proposal of appends like itself, and reserves for
    /// its largest result only after the value has outgrown that. A proposer follows the node that has forwarded the patch.
    /// </summary>
    private int SizeBytesToReserve(RunningOperation operation, Origin origin, int recordSizeBytes)
    {
        var patchedSizeBytes = operation.RecordSizeBytes switch
        {
            _ when origin.IsForwarded => origin.SenderLimitBytes,
            > 0 when recordSizeBytes > operation.RecordSizeBytes => int.MaxValue,
            _ => recordSizeBytes + ((long)node.Options.Paxos.MaxOperationsPerProposal * operation.Operation.ValuesSizeBytes),
        };
        return (int)Math.Max(recordSizeBytes, Math.Min(patchedSizeBytes, operation.Operation.MaxPatchedSizeBytes));
    }

    /// <summary>Runs a strong read, which waits for the proposer's commit, or recovers the proposal if the proposer has failed.</summary>
    /// <returns>Null if the operation may read again.</returns>
    private async Task<AttemptResult?> SettleAsync(RunningOperation operation, MetPendingWrite pending, CancellationToken cancellationToken)
    {
        var maxBlockedMs = operation.Operation.MaxBlockedMs;
        var strongRead = new ReadKey(operation.Key, Quorum: null) { IsLinearizable = true, MaxBlockedMs = maxBlockedMs };
        var result = await proposers.RouteAsync(operation with { Operation = strongRead }, cancellationToken);
        return result switch
        {
            OperationResult { IsFinal: true } => null,
            NeedsMemory or OperationResult { IsClusterTimeUnknown: true } => result,
            OperationResult { Status: OperationStatus.Overloaded or OperationStatus.StillQueued } => result,
            OperationResult or MetPendingWrite => pending.Failure,
        };
    }

    private async Task<(RunningOperation Operation, AttemptResult Attempt)> RetryAfterPendingWriteAsync(
        RunningOperation operation, MetPendingWrite pending, Origin origin, CancellationToken cancellationToken)
    {
        var obstacle = pending.FirstRead is null ? await SettleAsync(operation, pending, cancellationToken) : null;
        var firstRead = pending.FirstRead ?? DottedVersionVectorSet.Empty;
        operation = operation with { FirstRead = obstacle is null ? firstRead : null };
        return (operation, obstacle ?? await AttemptAsync(operation, origin, cancellationToken));
    }

    private async Task<(RunningOperation Operation, AttemptResult Attempt)> RetryOnLargeRecordAsync(
        RunningOperation operation, NeedsMemory large, Origin origin, CancellationToken cancellationToken)
    {
        operation = operation with { RecordSizeBytes = SizeBytesToReserve(operation, origin, large.RecordSizeBytes) };
        var isReserved = await ReserveResponseAsync(operation, origin);
        if (origin.Batch?.IsLeftOut(origin.IndexInBatch) == true)
        {
            return (operation, OperationResult.NotExecuted(OperationStatus.LeftOut, node.SelfId));
        }

        // The deadline also ends the attempts on a record that keeps growing.
        var attempt = isReserved && !operation.Deadline.HasPassed(node.Time)
            ? await AttemptAsync(operation, origin, cancellationToken)
            : OperationResult.NotExecuted(OperationStatus.Overloaded, node.SelfId);
        return (operation, attempt);
    }

    private static ValueTask<bool> ReserveResponseAsync(RunningOperation operation, Origin origin) => origin switch
    {
        _ when !operation.Operation.MayReturnValues => new(true),
        { Batch: { } batch } => batch.ReserveForAsync(origin.IndexInBatch, operation.RecordSizeBytes),
        { Response: { } response } => response.GrowToAsync(operation.RecordSizeBytes, operation.Deadline),
        _ => new(true),
    };

    private Task<AttemptResult> AttemptAsync(RunningOperation operation, Origin origin, CancellationToken cancellationToken) =>
        origin.IsForwarded ? CoordinateForPeerAsync(operation, cancellationToken) : RouteAsync(operation, cancellationToken);

    private Task<AttemptResult> RouteAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        if (!MayServe(operation.View) || IsCutOff(operation))
        {
            return Task.FromResult<AttemptResult>(OperationResult.NotExecuted(OperationStatus.NotServing, node.SelfId));
        }

        // The coordinator checks the limit again. Rejecting the write here saves forwarding it.
        if (!operation.Operation.IsRead
            && LateWrites.RejectionOf(operation.Operation.NotAfterMs, node) is { Status: OperationStatus.TooLate } late)
        {
            return Task.FromResult<AttemptResult>(late);
        }

        return operation.Operation.Route switch
        {
            OperationRoute.QuorumRead => local.CoordinateAsync(operation, cancellationToken),
            OperationRoute.QuorumWrite => writes.RouteAsync(operation, cancellationToken),
            OperationRoute.Proposer or OperationRoute.OrderedWrite => proposers.RouteAsync(operation, cancellationToken),
            _ => orderedWrites.RouteAsync(operation, cancellationToken),
        };
    }

    /// <summary>
    /// Suspected peers are normally tried anyway. If the cause is this node's own sidecar, that would only leave a write with an unknown
    /// outcome, whereas a rejection lets the client use another node.
    /// </summary>
    private bool IsCutOff(RunningOperation operation) => transport.OutageReason is not null
        && !CoordinatorRules.ReachesQuorum(operation.View, operation.Operation, node.Options.SloppyQuorum, selector.IsReachable);

    private MemberState? GetOwnMemberState(ClusterView view) => view.Members.GetValueOrDefault(node.SelfId)?.State;

    /// <summary>How an operation reached this node, and where its result goes.</summary>
    /// <param name="Bundler">Shared by the operations of a batch or a bundle; null for a single operation.</param>
    /// <param name="Response">The memory for the response to a client's single operation.</param>
    /// <param name="Batch">The client's batch to which the operation belongs.</param>
    /// <param name="IndexInBatch">The operation's position in that batch.</param>
    /// <param name="SenderLimitBytes">The largest record that the forwarding peer accepts; 0 if the operation was not forwarded.</param>
    private readonly record struct Origin(
        RequestBundler? Bundler, MemoryLease? Response, BatchResults? Batch, int IndexInBatch, int SenderLimitBytes)
    {
        /// <inheritdoc cref="WriteKey.Link"/>
        internal WriteLink? Link { get; init; }

        internal bool IsForwarded => SenderLimitBytes > 0;
    }
}
