using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Elects the bootstrap node, which creates the cluster when none exists. Unjoined nodes exchange the lists of unjoined nodes that they
/// know. A node that is first in its own seed list has priority, and the lowest ID breaks ties. The candidate needs the vote of every node
/// that it knows, and each node votes for one candidate at a time. Nodes that are slow, or have not met directly, therefore do not create
/// two clusters.
/// </summary>
/// <param name="table">The source of this node's ID and address.</param>
/// <param name="session">A random number that identifies this run of the process.</param>
internal sealed class BootstrapElection(MemberTable table, ulong session, TimeProvider time)
{
    /// <summary>
    /// The number of rounds in which a node must have asked its seeds for an existing cluster before it stands or votes in the bootstrap
    /// election.
    /// </summary>
    internal const int MinSeedQueryRoundsBeforeVoting = 3;

    /// <summary>How long to wait for an unresponsive node, which might belong to an existing cluster.</summary>
    internal static readonly TimeSpan UnresponsiveTimeout = TimeSpan.FromSeconds(10);

    // How long this node, after voting for a bootstrap candidate, votes for no other. The time is long, because a candidate that has become
    // unresponsive may have created the cluster already, and may come back.
    private static readonly TimeSpan VoteLifetime = TimeSpan.FromMinutes(1);

    private readonly SortedDictionary<string, (UnjoinedNode Node, long LastContactAt, long RespondedAt)> _knownNodes =
        new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private (string NodeId, long At)? _votedFor;
    private int _completedSearchRounds;
    private bool _isFirstSeed;
    private bool _hasUnconfirmedSeeds = true;
    private bool _isCandidate;

    /// <summary>
    /// The other unjoined nodes that responded, or were first discovered, within <see cref="UnresponsiveTimeout"/>. Incoming requests do
    /// not keep a node in this list, so a node that can send but not respond cannot block the election.
    /// </summary>
    internal ImmutableArray<UnjoinedNode> ResponsiveNodes
    {
        get
        {
            lock (_lock)
            {
                return [.. _knownNodes.Values.Where(entry => IsRecent(entry.RespondedAt)).Select(entry => entry.Node)];
            }
        }
    }

    /// <summary>The other unjoined nodes with any recent contact, including those that only sent requests.</summary>
    internal ImmutableArray<UnjoinedNode> KnownNodes
    {
        get
        {
            lock (_lock)
            {
                return [.. _knownNodes.Values.Where(entry => IsRecent(entry.LastContactAt)).Select(entry => entry.Node)];
            }
        }
    }

    /// <summary>The request with which this node asks others for their cluster. It includes this node's election state.</summary>
    internal FindCluster FindClusterRequest
    {
        get
        {
            lock (_lock)
            {
                return new FindCluster(Self, ResponsiveNodes);
            }
        }
    }

    private UnjoinedNode Self => new(table.SelfId, table.Address, session, _isFirstSeed, _hasUnconfirmedSeeds, _isCandidate);

    private UnjoinedNode PreferredCandidate => ResponsiveNodes.Append(Self)
        .OrderByDescending(node => node.IsFirstSeed)
        .ThenBy(node => node.NodeId, StringComparer.Ordinal)
        .First();

    /// <summary>
    /// Returns whether an <see cref="UnjoinedNode"/> is this very process, which happens when a seed address leads back to this node.
    /// </summary>
    internal bool IsSelf(UnjoinedNode node) => node.NodeId == table.SelfId && node.Session == session;

    /// <summary>Responds to another node's search. If that node is a candidate, also grants or denies this node's vote.</summary>
    internal PeerResponse Respond(FindCluster request)
    {
        lock (_lock)
        {
            if (request.Self.NodeId == table.SelfId)
            {
                return IsSelf(request.Self)
                    ? new ClusterNotFound(Self, ResponsiveNodes, Reason: null)
                    : new PeerFailure(PeerFailureKind.Refused, $"Both nodes have the ID {table.SelfId}. Node IDs must be unique.");
            }

            RecordUnjoinedNodeSeen(request.Self, request.Others, hasResponded: false);
            if (!request.Self.IsCreatingCluster)
            {
                return new ClusterNotFound(Self, ResponsiveNodes, Reason: null);
            }

            var vote = CheckWouldVoteFor(request.Self);
            if (!vote.IsDenied)
            {
                _votedFor = (request.Self.NodeId, time.GetTimestamp());
            }

            return new ClusterNotFound(Self, ResponsiveNodes, vote.Reason);
        }
    }

    /// <summary>Records the nodes that a response reports, and releases this node's vote if its candidate has withdrawn.</summary>
    /// <param name="sentAt">The timestamp at which the request was sent.</param>
    internal void RecordResponse(ClusterNotFound response, long sentAt)
    {
        lock (_lock)
        {
            RecordUnjoinedNodeSeen(response.Self, response.Others, hasResponded: true);
            if (!response.Self.IsCreatingCluster && _votedFor is { } vote && vote.NodeId == response.Self.NodeId && vote.At < sentAt)
            {
                // Release this node's vote, because the candidate that received it has given up: in its response to a request sent after
                // the vote, it is neither a candidate nor a member of a cluster.
                _votedFor = null;
            }
        }
    }

