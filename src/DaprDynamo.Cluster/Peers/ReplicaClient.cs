using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Peers;

/// <summary>Sends requests to replicas, calling the local one directly, and reports each peer's response to the failure detector.</summary>
internal sealed class ReplicaClient(
    NodeContext node, LocalReplica local, IReplicaTransport transport, FailureDetector detector, PeerStatusTable statuses,
    LargeMessageCheck largeMessages)
{
    /// <summary>The delay before a request to an overloaded replica is retried.</summary>
    internal static readonly TimeSpan OverloadRetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The maximum round-trip time for which a request is retried after a peer rejects it as too old. A slower rejection may concern a
    /// delayed duplicate of a request that the peer has executed and since forgotten, so a retry could execute the request twice.
    /// </summary>
    private static readonly TimeSpan MaxRoundTripToRetryExpiredRequest = TimeSpan.FromSeconds(10);

    private readonly TimeSpan _heartbeatTimeout = TimeSpan.FromMilliseconds(node.Options.HeartbeatTimeoutMs);

    // The maximum age of the peer's clock reading that a request carries, and from which the peer bounds the request's age. It is half of
    // the age that the peer accepts, which leaves the other half for the request's transit.
    private readonly TimeSpan _maxPeerClockReadingAge = TimeSpan.FromMilliseconds(node.Options.MessageLifetimeMs / 2.0);

    // A peer that is only busy keeps responding to something, so overload does not cause these hedges.
    private readonly TimeSpan _silenceBeforeHedge =
        TimeSpan.FromMilliseconds(Math.Max(node.Options.HeartbeatIntervalMs * 1.5, node.Options.MaxHedgeDelayMs));

    private readonly AsyncPulse _staleViewDetected = new(node.Time);
    private readonly ReadPreference _readPreference = new(node.SelfId);
    private Predicate<string>? _isHealthyAndFast;
    private long _lastOperationNumber;

    /// <summary>Waits until a peer rejects a request because this node has missed a ring change, or until the timeout elapses.</summary>
    internal Task WaitForStaleViewRejectionAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        _staleViewDetected.WaitAsync(timeout, cancellationToken);

    /// <summary>Creates a bundler through which concurrent operations share their messages.</summary>
    internal RequestBundler NewBundler() => new(node, detector, largeMessages, transport);

    internal Task<PeerResponse> ReadAsync(
        ClusterView view, string nodeId, Key key, Deadline deadline, CancellationToken cancellationToken) => nodeId == node.SelfId
        ? local.ReadAsync(view, key, int.MaxValue, cancellationToken)
        : RequestAsync(view, nodeId, new ReadReplica(key), deadline, cancellationToken);

    /// <summary>
    /// Reads a replica's record, or only its size if that exceeds the limit. The read cannot be cancelled, because a response that
    /// arrives after the client has disconnected is still useful for read repair.
    /// </summary>
    internal Task<PeerResponse> ReadUpToAsync(
        ClusterView view, string nodeId, Key key, int maxSizeBytes, Deadline deadline, RequestBundler? bundler = null) =>
        nodeId == node.SelfId
            ? local.ReadAsync(view, key, maxSizeBytes, CancellationToken.None)
            : RequestAsync(
                view, nodeId, new ReadReplica(key) { MaxRecordSizeBytes = maxSizeBytes }, deadline, CancellationToken.None, bundler);

    /// <summary>Sends a record to a replica.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="nodeId">The replica.</param>
    /// <param name="versions">The record.</param>
    /// <param name="cause">Why the record is sent.</param>
    /// <param name="readStartedAt">A timestamp from before the record was read; see <see cref="ClockEcho"/>.</param>
    /// <param name="deadline">When to stop waiting.</param>
    /// <param name="bundler">Combines the request with others; null to send it alone.</param>
    /// <param name="storedSizeBytes">The size of the record that the replica probably has to load for the merge; 0 if it is small.</param>
    internal Task<PeerResponse> MergeAsync(
        ClusterView view,
        string nodeId,
        Key key,
        DottedVersionVectorSet versions,
        MergeCause cause,
        long readStartedAt,
        Deadline deadline,
        RequestBundler? bundler = null,
        int storedSizeBytes = 0) => nodeId == node.SelfId
        ? local.MergeAsync(key, versions, node.Clock.ReadingAt(readStartedAt), cause)
        : SendExpiringRequestAsync(
            view, nodeId, new MergeReplica(key, versions, cause, default) { MaxRecordSizeBytes = storedSizeBytes }, readStartedAt, deadline,
            CancellationToken.None, bundler);

    /// <summary>Stores a hint on a fallback node. See <see cref="MergeAsync"/> for the parameters.</summary>
    internal Task<PeerResponse> StoreHintAsync(
        ClusterView view,
        string fallbackId,
        string ownerId,
        Key key,
        DottedVersionVectorSet versions,
        long readStartedAt,
        Deadline deadline,
        RequestBundler? bundler = null) => fallbackId == node.SelfId
        ? local.StoreHintAsync(ownerId, key, versions, node.Clock.ReadingAt(readStartedAt))
        : SendExpiringRequestAsync(
            view, fallbackId, new StoreHint(ownerId, key, versions, default), readStartedAt, deadline, CancellationToken.None, bundler);

    /// <summary>Forwards a client's operation to a replica that will coordinate it.</summary>
    internal Task<PeerResponse> CoordinateAsync(
        ClusterView view,
        string nodeId,
        KeyOperation operation,
        int maxRecordSizeBytes,
        Deadline deadline,
        CancellationToken cancellationToken,
        RequestBundler? bundler = null)
    {
        var id = new OperationId(node.Clock.ProcessRunId, Interlocked.Increment(ref _lastOperationNumber));
        var request =
            new CoordinateOperation(operation, id, ReceiverClockReading: default) { MaxRecordSizeBytes = maxRecordSizeBytes };
        return SendExpiringRequestAsync(view, nodeId, request, node.Time.GetTimestamp(), deadline, cancellationToken, bundler);
    }

    internal Task<PeerResponse> PingAsync(ClusterView view, string nodeId, CancellationToken cancellationToken) =>
        PingAsync(view, nodeId, Deadline.After(_heartbeatTimeout, node.Time), cancellationToken);

    internal Task<PeerResponse> PingAsync(ClusterView view, string nodeId, Deadline deadline, CancellationToken cancellationToken) =>
        RequestAsync(
            view, nodeId, new Ping { Remembered = node.Recovery.State.Watermarks.RememberedOf(nodeId) }, deadline, cancellationToken);

    /// <summary>
    /// Returns the reading of a replica's clock for an <see cref="ExpiringRequest"/> whose data was read after a timestamp.
    /// </summary>
    /// <returns>Null if the request needs <see cref="SendExpiringRequestAsync"/>, which gets a reading or reports why it cannot.</returns>
    internal ClockEcho? ClockReadingFor(string nodeId, long readStartedAt)
    {
        if (nodeId == node.SelfId)
        {
            return node.Clock.ReadingAt(readStartedAt);
        }

        return node.Recovery.State.MaySendRecordReadAt(readStartedAt)
            ? statuses.EstimatePeerClockAt(nodeId, readStartedAt, _maxPeerClockReadingAge)
            : null;
    }

    /// <summary>
    /// Pings a peer unless a recent reading of its clock is known. A <see cref="ExpiringRequest"/> cannot be sent without one.
    /// </summary>
    /// <returns>Null on success. Otherwise the failure, which guarantees that nothing but the ping was sent.</returns>
    internal async Task<PeerFailure?> EnsurePeerClockKnownAsync(
        ClusterView view, string nodeId, Deadline deadline, CancellationToken cancellationToken)
    {
        if (IsPeerClockKnown(nodeId))
        {
            return null;
        }

        // Ping the peer to get a reading of its clock. Heartbeats keep the reading fresh, so this is usually needed only for the first
        // message after a start.
        var response = await PingWithLongTimeoutAsync(view, nodeId, deadline, cancellationToken);
        if (response is not PeerFailure { Kind: PeerFailureKind.NoAnswer } timeout)
        {
            return response as PeerFailure;
        }

        // A heartbeat or another request's ping may have brought a reading while this one was late.
        return IsPeerClockKnown(nodeId) ? null : timeout with { Kind = PeerFailureKind.Unreachable };
    }

    /// <summary>
    /// Pings suspects, and waits until one responds or all have failed. Those that count as down are left to the heartbeats, so that a
    /// node that stays cut off rejects requests immediately.
    /// </summary>
    internal async Task WaitForAnySuspectAsync(ClusterView view, ImmutableArray<string> nodeIds, Deadline deadline)
    {
        var pings = nodeIds
            .Where(nodeId => detector.GetSuspicionDuration(nodeId)?.TotalMilliseconds < node.Options.DownAfterMs)
            .Select(nodeId => PingWithLongTimeoutAsync(view, nodeId, deadline, CancellationToken.None))
            .ToList();
        while (pings.Count > 0 && nodeIds.All(detector.IsSuspect))
        {
            pings.Remove(await Task.WhenAny(pings));
        }
    }

    private bool IsPeerClockKnown(string nodeId) =>
        statuses.EstimatePeerClockAt(nodeId, node.Time.GetTimestamp(), _maxPeerClockReadingAge) is not null;

    /// <summary>
    /// Pings a peer, with a timeout that is long enough for a busy peer, but normally leaves time before the deadline to try another
    /// replica.
    /// </summary>
    private Task<PeerResponse> PingWithLongTimeoutAsync(
        ClusterView view, string nodeId, Deadline deadline, CancellationToken cancellationToken) =>
        PingAsync(view, nodeId, deadline.Min(Deadline.After(_heartbeatTimeout * 2, node.Time)), cancellationToken);

    /// <summary>Returns whether a peer is suspect, or has missed a heartbeat.</summary>
    internal bool IsOverdue(string nodeId) => detector.IsSuspect(nodeId) || detector.IsSilentFor(nodeId, _silenceBeforeHedge);

    /// <summary>
    /// Returns whether a peer has probably frozen, so that reads should ask other replicas first. Until the peer becomes suspect, which
    /// takes seconds, each batch of reads would otherwise wait for it again. Any response of the peer ends this.
    /// </summary>
    internal bool IsAvoidedByReads(string nodeId) => nodeId != node.SelfId && (IsOverdue(nodeId) || detector.HasLateRead(nodeId));

    /// <summary>Waits for a peer's response, but returns a failure early if the peer becomes suspect.</summary>
    /// <param name="nodeId">The peer.</param>
    /// <param name="pending">The pending response.</param>
    /// <param name="minWait">The minimum wait, even if the peer is suspect.</param>
    /// <param name="mayHedge">Whether to give up as soon as a heartbeat is overdue, because the caller can ask another node.</param>
    internal async Task<PeerResponse> WaitUntilSuspectAsync(
        string nodeId, Task<PeerResponse> pending, TimeSpan minWait, bool mayHedge = false)
    {
        var startedAt = node.Time.GetTimestamp();

        // Use the shared timer, because a timer for each forwarded operation would fire long after the response has arrived.
        var responded = new ResponseSignal(node.TimeoutTimer);
        responded.RaiseOnCompletion(pending);
        while (!pending.IsCompleted)
        {
            await responded.WaitAsync(Deadline.After(FailureDetector.PollInterval, node.Time));
            var seemsDown = mayHedge ? IsOverdue(nodeId) : detector.IsSuspect(nodeId);
            if (!pending.IsCompleted && seemsDown && node.Time.GetElapsedTime(startedAt) >= minWait)
            {
                return new PeerFailure(PeerFailureKind.NoAnswer, $"{nodeId} is not responding.");
            }
        }

        return await pending;
    }

    /// <summary>Sends a request, unless it would exchange records while either node's data directory may be a stale restore.</summary>
    internal Task<PeerResponse> RequestAsync(
        ClusterView view,
        string nodeId,
        PeerRequest request,
        Deadline deadline,
        CancellationToken cancellationToken,
        RequestBundler? bundler = null) => RecordGate.CheckOutgoing(node.Members, FirstOf(request), nodeId) is { } rejection
        ? Task.FromResult<PeerResponse>(rejection)
        : RequestDespiteRollbackAsync(view, nodeId, request, deadline, cancellationToken, bundler);

    /// <summary>Sends a request, and stops waiting once the peer is suspect and the maximum hedge delay has passed.</summary>
    internal Task<PeerResponse> RequestUntilSuspectAsync(
        ClusterView view, string nodeId, PeerRequest request, Deadline deadline, CancellationToken cancellationToken) =>
        WaitUntilSuspectAsync(nodeId, RequestAsync(view, nodeId, request, deadline, cancellationToken), minWait: detector.MaxHedgeDelay);

    /// <summary>The requests of a bundle that is sent as a whole are all for the acceptor, so the same checks apply to each.</summary>
    private static PeerRequest FirstOf(PeerRequest request) => request is RequestBundle bundle ? bundle.Requests[0] : request;

    internal async Task<PeerResponse> RequestDespiteRollbackAsync(
        ClusterView view,
        string nodeId,
        PeerRequest request,
        Deadline deadline,
        CancellationToken cancellationToken,
        RequestBundler? bundler = null)
    {
        var target = view.Members[nodeId];
        var isCompatible = view.Upgrade.IsCompatible(target);
        if (!isCompatible && !FirstOf(request).AllowsNonMembers)
        {
            return new PeerFailure(PeerFailureKind.Unreachable, IncompatibleRelease.Describe(target)) { WasNeverSent = true };
        }

        var isAddressed = request.SenderId == node.SelfId && request.Ring == view.RingStep;
        var sent = isAddressed ? request : request with { SenderId = node.SelfId, Ring = view.RingStep };
        var started = node.Time.GetTimestamp();
        PeerResponse response;
        if (bundler is not null)
        {
            response = await bundler.SendAsync(target, sent, deadline);
        }
        else
        {
            var timeout = deadline.Remaining(node.Time);
            response = await transport.SendAsync(target, sent, deadline, cancellationToken);
            BackgroundLoop.ReportProgress();
            response = response is Pong heartbeat ? CheckRelease(target, isCompatible, heartbeat) : response;
            var isPaxosRead = request is PrepareRequest prepare && prepare.Ballot == Ballot.None;
            detector.Observe(nodeId, response, started, isPaxosRead, timeout);
            largeMessages.Observe(nodeId, sent, response);
        }

        if (response is Pong pong)
        {
            ObserveWatermarks(nodeId, pong);
            statuses.Record(nodeId, pong, started);
            node.ClusterTime.AddSample(nodeId, pong.WallClockUnixMs, started);
            node.UpdateClusterTime();
            node.StartOrders.Observe(nodeId, pong.StartOrderTimeMs);
        }
        else if (response is PeerFailure { Kind: PeerFailureKind.StaleView })
        {
            // This node has missed a ring change. Trigger a heartbeat now, so that it catches up before more requests fail.
            _staleViewDetected.PulseAll();
        }

        return response;
    }

    private void ObserveWatermarks(string nodeId, Pong pong)
    {
        var evidence = new RollbackEvidence(pong.Status.DiskWatermark, pong.Remembered, pong.MayBeRolledBack, pong.StorageGeneration);
        node.Recovery.ApplyEvidence(state => state.WithResponseFrom(nodeId, evidence, node.Members.OwnRecord));
    }

    /// <summary>
    /// Turns the heartbeat response of an incompatible release into a failure, so that the member counts as down. A member that has been
    /// upgraded keeps its old record until it has exchanged heartbeats, so the record alone does not decide.
    /// </summary>
    private PeerResponse CheckRelease(MemberRecord peer, bool isRecordCompatible, Pong pong)
    {
        var alertName = $"release of {peer.NodeId}";
        if (isRecordCompatible || pong.IsUpgraded)
        {
            node.Alerts.Resolve(alertName);
            return pong;
        }

        var reason = IncompatibleRelease.Describe(peer);
        node.Alerts.Warn(alertName, reason);
        return new PeerFailure(PeerFailureKind.Unreachable, reason);
    }

    /// <summary>
    /// Orders replicas for a read: the healthy ones as <see cref="ReadPreference"/> describes, then those that are much slower than the
    /// others, then those that <see cref="IsAvoidedByReads"/> names, with suspects last.
    /// </summary>
    internal List<string> OrderForRead(ImmutableArray<string> replicas)
    {
        var preferred = _readPreference.Order(replicas, node.Members.Current.MemberIds.Length);
        if (preferred.TrueForAll(_isHealthyAndFast ??= IsHealthyAndFast))
        {
            return preferred;
        }

        // Ask the detector only once per replica, because a verdict that changed in between would drop the replica or list it twice.
        var avoided = preferred.FindAll(IsAvoidedByReads);
        var latencies = preferred.Except(avoided).Select(nodeId => new ReplicaLatency(nodeId, GetReadLatencyMs(nodeId)));
        return [.. ReplicaOrder.MoveSlowToEnd([.. latencies]), .. avoided.OrderBy(detector.IsSuspect)];
    }

    private bool IsHealthyAndFast(string nodeId) =>
        !IsAvoidedByReads(nodeId) && GetReadLatencyMs(nodeId) <= ReplicaOrder.LatencyToleranceMs;

    private double GetReadLatencyMs(string nodeId) =>
        nodeId == node.SelfId ? node.ClientLatency.AverageReadMs : detector.GetReadLatencyMs(nodeId);

    /// <summary>
    /// Sends a request that the peer executes only if it is recent. The request carries a timestamp on the peer's own clock, estimated from
    /// the peer's heartbeat responses. If the peer rejects it as too old, because the peer has restarted or the estimate was outdated, this
    /// gets a new clock reading and retries at most once.
    /// </summary>
    internal async Task<PeerResponse> SendExpiringRequestAsync(
        ClusterView view,
        string nodeId,
        ExpiringRequest message,
        long readStartedAt,
        Deadline deadline,
        CancellationToken cancellationToken,
        RequestBundler? bundler = null)
    {
        var failure = await EnsurePeerClockKnownAsync(view, nodeId, deadline, cancellationToken);
        if (failure is not null)
        {
            return failure;
        }

        if (RecordGate.CheckOutgoingRecord(node.Members, readStartedAt, nodeId) is { } purged)
        {
            return purged;
        }

        if (statuses.EstimatePeerClockAt(nodeId, readStartedAt, _maxPeerClockReadingAge) is not { } echo)
        {
            return new PeerFailure(PeerFailureKind.Unreachable, $"{nodeId} has not responded to a heartbeat recently.");
        }

        var sentAt = node.Time.GetTimestamp();
        var response = await RequestAsync(view, nodeId, message with { ReceiverClockReading = echo }, deadline, cancellationToken, bundler);
        if (response is not PeerFailure { Kind: PeerFailureKind.Stale }
            || node.Time.GetElapsedTime(sentAt) > MaxRoundTripToRetryExpiredRequest)
        {
            return response;
        }

        // The peer rejected the request as too old, so ping it for a fresh reading of its clock, and resend with a corrected timestamp. The
        // timestamp is the peer's uptime at the moment this node read the request's data. If it is negative, do not resend: the peer has
        // restarted since then, and its previous process may already have executed the request.
        await PingWithLongTimeoutAsync(view, nodeId, deadline, cancellationToken);
        return statuses.EstimatePeerClockAt(nodeId, readStartedAt, _maxPeerClockReadingAge) is { ClockMs: >= 0 } now && now != echo
            ? await RequestAsync(view, nodeId, message with { ReceiverClockReading = now }, deadline, cancellationToken, bundler)
            : response;
    }
}
