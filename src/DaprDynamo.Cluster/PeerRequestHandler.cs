using DaprDynamo.Cluster.Backups;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Health;
using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Recovery;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;

namespace DaprDynamo.Cluster;

/// <summary>
/// Dispatches each peer request to the component that handles it, after <see cref="RingGate"/> has accepted the sender's ring.
/// </summary>
internal sealed class PeerRequestHandler(
    RingGate gate,
    OperationRouter router,
    BundleResponder bundles,
    ReportExchange reports,
    LocalReplica local,
    RecordMemory memory,
    Acceptor acceptor,
    PauseResponder pauses,
    KeyLister lister,
    HintCounter hintCounter,
    ChangeLogServer changes,
    MemberGossip gossip,
    MemberSync memberSync,
    DiskWatermarkUpdater watermarks,
    RingMaintenance ring,
    ReplicaMaintenance maintenance,
    ReadinessMonitor readiness,
    LargeMessageCheck largeMessages,
    ProcessGate processes,
    ClusterIndexes indexes) : IPeerRequestHandler
{
    /// <inheritdoc/>
    public Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken) => request switch
    {
        RequestBundle bundle when IsOneUnit(bundle) => gate.Check(bundle.Requests[0], bundle.SenderId) is { } rejection
            ? Task.FromResult<PeerResponse>(rejection)
            : gate.AcknowledgeUnlessFencedAsync(bundle.Requests[0], acceptor.HandleAsync(bundle)),
        RequestBundle bundle => RespondSeparatelyAsync(bundle, deadline, cancellationToken),
        _ => HandleAsync(request, bundler: null, deadline, cancellationToken),
    };

    /// <summary>Returns whether all requests are for the acceptor, have the same ring, and need no memory reservation.</summary>
    private bool IsOneUnit(RequestBundle bundle)
    {
        foreach (var request in bundle.Requests)
        {
            if (request is not IAcceptorRequest || request.Ring != bundle.Requests[0].Ring || NeedsReservation(request))
            {
                return false;
            }
        }

        return !bundle.Requests.IsEmpty;
    }

    /// <summary>A forwarded operation reserves its own memory, once it knows the size of the record.</summary>
    private bool NeedsReservation(PeerRequest request) => request switch
    {
        CoordinateOperation => false,
        ReadReplica or PrepareRequest => request.EffectiveMaxRecordSizeBytes > memory.SmallSizeBytes,
        _ => request.MaxRecordSizeBytes > memory.SmallSizeBytes,
    };

    private Task<PeerResponse> RespondSeparatelyAsync(RequestBundle bundle, Deadline deadline, CancellationToken cancellationToken) =>
        bundles.RespondAsync(bundle, deadline, (one, bundler) => HandleAsync(one, bundler, deadline, cancellationToken));

    private Task<PeerResponse> HandleAsync(
        PeerRequest request, RequestBundler? bundler, Deadline deadline, CancellationToken cancellationToken) => NeedsReservation(request)
        ? ReserveAndExecuteAsync(request, deadline, cancellationToken)
        : ExecuteAsync(request, bundler, deadline, cancellationToken);

    private async Task<PeerResponse> ReserveAndExecuteAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        var sizeBytes = request.MaxRecordSizeBytes;
        if (request is ReadReplica or PrepareRequest)
        {
            // The sender states only a limit, so first try without a reservation. That reveals the size of a large record.
            var small = request with { MaxRecordSizeBytes = memory.SmallSizeBytes };
            var response = await ExecuteAsync(small, bundler: null, deadline, cancellationToken);
            if (response is not RecordTooLarge large || large.SizeBytes > request.EffectiveMaxRecordSizeBytes)
            {
                return response;
            }

            sizeBytes = large.SizeBytes;
        }

        using var lease = memory.PeerRequests.CreateLease();
        var isReserved = await lease.GrowToAsync(sizeBytes, deadline);
        return isReserved ? await ExecuteAsync(request, bundler: null, deadline, cancellationToken) : RecordMemory.ExhaustedFailure;
    }

    private Task<PeerResponse> ExecuteAsync(
        PeerRequest request, RequestBundler? bundler, Deadline deadline, CancellationToken cancellationToken)
    {
        if (gate.Check(request, request.SenderId) is { } rejection)
        {
            return Task.FromResult<PeerResponse>(rejection);
        }

        // The most frequent requests bypass the state machine of DispatchAsync. Their handlers report store failures themselves.
        return request switch
        {
            ReadReplica read => local.HandleReadAsync(read, cancellationToken),
            MergeReplica merge => gate.AcknowledgeUnlessFencedAsync(merge, local.HandleMergeAsync(merge)),
            IAcceptorRequest => gate.AcknowledgeUnlessFencedAsync(request, acceptor.HandleAsync(request)),
            _ => DispatchAsync(request, bundler, deadline, cancellationToken),
        };
    }

    private Pong RespondToHeartbeat(Ping ping)
    {
        gossip.RemovedMembers.ObserveHeartbeat(ping.SenderId);
        largeMessages.RequestTest(ping.LostSizeBytes);
        var health = readiness.CreateHealthReportFor(ping.SenderId);
        var bulletin = reports.Reporter?.ReadBulletin();
        var pong = ring.HeartbeatResponse with
        {
            Health = health,
            Bulletin = bulletin,
            PaddingSizeBytes = ping.PaddingSizeBytes,
            IndexDigest = indexes.Digest,
        };
        return watermarks.ExchangeWatermarks(ping, pong);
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
                PauseWrites pause => await pauses.PauseAsync(pause),
                ResumeWrites resume => pauses.Resume(resume),

                // Anti-entropy and tombstone reaping.
                CompareRoots roots => maintenance.ExchangeResponder.CompareTreeRoots(roots),
                CompareKeys keys => await maintenance.ExchangeResponder.CompareKeyDigestsAsync(keys, cancellationToken),
                ConfirmTombstones confirm => await maintenance.TombstoneResponder.ConfirmAsync(confirm),
                ReapTombstones reap => await maintenance.TombstoneResponder.ReapAsync(reap),

                // Heartbeats, membership and ring changes.
                Ping ping => RespondToHeartbeat(ping),
                ClaimMember claim => await processes.RespondAsync(claim, deadline, cancellationToken),
                ReadProblems => await reports.ReadOwnProblemsAsync(),
                FindCluster find => gossip.Respond(find),
                SyncMembers sync => await memberSync.RespondAsync(sync),
                SyncIndexes sync => await indexes.RespondAsync(sync),
                PrepareChange prepare => ring.Leases.Respond(prepare),
                WithdrawChange => ring.Leases.Release(request.SenderId),
                BeginRebalance => await ring.Coordinator.BeginRebalanceAsync(),
                PullRecords or PullReceipts => await ring.TransferSource.ReadAsync(request, cancellationToken),
                PushPaxosState push => await ring.Merger.HandlePushAsync(push, cancellationToken),

                // The callers handle these. They are named, and not left to a default arm, so that a new request fails the build.
                ReadReplica or MergeReplica or IAcceptorRequest or RequestBundle =>
                    throw new ArgumentException($"{request.GetType().Name} cannot be dispatched.", nameof(request)),
            };
        }
        catch (StoreException failure)
        {
            return LocalReplica.FailureOf(failure);
        }
    }
}