    /// <summary>Records the outcome of one round of asking all seeds for an existing cluster.</summary>
    /// <param name="isFirstSeed">Whether this node turned out to be the first entry of its seed list.</param>
    /// <param name="hasUnconfirmedSeeds">Whether any seed may still belong to a cluster, because it has not recently said
    /// otherwise.</param>
    internal void EndSearchRound(bool isFirstSeed, bool hasUnconfirmedSeeds)
    {
        lock (_lock)
        {
            _completedSearchRounds++;
            _isFirstSeed |= isFirstSeed;
            _hasUnconfirmedSeeds = hasUnconfirmedSeeds;
        }
    }

    /// <summary>
    /// Makes this node a candidate if it is eligible. The caller must end the candidacy with <see cref="WithdrawCandidacy"/>.
    /// </summary>
    /// <returns>Whether the node is now a candidate, and if not, why.</returns>
    internal Approval BecomeCandidate()
    {
        lock (_lock)
        {
            var eligibility = CheckOwnCandidacy();
            _isCandidate = !eligibility.IsDenied;
            return eligibility;
        }
    }

    /// <summary>
    /// Checks again, after the votes have arrived, that this node may create the cluster. The voters' responses may have revealed further
    /// nodes that have not voted.
    /// </summary>
    /// <param name="voters">The nodes that have voted.</param>
    /// <returns>Whether this node may create the cluster, and if not, why.</returns>
    internal Approval ConfirmCandidacy(ImmutableArray<UnjoinedNode> voters)
    {
        lock (_lock)
        {
            return ResponsiveNodes.FirstOrDefault(node => !voters.Any(known => known.NodeId == node.NodeId)) is { } newcomer
                ? Approval.Denied($"This node has just discovered {newcomer.NodeId}, and must contact it before creating the cluster.")
                : CheckOwnCandidacy();
        }
    }

    /// <summary>Ends this node's candidacy.</summary>
    internal void WithdrawCandidacy()
    {
        lock (_lock)
        {
            _isCandidate = false;
        }
    }

    private Approval CheckOwnCandidacy()
    {
        var ownVote = CheckWouldVoteFor(Self);
        if (ownVote.IsDenied)
        {
            return ownVote;
        }

        var areSeedsMissing = _hasUnconfirmedSeeds || ResponsiveNodes.Any(node => node.HasUnconfirmedSeeds);
        return areSeedsMissing && !_isFirstSeed
            ? Approval.Denied(
                "Some seeds have not responded. Start those seeds. Until they respond, "
                + "only a node that lists itself first in Dynamo:Seeds can create the cluster.")
            : Approval.Granted;
    }

    /// <summary>Decides whether this node would vote for a candidate. Does not record the vote.</summary>
    private Approval CheckWouldVoteFor(UnjoinedNode candidate)
    {
        if (_votedFor is { } vote && vote.NodeId != candidate.NodeId && time.GetElapsedTime(vote.At) < VoteLifetime)
        {
            return Approval.Denied($"{table.SelfId} has already agreed that {vote.NodeId} will create the cluster.");
        }

        if (_isCandidate && candidate.NodeId != table.SelfId)
        {
            return Approval.Denied($"{table.SelfId} is about to create the cluster itself.");
        }

        if (_completedSearchRounds < MinSeedQueryRoundsBeforeVoting)
        {
            return Approval.Denied($"{table.SelfId} has just started and is still searching for an existing cluster.");
        }

        var preferredId = PreferredCandidate.NodeId;
        return preferredId == candidate.NodeId ? Approval.Granted : Approval.Denied($"{preferredId} will create the cluster.");
    }

    private void RecordUnjoinedNodeSeen(UnjoinedNode node, ImmutableArray<UnjoinedNode> others, bool hasResponded)
    {
        var now = time.GetTimestamp();
        var resetsResponseTime = hasResponded || !_knownNodes.TryGetValue(node.NodeId, out var known) || known.Node.Session != node.Session;
        RememberUnjoinedNode(node, now, resetsResponseTime ? now : _knownNodes[node.NodeId].RespondedAt);
        foreach (var other in others.Where(other => other.NodeId != table.SelfId && !_knownNodes.ContainsKey(other.NodeId)))
        {
            RememberUnjoinedNode(other, now, now);
        }
    }

    private void RememberUnjoinedNode(UnjoinedNode node, long lastContactAt, long respondedAt)
    {
        if (_knownNodes.Count < MemberGossip.MaxMembers || _knownNodes.ContainsKey(node.NodeId))
        {
            _knownNodes[node.NodeId] = (node, lastContactAt, respondedAt);
        }
    }

    private bool IsRecent(long at) => time.GetElapsedTime(at) < UnresponsiveTimeout;
}
