using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Replication;

/// <summary>The result of a quorum read.</summary>
/// <param name="Progress">The responses when the read ended. Late responses do not change it.</param>
/// <param name="SizeBytesToReserve">The size of a record that exceeded the read's limit, and so stopped the read; 0 if none did.</param>
internal readonly record struct QuorumReadOutcome(ReadProgress Progress, int SizeBytesToReserve);

/// <summary>
/// Runs one quorum read. It contacts only as many replicas as the quorum needs, and one more whenever a replica fails or is slow.
/// <see cref="ReadProgress"/> decides when the responses suffice.
/// <para>
/// Fallback nodes replace replicas that are suspect or unreachable. Because a fallback may lack data, it replaces a slow replica only if no
/// replica is left and the maximum hedge delay has passed. A suspect that has not responded within that delay counts as failed, so that a
/// hopeless read ends early. An overloaded replica is retried after a pause if the quorum depends on it.
/// </para>
/// </summary>
internal sealed class QuorumRead
{
    private readonly NodeContext _node;
    private readonly ReplicaClient _replicas;
    private readonly FailureDetector _detector;
    private readonly RunningOperation _operation;
    private readonly PreferenceList _preferenceList;
    private readonly List<string> _candidates;
    private readonly List<(string NodeId, Task<PeerResponse> Response, long SentAt)> _pending = [];
    private readonly List<(string NodeId, Task<PeerResponse> Response, long SentAt)> _abandonedRequests = [];
    private readonly ResponseSignal _responseSignal;
    private readonly int _maxSizeBytes;
    private FallbackReplicas? _fallbacks;
    private string _lastContactedId = "";
    private long _lastSentAt;

    internal QuorumRead(NodeContext node, ReplicaClient replicas, FailureDetector detector, RunningOperation operation, int maxSizeBytes)
    {
        _node = node;
        _replicas = replicas;
        _detector = detector;
        _operation = operation;
        _maxSizeBytes = maxSizeBytes;
        _preferenceList = operation.PreferenceList;
        StartedAt = node.Time.GetTimestamp();
        _candidates = replicas.OrderForRead(_preferenceList.ReplicaIds);
        _responseSignal = new(node.TimeoutTimer);
        Progress = ReadProgress.Start(_preferenceList.ReplicaIds.Length, operation.ReadQuorum);
        foreach (var nodeId in _preferenceList.ReplicaIds)
        {
            if (_detector.IsSuspect(nodeId))
            {
                AddFallback();
            }
        }

        if (!node.Options.SloppyQuorum && operation.View.WriteGroupsOf(operation.Key) is { Length: > 1 } replicaSets)
        {
            AddOtherReplicaSets(replicaSets[1..]);
        }
    }

    internal ReadProgress Progress { get; private set; }

    /// <summary>
    /// A local timestamp taken before any replica was read, which bounds the age of the records that this read returns; see
    /// <see cref="ClockEcho"/>.
    /// </summary>
    internal long StartedAt { get; }

    /// <summary>Whether responses are outstanding, or a replica needs read repair.</summary>
    private bool HasBackgroundWork => _pending.Count > 0 || _abandonedRequests.Count > 0 || Progress.HasStaleReplicas;

    private FallbackReplicas Fallbacks => _fallbacks ??= new(
        _preferenceList, _detector, _node.Options.SloppyQuorum && _operation.Operation is not ReadKey { UsesOnlyReplicas: true });

