using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>Sends a round's request to one acceptor.</summary>
/// <param name="nodeId">The acceptor.</param>
/// <param name="isHedge">Whether the request is sent because another acceptor is slow.</param>
internal delegate Task<PeerResponse> AcceptorCall(string nodeId, bool isHedge);

/// <summary>
/// Sends one request to the acceptors of a key, and collects their responses until a majority has granted it. Fallback nodes take no part,
/// and an acceptor that is suspected to be down is awaited only for the maximum hedge delay. Only one task may wait at a time.
/// </summary>
internal sealed class AcceptorRound
{
    /// <summary>
    /// The time limit of a Paxos round that collects promises or accepts. A node that lost its disk waits longer than this before it copies
    /// the Paxos state from the other replicas. By then, every round that counted a vote from the lost disk has finished, so the copied
    /// state includes that round's result.
    /// </summary>
    internal static readonly TimeSpan VoteTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long a proposer waits for the remaining acceptors, if their responses can save it a proposal.</summary>
    private static readonly TimeSpan MaxWaitBeyondMajority = TimeSpan.FromMilliseconds(100);

    private readonly NodeContext _node;
    private readonly FailureDetector _detector;
    private readonly ClusterView _view;
    private readonly ImmutableArray<string> _oldOwners;
    private readonly List<(string NodeId, Task<PeerResponse> Response)> _pending = [];
    private readonly List<(string NodeId, PeerResponse Response)> _responses = [];
    private readonly ResponseSignal _responseSignal;
    private readonly long _sentAt;
    private readonly Deadline _voteDeadline;
    private readonly AcceptorCall _send;

    // The acceptors that are contacted only if another one fails or is slow, best first.
    private List<string> _spares = [];
    private Deadline _hedgeDeadline = Deadline.Never;
    private bool _isBundled;

    /// <summary>Creates a round of requests to a key's Paxos acceptors.</summary>
    /// <param name="node">The proposing node.</param>
    /// <param name="detector">Reports which replicas are suspected of being down.</param>
    /// <param name="view">The proposer's view of the cluster.</param>
    /// <param name="isVote">Whether the acceptors are asked to promise or accept, so that <see cref="VoteTimeout"/> applies.</param>
    /// <param name="send">Sends the request to one acceptor.</param>
    internal AcceptorRound(NodeContext node, FailureDetector detector, ClusterView view, Key key, bool isVote, AcceptorCall send)
    {
        _send = send;
        _node = node;
        _detector = detector;
        _view = view;
        _responseSignal = new(node.TimeoutTimer);
        _oldOwners = view.Ring.OldRing.PreferenceListOf(view.Settings.Space.PartitionOf(key)).ReplicaIds;
        _sentAt = node.Time.GetTimestamp();
        _voteDeadline = isVote ? Deadline.After(VoteTimeout, node.Time) : Deadline.Never;
        ReplicaSets = view.WriteGroupsOf(key);
    }

    /// <summary>The replica sets that each need a majority: one, or two during a ring change.</summary>
    internal ImmutableArray<ImmutableArray<string>> ReplicaSets { get; }

    /// <summary>The responses so far, including rejections.</summary>
    internal IEnumerable<AcceptorResponse> Responses => _responses.Select(static each => each.Response).OfType<AcceptorResponse>();

    /// <summary>
    /// The IDs of the acceptors that granted the request and count towards the majority; see <see cref="GrantingResponseOf"/>.
    /// </summary>
    internal ImmutableArray<string> GrantingNodeIds { get; private set; } = [];

    /// <summary>The responses of the acceptors in <see cref="GrantingNodeIds"/>.</summary>
    internal ImmutableArray<AcceptorResponse> GrantingResponses { get; private set; } = [];

    /// <summary>The highest ballot that a rejecting acceptor has promised; <see cref="Ballot.None"/> if none has rejected.</summary>
    internal Ballot HighestRejectingBallot =>
        Responses.Where(static response => !response.IsGranted).Select(static response => response.Promised).DefaultIfEmpty().Max();

    /// <summary>Whether an acceptor on another node has rejected the request. A failed request does not count.</summary>
    internal bool IsRejectedByPeer =>
        _responses.Exists(each => each.NodeId != _node.SelfId && each.Response is AcceptorResponse { IsGranted: false });

