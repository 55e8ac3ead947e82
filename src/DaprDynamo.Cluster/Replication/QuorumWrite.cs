using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Replication;

/// <summary>
/// Replicates one record to all replicas of its key. <see cref="WriteProgress"/> decides when the write quorum is reached.
/// <para>
/// If a replica is suspect, fails, or exceeds the maximum hedge delay while the quorum is still open, the next fallback on the ring stores
/// a hint for it (Dynamo, section 4.6). An overloaded replica initially gets no fallback, which would add to the load. It is skipped, or
/// retried after a pause if the quorum depends on it.
/// </para>
/// </summary>
internal sealed class QuorumWrite
{
    /// <summary>The timeout for storing a hint after the client's request has ended.</summary>
    private static readonly TimeSpan BackgroundHintWriteTimeout = TimeSpan.FromSeconds(5);

    private readonly NodeContext _node;
    private readonly ReplicaClient _replicas;
    private readonly FailureDetector _detector;
    private readonly RunningOperation _operation;
    private readonly DottedVersionVectorSet _versions;
    private readonly string _replicaIdOfLocalCopy;
    private readonly long _readStartedAt;
    private readonly FallbackReplicas _fallbacks;
    private readonly List<Attempt> _pendingAttempts = [];
    private readonly ResponseSignal _responseSignal;

    /// <param name="node">The coordinator.</param>
    /// <param name="replicas">Sends the requests.</param>
    /// <param name="detector">Reports which replicas are suspected to be down.</param>
    /// <param name="versions">The record to replicate, which is already durable on the coordinator.</param>
    /// <param name="servedId">The ID of the replica whose acknowledgement the coordinator's local copy counts as: the coordinator itself,
    /// or the replica for which it is a fallback.</param>
    /// <param name="readStartedAt">
    /// A timestamp from before the record was read. Peers use it to reject a record that was read too long ago, because such a record could
    /// resurrect deleted values.
    /// </param>
    internal QuorumWrite(
        NodeContext node,
        ReplicaClient replicas,
        FailureDetector detector,
        RunningOperation operation,
        DottedVersionVectorSet versions,
        string servedId,
        long readStartedAt)
    {
        _node = node;
        _replicas = replicas;
        _detector = detector;
        _operation = operation;
        _versions = versions;
        _replicaIdOfLocalCopy = servedId;
        _readStartedAt = readStartedAt;
        _fallbacks = new FallbackReplicas(operation.PreferenceList, detector, node.Options.SloppyQuorum);
        _fallbacks.Exclude(node.SelfId);
        _responseSignal = new(node.TimeoutTimer);
        Progress = InitialProgress(operation, servedId, node.SelfId);
        foreach (var replicaId in Progress.ReplicaIds)
        {
            // Exclude every replica from the fallback nodes. During a ring change, this covers both the key's old and its new owners.
            _fallbacks.Exclude(replicaId);
        }
    }

    internal WriteProgress Progress { get; private set; }

    /// <summary>Whether requests are still outstanding.</summary>
    internal bool HasPendingRequests => _pendingAttempts.Count > 0;

    private bool HasUnprocessedResponse => _pendingAttempts.Exists(static attempt => attempt.Response.IsCompleted);

    /// <summary>
    /// Returns the initial progress of a write: one acknowledgement, from the coordinator, which counts for the given replica.
    /// </summary>
    internal static WriteProgress InitialProgress(RunningOperation operation, string replicaIdOfLocalCopy, string coordinatorId) =>
        WriteProgress.Start(operation.View.WriteGroupsOf(operation.Key), operation.WriteQuorum)
            .WithAcknowledgement(replicaIdOfLocalCopy, coordinatorId);

    /// <summary>Sends the record to every other replica, or to its fallback. Call it once, before <see cref="RunAsync"/>.</summary>
    internal void SendToReplicas()
    {
        foreach (var replicaId in Progress.ReplicaIds)
        {
            if (replicaId != _replicaIdOfLocalCopy)
            {
                SendToReplica(replicaId);
            }
        }
    }