    /// <summary>Completes when the quorum is reached or out of reach, the deadline has passed, or a record is too large.</summary>
    /// <param name="startRepair">Called before completion if responses are outstanding, or a replica needs read repair.</param>
    internal async Task<QuorumReadOutcome> RunAsync(Action<QuorumRead, RunningOperation> startRepair, CancellationToken cancellationToken)
    {
        // 1. Contact as many replicas as the quorum needs.
        for (var i = 0; i < Progress.RequiredResponses; i++)
        {
            TrySendToNextCandidate();
        }

        using var cancellation = _responseSignal.RaiseOnCancellation(cancellationToken);
        while (Progress.Verdict == QuorumVerdict.Waiting)
        {
            // Wait in this method, because a nested asynchronous method would allocate a state machine for every read.
            var ended = TakeEndedRequest();
            var hedgeAt = ended is null ? NextHedgeDeadline() : Deadline.Never;
            while (ended is null && !hedgeAt.HasPassed(_node.Time))
            {
                await _responseSignal.WaitAsync(hedgeAt.Min(Deadline.After(FailureDetector.PollInterval, _node.Time)));
                cancellationToken.ThrowIfCancellationRequested();
                ended = TakeEndedRequest();
            }

            if (ended is var (nodeId, completed))
            {
                var response = await completed;
                if (RecordMemory.SizeBytesOf(response) > _maxSizeBytes)
                {
                    return new(Progress, RecordMemory.SizeBytesOf(response));
                }

                RecordResponse(nodeId, response);

                // 2. Contact another node if a failure has left too few requests for the quorum, or if all have responded and the result is
                // still undecided. The latter happens while the key moves, or because a fallback's empty response proves nothing.
                var needsMore = _pending.Count == 0 || Progress.Responses.Length + _pending.Count < Progress.RequiredResponses;
                if (Progress.Verdict == QuorumVerdict.Waiting && needsMore)
                {
                    TrySendToNextCandidate();
                }
            }
            else if (_operation.Deadline.HasPassed(_node.Time))
            {
                break;
            }
            else
            {
                // 3. A replica is slow: send a hedged request.
                SendHedgedRead();
            }
        }

        var result = _operation.FirstRead is { } first ? Progress.WithEarlierRead(first) : Progress;
        if (HasBackgroundWork)
        {
            startRepair(this, _operation);
        }

        return new(result, SizeBytesToReserve: 0);
    }

    /// <summary>Collects the outstanding responses, for read repair. Each arrives or fails by the deadline.</summary>
    internal async Task CollectLateResponsesAsync()
    {
        _pending.AddRange(_abandonedRequests);
        await Task.WhenAll(_pending.Select(pending => pending.Response));
        foreach (var (nodeId, response, _) in _pending.ToList())
        {
            RecordResponse(nodeId, await response);
        }

        _pending.Clear();
        _abandonedRequests.Clear();
    }

    private void RecordResponse(string nodeId, PeerResponse response)
    {
        if (response is ReplicaRead read)
        {
            var isReplica = _preferenceList.ReplicaIds.Contains(nodeId);
            Progress = Progress.WithResponse(new(nodeId, read.Versions, isReplica) { HasPendingProposal = read.HasPendingProposal });
            return;
        }

        if (response is PeerFailure { Kind: PeerFailureKind.Unreachable or PeerFailureKind.NoAnswer }
            && _preferenceList.ReplicaIds.Contains(nodeId))
        {
            AddFallback();
        }

        var without = Progress.WithFailure(nodeId);
        if (response is PeerFailure { Kind: PeerFailureKind.Overloaded } && Progress.Verdict == QuorumVerdict.Waiting
            && without.Verdict == QuorumVerdict.OutOfReach && _operation.Deadline.Remaining(_node.Time) > ReplicaClient.OverloadRetryDelay)
        {
            Add(nodeId, RetryAfterDelayAsync(nodeId), _node.Time.GetTimestamp());
            return;
        }

        Progress = without;
    }

    private async Task<PeerResponse> RetryAfterDelayAsync(string nodeId)
    {
        await Task.Delay(ReplicaClient.OverloadRetryDelay, _node.Time, CancellationToken.None);
        return await SendAsync(nodeId, isHedge: false);
    }

    /// <summary>Requires a quorum of both the old and the new replicas; see <see cref="ReplicaQuorum"/>.</summary>
    private void AddOtherReplicaSets(ImmutableArray<ImmutableArray<string>> replicaSets)
    {
        var settings = _operation.View.Settings.Quorum;
        var readQuorum = settings.EffectiveQuorum(_operation.Operation.Quorum, settings.ReadQuorum);
        List<string> addedIds = [.. replicaSets.SelectMany(static replicaIds => replicaIds).Except(_candidates)];
        var firstSuspect = _candidates.FindIndex(_detector.IsSuspect);
        _candidates.InsertRange(firstSuspect < 0 ? _candidates.Count : firstSuspect, addedIds);
        Progress = Progress.WithOtherQuorums(
            [.. replicaSets.Select(replicaIds => ReplicaQuorum.ForRead(replicaIds, readQuorum, settings.Replicas))], addedIds.Count);
    }

