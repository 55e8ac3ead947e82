using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Health;
using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;

namespace DaprDynamo.Cluster;

/// <summary>
/// Dispatches each peer request to the component that handles it, after <see cref="RingEpochGate"/> has accepted the sender's ring epoch.
/// </summary>
internal sealed class PeerRequestHandler(
    RingEpochGate gate,
    OperationRouter router,
    BundleResponder bundles,
    LocalReplica local,
    RecordMemory memory,
    Acceptor acceptor,
    KeyLister lister,
    HintCounter hintCounter,
    ChangeLogServer changes,
    MemberGossip gossip,
    MemberSync memberSync,
    DiskWatermarkUpdater watermarks,
    RingMaintenance ring,
    ReplicaMaintenance maintenance,
    ReadinessMonitor readiness) : IPeerRequestHandler
{
    /// <inheritdoc/>
    public Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken) =>
        request is RequestBundle bundle
            ? bundles.RespondAsync(bundle, deadline, (one, bundler) => HandleAsync(one, bundler, deadline, cancellationToken))
            : HandleAsync(request, bundler: null, deadline, cancellationToken);

    private Task<PeerResponse> HandleAsync(
        PeerRequest request, RequestBundler? bundler, Deadline deadline, CancellationToken cancellationToken)
    {
        if (request is PrepareRequest { MaxRecordSizeBytes: > 0 } limited)
        {
            return MeasureAndHandleAsync(limited, bundler, deadline, cancellationToken);
        }

        // Reads and forwarded operations reserve memory themselves, once they know the size of the record.
        if (request.MaxRecordSizeBytes > memory.SmallSizeBytes && request is not (ReadReplica or CoordinateOperation))
        {
            return ReserveAndHandleAsync(request, request.MaxRecordSizeBytes, bundler, deadline, cancellationToken);
        }

        if (gate.Check(request) is { } rejection)
        {
            return Task.FromResult<PeerResponse>(rejection);
        }

        // The most frequent requests bypass the state machine of DispatchAsync. Their handlers report store failures themselves.
        return request switch
        {
            ReadReplica read => local.HandleReadAsync(read, deadline, cancellationToken),
            MergeReplica merge => gate.AcknowledgeUnlessFencedAsync(merge, local.HandleMergeAsync(merge)),
            IAcceptorRequest paxos => gate.AcknowledgeUnlessFencedAsync(request, acceptor.HandleAsync(paxos)),
            _ => DispatchAsync(request, bundler, deadline, cancellationToken),
        };
    }

    // A proposer that has missed writes does not know how large the record is that the response would contain.
    private async Task<PeerResponse> MeasureAndHandleAsync(
        PrepareRequest request, RequestBundler? bundler, Deadline deadline, CancellationToken cancellationToken)
    {
        var sizeBytes = await local.ReadSizeAsync(request.Key, isForPaxos: true);
        if (sizeBytes > request.MaxRecordSizeBytes)
        {
            return new RecordTooLarge(sizeBytes);
        }

        return sizeBytes > memory.SmallSizeBytes
            ? await ReserveAndHandleAsync(request, sizeBytes, bundler, deadline, cancellationToken)
            : gate.Check(request) ?? await gate.AcknowledgeUnlessFencedAsync(request, acceptor.HandleAsync(request));
    }

    private async Task<PeerResponse> ReserveAndHandleAsync(
        PeerRequest request, int sizeBytes, RequestBundler? bundler, Deadline deadline, CancellationToken cancellationToken)
    {
        using var lease = memory.PeerRequests.CreateLease();
        var isReserved = await lease.GrowToAsync(sizeBytes, deadline);
        return isReserved
            ? await HandleAsync(request with { MaxRecordSizeBytes = 0 }, bundler, deadline, cancellationToken)
            : RecordMemory.ExhaustedFailure;
    }

    private async Task<PeerResponse> DispatchAsync(
        PeerRequest request, RequestBundler? bundler, Deadline deadline, CancellationToken cancellationToken)
    {
        try
        {
            return request switch
            {
                // The following requests are sent by other nodes as part of a client's operation.
                StoreHint hint => await local.StoreHintAsync(hint.OwnerId, hint.Key, hint.Versions, hint.ReceiverClockReading),
                CoordinateOperation forwarded => await (bundles.TakeOmittedResponse(forwarded.Id)
                    ?? router.ExecuteForwardedAsync(forwarded, deadline, cancellationToken, bundler)),
                ListKeys list => local.RejectIfStillCopyingPartitions(list) ?? await lister.ListAsync(list, deadline, cancellationToken),
                CountHints => await hintCounter.CountLocallyAsync(),
                ReadChanges read => await changes.ReadAsync(read, deadline, cancellationToken),

                // Anti-entropy and tombstone reaping.
                CompareRoots roots => maintenance.ExchangeResponder.CompareTreeRoots(roots),
                CompareKeys keys => await maintenance.ExchangeResponder.CompareKeyDigestsAsync(keys, cancellationToken),
                ConfirmTombstones confirm => await maintenance.TombstoneResponder.ConfirmAsync(confirm),
                ReapTombstones reap => await maintenance.TombstoneResponder.ReapAsync(reap),

                // Heartbeats, membership and ring changes.
                Ping ping => watermarks.ExchangeWatermarks(
                    ping, ring.HeartbeatResponse with { Health = readiness.CreateHealthReportFor(request.SenderId) }),
                FindCluster find => gossip.Respond(find),
                SyncMembers sync => await memberSync.RespondAsync(sync),
                PrepareChange prepare => ring.Leases.Respond(prepare),
                WithdrawChange => ring.Leases.Release(request.SenderId),
                BeginRebalance => await ring.Coordinator.BeginRebalanceAsync(),
                PullRecords or PullReceipts => await ring.TransferSource.ReadAsync(request, cancellationToken),
                PushPaxosState push => await ring.Merger.HandlePushAsync(push, cancellationToken),
                _ => throw new ArgumentException($"Unknown request {request.GetType().Name}.", nameof(request)),
            };
        }
        catch (StoreException failure)
        {
            return LocalReplica.FailureOf(failure);
        }
    }
}