    /// <summary>The size of the largest record that an acceptor has withheld because of the request's limit; 0 for none.</summary>
    internal int WithheldSizeBytes => _responses.Select(static each => RecordMemory.SizeBytesOf(each.Response)).DefaultIfEmpty().Max();

    /// <summary>The IDs of the acceptors in all <see cref="ReplicaSets"/>.</summary>
    internal ImmutableArray<string> AcceptorIds => ReplicaSets is [var only]
        ? only
        : [.. ReplicaSets.SelectMany(static group => group).Distinct(StringComparer.Ordinal)];

    /// <summary>The number of acceptors that are suspected to be down.</summary>
    internal int SuspectCount => AcceptorIds.Count(_detector.IsSuspect);

    /// <summary>Sends the request to all acceptors concurrently. Call it or <see cref="SendToMajority"/> once, before waiting.</summary>
    internal AcceptorRound SendToAll()
    {
        foreach (var nodeId in AcceptorIds)
        {
            Send(nodeId, isHedge: false);
        }

        return this;
    }

    /// <summary>
    /// Sends a read to as few acceptors as a majority needs. While the caller waits, further acceptors replace those that fail or are slow.
    /// </summary>
    /// <param name="acceptorIds">All acceptors, in the order in which to contact them. The round takes ownership of the list.</param>
    /// <param name="isBundled">Whether the requests share messages with others, and so take longer.</param>
    internal AcceptorRound SendToMajority(List<string> acceptorIds, bool isBundled)
    {
        _spares = acceptorIds;
        _isBundled = isBundled;
        SendUntilQuorumIsPossible(needed: 1);
        return this;
    }

    /// <summary>Returns an acceptor's response; null if the request to it has failed or is still pending.</summary>
    internal AcceptorResponse? ResponseOf(string nodeId) => CollectedResponseOf(nodeId) as AcceptorResponse;

    /// <summary>
    /// Returns an acceptor's response if it granted the request and counts towards the majority; otherwise null. An acceptor that has not
    /// fully copied the partition does not count, because it may lack earlier promises and accepts. The exception is a new owner during a
    /// ring change, because the round then also needs a majority of the old owners.
    /// </summary>
    internal AcceptorResponse? GrantingResponseOf(string nodeId)
    {
        if (ResponseOf(nodeId) is not { IsGranted: true } grant)
        {
            return null;
        }

        var isNewOwner = _view.Ring.IsChanging && !_oldOwners.Contains(nodeId);
        return grant.HasCompletePartitionCopy || isNewOwner ? grant : null;
    }

    /// <summary>
    /// Returns the Paxos register that an acceptor reported; null if the acceptor has not granted the request, or may lack earlier promises
    /// and accepts because it has not fully copied the partition.
    /// </summary>
    internal Register? RegisterOf(string nodeId) => ResponseOf(nodeId) is { IsGranted: true, HasCompletePartitionCopy: true } grant
        ? grant.Register
        : null;

    /// <summary>
    /// Returns whether the acceptors that have granted the request are a majority of each replica set, and also reach the given quorum
    /// size.
    /// </summary>
    internal bool HasQuorum(int needed) =>
        Majority.IsReachedBy(ReplicaSets, this, static (round, nodeId) => round.GrantingNodeIds.Contains(nodeId), needed);

    /// <summary>Waits until a majority of the acceptors has granted the request.</summary>
    /// <returns>False if a majority has become impossible, or the deadline has passed.</returns>
    internal Task<bool> WaitForMajorityAsync(Deadline deadline) => WaitForQuorumAsync(needed: 1, deadline);

    /// <summary>Like <see cref="WaitForQuorumAsync"/>, for further responses that are useful but not required.</summary>
    internal Task<bool> WaitBrieflyForQuorumAsync(int needed, Deadline deadline) =>
        WaitForQuorumAsync(needed, deadline.Min(Deadline.After(MaxWaitBeyondMajority, _node.Time)));