    /// <summary>Completes when the quorum is reached or out of reach, or the deadline has passed.</summary>
    internal async Task RunAsync()
    {
        while (Progress.Verdict == QuorumVerdict.Waiting && !_operation.Deadline.HasPassed(_node.Time))
        {
            // Count the acknowledgements, and send hints for replicas that failed.
            var checkAt = NextCheckDeadline();
            while (!HasUnprocessedResponse && !checkAt.HasPassed(_node.Time))
            {
                await _responseSignal.WaitAsync(checkAt);
            }

            await ProcessResponsesAsync();
            if (Progress.Verdict == QuorumVerdict.Waiting)
            {
                // The quorum is not reached yet. For each slow replica, also send the write to a fallback node as a hint. Give up on a
                // replica if it and all fallbacks tried for it are both slow and suspected to be down.
                HedgeSlowAttempts();
                MarkUnresponsiveReplicasFailed();
            }
        }
    }

    /// <summary>
    /// Continues the write after the client has its response, until each replica has stored the record, a fallback has stored a hint for
    /// it, or no attempt for it is left. The record needs no reservation, because it counts against the links' limits.
    /// </summary>
    internal async Task FinishReplicationAsync()
    {
        while (_pendingAttempts.Count > 0)
        {
            while (!HasUnprocessedResponse)
            {
                await _responseSignal.WaitAsync(Deadline.Never);
            }

            await ProcessResponsesAsync();
        }
    }

    private void SendToReplica(string replicaId)
    {
        if (_detector.IsSuspect(replicaId))
        {
            var isHintSent = TrySendHint(replicaId);
            if (isHintSent)
            {
                return;
            }
        }

        Add(new Attempt(replicaId, replicaId, SendWriteToReplicaAsync(replicaId), NewHedgeDeadline));
    }

    /// <summary>The time at which an attempt that starts now counts as slow.</summary>
    private Deadline NewHedgeDeadline => Deadline.After(_detector.MaxHedgeDelay, _node.Time);

    private void Add(Attempt attempt)
    {
        _pendingAttempts.Add(attempt);
        _responseSignal.RaiseOnCompletion(attempt.Response);
    }

    private Task<PeerResponse> SendWriteToReplicaAsync(string replicaId)
    {
        var call = _operation.Calls?.Begin(replicaId, CallKind.Write);
        var response = _replicas.MergeAsync(
            _operation.View, replicaId, _operation.Key, _versions, MergeCause.Write, _readStartedAt, _operation.Deadline,
            _operation.Bundler, _operation.RecordSizeBytes);
        return call?.AwaitAndRecordAsync(response) ?? response;
    }

    private Task<PeerResponse> StoreHintAsync(string fallbackId, string ownerId, Deadline deadline, bool isHedge)
    {
        var call = _operation.Calls?.Begin(fallbackId, CallKind.Hint, ownerId, isHedge);
        var response = _replicas.StoreHintAsync(
            _operation.View, fallbackId, ownerId, _operation.Key, _versions, _readStartedAt, deadline, _operation.Bundler);
        return call?.AwaitAndRecordAsync(response) ?? response;
    }

    /// <summary>Asks the next fallback node to store the record as a hint for a replica.</summary>
    /// <returns>False if no fallback is left.</returns>
    private bool TrySendHint(string replicaId, bool isHedge = false)
    {
        if (_fallbacks.TakeNext() is not { } fallbackId)
        {
            return false;
        }

        _node.Statistics.CountFallbackWrite();
        var isClientWaiting = !_operation.Deadline.HasPassed(_node.Time) && Progress.Verdict == QuorumVerdict.Waiting;
        var deadline = isClientWaiting ? _operation.Deadline : Deadline.After(BackgroundHintWriteTimeout, _node.Time);
        Add(new Attempt(replicaId, fallbackId, StoreHintAsync(fallbackId, replicaId, deadline, isHedge), NewHedgeDeadline));
        return true;
    }

    private async Task ProcessResponsesAsync()
    {
        while (_pendingAttempts.Find(static attempt => attempt.Response.IsCompleted) is { } attempt)
        {
            _pendingAttempts.Remove(attempt);
            var response = await attempt.Response;
            if (response is ReplicaMerged)
            {
                Progress = Progress.WithAcknowledgement(attempt.ReplicaId, attempt.TargetNodeId);
            }
            else
            {
                HandleFailure(attempt, response);
            }
        }
    }