    /// <summary>Adds the next fallback node to the list of nodes to read from, ahead of those that are suspected to be down.</summary>
    private void AddFallback()
    {
        if (Fallbacks.TakeNext() is { } fallback)
        {
            var firstSuspect = _candidates.FindIndex(_detector.IsSuspect);
            _candidates.Insert(firstSuspect < 0 ? _candidates.Count : firstSuspect, fallback);
            Progress = Progress.WithFallbackCandidateAdded();
        }
    }

    private void SendHedgedRead()
    {
        if (_candidates.Count == 0)
        {
            AddFallback();
        }

        var isSent = TrySendToNextCandidate(isHedge: true);
        if (isSent)
        {
            _node.Statistics.CountHedge();
        }
    }

    /// <summary>Sends the read to the next replica or fallback that has not been contacted yet.</summary>
    /// <returns>False if no such node is left.</returns>
    private bool TrySendToNextCandidate(bool isHedge = false)
    {
        if (_candidates is not [var next, ..])
        {
            return false;
        }

        _candidates.RemoveAt(0);
        _lastContactedId = next;
        _lastSentAt = _node.Time.GetTimestamp();
        Add(next, SendAsync(next, isHedge), _lastSentAt);
        return true;
    }

    private void Add(string nodeId, Task<PeerResponse> response, long sentAt)
    {
        _pending.Add((nodeId, response, sentAt));
        _responseSignal.RaiseOnCompletion(response);
    }

    private Task<PeerResponse> SendAsync(string nodeId, bool isHedge)
    {
        var call = _operation.Calls?.Begin(nodeId, CallKind.Read, isHedge: isHedge);
        var response =
            _replicas.ReadUpToAsync(_operation.View, nodeId, _operation.Key, _maxSizeBytes, _operation.Deadline, _operation.Bundler);
        return call?.AwaitAndRecordAsync(response) ?? response;
    }

    /// <summary>Removes a pending request that has completed, or else abandons one that has waited too long for a suspect.</summary>
    /// <returns>The node and a completed task with its response or failure; null if every request is still worth waiting for.</returns>
    private (string NodeId, Task<PeerResponse> Response)? TakeEndedRequest()
    {
        var arrived = _pending.FindIndex(static pending => pending.Response.IsCompleted);
        if (arrived >= 0)
        {
            var (nodeId, response, _) = _pending[arrived];
            _pending.RemoveAt(arrived);
            return (nodeId, response);
        }

        var unresponsive = _pending.FindIndex(pending =>
            _detector.IsSuspect(pending.NodeId) && _node.Time.GetElapsedTime(pending.SentAt) >= _detector.MaxHedgeDelay);
        if (unresponsive < 0)
        {
            return null;
        }

        var abandoned = _pending[unresponsive];
        _pending.RemoveAt(unresponsive);
        _abandonedRequests.Add(abandoned);
        var failure = new PeerFailure(PeerFailureKind.NoAnswer, $"{abandoned.NodeId} is not responding.");
        return (abandoned.NodeId, Task.FromResult<PeerResponse>(failure));
    }

    /// <summary>Returns when to send the next hedged read; the operation's deadline if there is no other node to contact.</summary>
    private Deadline NextHedgeDeadline()
    {
        if (_candidates.Count == 0 && !Fallbacks.HasRemaining)
        {
            return _operation.Deadline;
        }

        var remaining = HedgeDelay() - _node.Time.GetElapsedTime(_lastSentAt);
        return _operation.Deadline.Min(Deadline.After(remaining, _node.Time));
    }

    private TimeSpan HedgeDelay()
    {
        var isReplicaNext = _candidates is [var next, ..] && _preferenceList.ReplicaIds.Contains(next);
        if (!isReplicaNext)
        {
            return _detector.MaxHedgeDelay;
        }

        return _operation.Bundler is null ? _detector.HedgeDelay(_lastContactedId) : _detector.BundleHedgeDelay(_lastContactedId);
    }
}