    /// <summary>Waits until the acceptors that have granted the request satisfy <see cref="HasQuorum"/>.</summary>
    /// <param name="needed">The quorum size; <see cref="int.MaxValue"/> for all acceptors.</param>
    /// <param name="deadline">When to stop waiting.</param>
    /// <param name="interruption">Also ends the wait when it completes; null for none.</param>
    /// <returns>False if that has become impossible, or the wait has ended.</returns>
    internal async Task<bool> WaitForQuorumAsync(int needed, Deadline deadline, Task? interruption = null)
    {
        deadline = deadline.Min(_voteDeadline);
        if (interruption is not null)
        {
            _responseSignal.RaiseOnCompletion(interruption);
        }

        while (true)
        {
            await CollectResponsesAsync();
            if (!_voteDeadline.HasPassed(_node.Time) && HasQuorum(needed))
            {
                return true;
            }

            if (deadline.HasPassed(_node.Time) || interruption?.IsCompleted == true)
            {
                return false;
            }

            SendUntilQuorumIsPossible(needed);
            HedgeIfDue();
            if (!IsQuorumPossible(needed))
            {
                return false;
            }

            if (!_pending.Exists(static pending => pending.Response.IsCompleted))
            {
                await _responseSignal.WaitAsync(deadline.Min(_hedgeDeadline).Min(Deadline.After(FailureDetector.PollInterval, _node.Time)));
            }
        }
    }

    /// <summary>Waits for the pending responses of a round that can no longer reach a majority.</summary>
    internal async Task WaitForRemainingAsync(Deadline deadline)
    {
        while (_pending.Count > 0 && !deadline.HasPassed(_node.Time))
        {
            await ResponseSignal.WaitForAsync(Task.WhenAny(_pending.Select(static each => each.Response)), deadline, _node.TimeoutTimer);
            await CollectResponsesAsync();
        }
    }

    /// <summary>
    /// Waits for this node's own acceptor, however long its disk takes, without adding the response to the collected ones.
    /// </summary>
    /// <returns>Null if the round did not contact it.</returns>
    internal async ValueTask<PeerResponse?> WaitForOwnResponseAsync() =>
        PendingResponseOf(_node.SelfId) is { } inFlight ? await inFlight : CollectedResponseOf(_node.SelfId);

    private void Send(string nodeId, bool isHedge)
    {
        var response = _send(nodeId, isHedge);
        _pending.Add((nodeId, response));
        _responseSignal.RaiseOnCompletion(response);
    }

    private void SendUntilQuorumIsPossible(int needed)
    {
        while (_spares.Count > 0 && !IsQuorumPossible(needed))
        {
            SendToNextSpare(isHedge: false);
        }
    }

    private void HedgeIfDue()
    {
        if (_hedgeDeadline.HasPassed(_node.Time))
        {
            _node.Statistics.CountHedge();
            SendToNextSpare(isHedge: true);
        }
    }

    private void SendToNextSpare(bool isHedge)
    {
        var nodeId = _spares[0];
        _spares.RemoveAt(0);
        var hedgeDelay = _isBundled ? _detector.BundleHedgeDelay(nodeId) : _detector.HedgeDelay(nodeId);
        _hedgeDeadline = _spares.Count == 0 ? Deadline.Never : Deadline.After(hedgeDelay, _node.Time);
        Send(nodeId, isHedge);
    }

    private bool IsQuorumPossible(int needed) =>
        Majority.IsReachedBy(ReplicaSets, this, static (round, nodeId) => round.MayGrant(nodeId), needed);

    private bool MayGrant(string nodeId) => GrantingNodeIds.Contains(nodeId) || PendingResponseOf(nodeId) is not null;

    private Task<PeerResponse>? PendingResponseOf(string nodeId)
    {
        foreach (var pending in _pending)
        {
            if (pending.NodeId == nodeId)
            {
                return pending.Response;
            }
        }

        return null;
    }

    private PeerResponse? CollectedResponseOf(string nodeId)
    {
        foreach (var collected in _responses)
        {
            if (collected.NodeId == nodeId)
            {
                return collected.Response;
            }
        }

        return null;
    }

    private void AddResponse(string nodeId, PeerResponse response)
    {
        _responses.Add((nodeId, response));
        if (GrantingResponseOf(nodeId) is { } grant)
        {
            GrantingNodeIds = GrantingNodeIds.Add(nodeId);
            GrantingResponses = GrantingResponses.Add(grant);
        }
    }

    private async Task CollectResponsesAsync()
    {
        var isLate = _node.Time.GetElapsedTime(_sentAt) >= _detector.MaxHedgeDelay;
        for (var i = _pending.Count - 1; i >= 0; i--)
        {
            var (nodeId, response) = _pending[i];
            if (response.IsCompleted)
            {
                AddResponse(nodeId, await response);
                _pending.RemoveAt(i);
            }
            else if (isLate && _detector.IsSuspect(nodeId))
            {
                _pending.RemoveAt(i);
            }
        }
    }
}