    private void HandleFailure(Attempt attempt, PeerResponse failure)
    {
        var isAcknowledged = Progress.AcknowledgedReplicas.Contains(attempt.ReplicaId);
        var hasOtherAttempt = _pendingAttempts.Exists(other => other.ReplicaId == attempt.ReplicaId);
        if (isAcknowledged || hasOtherAttempt)
        {
            return;
        }

        // If the replica is overloaded, retry it only if the quorum cannot be reached without it. After any other failure, send the write
        // to a fallback node as a hint.
        var isRetried = failure is PeerFailure { Kind: PeerFailureKind.Overloaded }
            ? TryRetryAfterOverload(attempt)
            : TrySendHint(attempt.ReplicaId);
        if (!isRetried)
        {
            Progress = Progress.WithFailure(attempt.ReplicaId);
        }
    }

    /// <summary>Retries after a replica or its fallback reported overload.</summary>
    /// <returns>False if the quorum does not depend on this replica, or no time or fallback is left.</returns>
    private bool TryRetryAfterOverload(Attempt attempt)
    {
        if (Progress.Verdict != QuorumVerdict.Waiting || Progress.WithFailure(attempt.ReplicaId).Verdict != QuorumVerdict.OutOfReach
            || _operation.Deadline.Remaining(_node.Time) <= ReplicaClient.OverloadRetryDelay)
        {
            return false;
        }

        if (attempt.TargetNodeId != attempt.ReplicaId)
        {
            return TrySendHint(attempt.ReplicaId);
        }

        // Retry the overloaded replica after a pause. Keep the time at which the first attempt would have counted as slow (SlowAt), so that
        // the write is also sent to a fallback node if the replica stays overloaded.
        var retry = MergeAfterDelayAsync(attempt.ReplicaId);
        Add(new Attempt(attempt.ReplicaId, attempt.ReplicaId, retry, attempt.HedgeDeadline) { MayHedge = attempt.MayHedge });
        return true;
    }

    private async Task<PeerResponse> MergeAfterDelayAsync(string replicaId)
    {
        await Task.Delay(ReplicaClient.OverloadRetryDelay, _node.Time, CancellationToken.None);
        return await SendWriteToReplicaAsync(replicaId);
    }

    /// <summary>
    /// For each replica request that is taking too long, also sends the write to a fallback node as a hint. This happens at most once per
    /// request.
    /// </summary>
    private void HedgeSlowAttempts()
    {
        foreach (var attempt in _pendingAttempts.Where(attempt => attempt.MayHedge && attempt.HedgeDeadline.HasPassed(_node.Time)).ToList())
        {
            attempt.MayHedge = false;
            var isSent = TrySendHint(attempt.ReplicaId, isHedge: true);
            if (isSent)
            {
                _node.Statistics.CountHedge();
            }
        }
    }

    private void MarkUnresponsiveReplicasFailed()
    {
        foreach (var attempt in _pendingAttempts)
        {
            if (IsUnresponsive(attempt)
                && !_pendingAttempts.Exists(other => other.ReplicaId == attempt.ReplicaId && !IsUnresponsive(other)))
            {
                Progress = Progress.WithFailure(attempt.ReplicaId);
            }
        }
    }

    private bool IsUnresponsive(Attempt attempt) =>
        attempt.HedgeDeadline.HasPassed(_node.Time) && _detector.IsSuspect(attempt.TargetNodeId);

    private Deadline NextCheckDeadline()
    {
        var until = _operation.Deadline;
        foreach (var attempt in _pendingAttempts)
        {
            until = until.Min(attempt.MayHedge ? attempt.HedgeDeadline : Deadline.After(FailureDetector.PollInterval, _node.Time));
        }

        return until;
    }

    /// <summary>One request that stores the record for a replica. The holder is that replica itself, or a fallback with a hint.</summary>
    private sealed class Attempt(string replicaId, string holderId, Task<PeerResponse> response, Deadline slowAt)
    {
        public string ReplicaId => replicaId;

        public string TargetNodeId => holderId;

        public Task<PeerResponse> Response => response;

        public Deadline HedgeDeadline => slowAt;

        public bool MayHedge { get; set; } = true;
    }
}
