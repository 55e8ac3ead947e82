using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Elects the node that creates the cluster when none exists. Nodes tell each other of themselves and of whom they have met. One that is
/// first in its own list of seeds wins, then the lowest id. The winner needs the vote of every node it knows, and a node votes for one
/// candidate at a time: so nodes that have not met yet, or are slow, do not create two clusters.
/// </summary>
/// <param name="table">Who the node is.</param>
/// <param name="session">Tells this start of the node from all others.</param>
/// <param name="time">The clock.</param>
internal sealed class FounderElection(MemberTable table, ulong session, TimeProvider time)
{
    /// <summary>How often a node asks around before it forms a cluster, or lets another form it.</summary>
    internal const int RoundsBeforeForming = 3;

    /// <summary>How long somebody may be silent who may know more.</summary>
    internal static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(10);

    // A candidate that has a vote and is silent since may have created the cluster, and comes back with it.
    private static readonly TimeSpan VoteLifetime = TimeSpan.FromMinutes(1);

    private readonly SortedDictionary<string, (UnjoinedNode Node, long HeardAt, long AnsweredAt)> _met = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private (string NodeId, long At)? _votedFor;
    private int _rounds;
    private bool _isFirst;
    private bool _missesSeeds = true;
    private bool _isCandidate;

    /// <summary>The others that look for a cluster, as far as they answer: one that only asks is not waited for longer than one that is silent.</summary>
    internal ImmutableArray<UnjoinedNode> Others
    {
        get
        {
            lock (_lock)
            {
                return [.. _met.Values.Where(met => IsRecent(met.AnsweredAt)).Select(met => met.Node)];
            }
        }
    }

    /// <summary>All others that were heard of lately.</summary>
    internal ImmutableArray<UnjoinedNode> Met
    {
        get
        {
            lock (_lock)
            {
                return [.. _met.Values.Where(met => IsRecent(met.HeardAt)).Select(met => met.Node)];
            }
        }
    }

    /// <summary>What to ask others.</summary>
    internal FindCluster Question
    {
        get
        {
            lock (_lock)
            {
                return new FindCluster(Self, Others);
            }
        }
    }

    private UnjoinedNode Self => new(table.SelfId, table.Address, session, _isFirst, _missesSeeds, _isCandidate);

    private UnjoinedNode Chosen => Others.Append(Self).OrderByDescending(node => node.IsFirst).ThenBy(node => node.NodeId, StringComparer.Ordinal).First();

    /// <summary>Whether a node that has answered is this one.</summary>
    internal bool IsSelf(UnjoinedNode node) => node.NodeId == table.SelfId && node.Session == session;

    /// <summary>This node's part when another looks for its cluster.</summary>
    internal PeerAnswer Answer(FindCluster request)
    {
        lock (_lock)
        {
            if (request.Self.NodeId == table.SelfId)
            {
                return IsSelf(request.Self)
                    ? new ClusterNotFound(Self, Others, Reason: null)
                    : new PeerFailure(PeerFailureKind.Refused, $"Both nodes have the ID {table.SelfId}. Node IDs must be unique.");
            }

            Meet(request.Self, request.Others, hasAnswered: false);
            var reason = request.Self.IsForming ? ReasonAgainst(request.Self) : null;
            if (request.Self.IsForming && reason is null)
            {
                _votedFor = (request.Self.NodeId, time.GetTimestamp());
            }

            return new ClusterNotFound(Self, Others, reason);
        }
    }

    /// <summary>Takes in what another has answered.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="askedAt">When it was asked.</param>
    internal void Hear(ClusterNotFound answer, long askedAt)
    {
        lock (_lock)
        {
            Meet(answer.Self, answer.Others, hasAnswered: true);
            if (!answer.Self.IsForming && _votedFor is { } vote && vote.NodeId == answer.Self.NodeId && vote.At < askedAt)
            {
                // It did not come to that.
                _votedFor = null;
            }
        }
    }

    /// <summary>Ends a round in which all seeds were asked.</summary>
    /// <param name="isFirst">Whether this node was seen to stand first in its list of seeds.</param>
    /// <param name="missesSeeds">Whether some seeds did not say lately that they look for a cluster.</param>
    internal void EndRound(bool isFirst, bool missesSeeds)
    {
        lock (_lock)
        {
            _rounds++;
            (_isFirst, _missesSeeds) = (_isFirst || isFirst, missesSeeds);
        }
    }

    /// <summary>Makes the node a candidate, if it is the one to create the cluster; to be ended by <see cref="Withdraw"/>.</summary>
    /// <returns>Why it is not, in a sentence; null when it is.</returns>
    internal string? Stand()
    {
        lock (_lock)
        {
            var reason = ReasonAgainstSelf();
            _isCandidate = reason is null;
            return reason;
        }
    }

    /// <summary>Looks again after all have voted, as they may have told news.</summary>
    /// <param name="asked">Who has voted.</param>
    /// <returns>Why the node is not to form the cluster after all, in a sentence; null when it is.</returns>
    internal string? Reconsider(ImmutableArray<UnjoinedNode> asked)
    {
        lock (_lock)
        {
            return Others.FirstOrDefault(node => !asked.Any(known => known.NodeId == node.NodeId)) is { } newcomer
                ? $"This node has just discovered {newcomer.NodeId}, and must contact it before creating the cluster."
                : ReasonAgainstSelf();
        }
    }

    /// <summary>Is no candidate any more.</summary>
    internal void Withdraw()
    {
        lock (_lock)
        {
            _isCandidate = false;
        }
    }

    private string? ReasonAgainstSelf() => ReasonAgainst(Self) ?? (!_isFirst && (_missesSeeds || Others.Any(node => node.MissesSeeds))
        ? "Some seeds have not responded. Start those seeds. Until they respond, "
          + "only a node that lists itself first in Dynamo:Seeds can create the cluster."
        : null);

    private string? ReasonAgainst(UnjoinedNode candidate) =>
        _votedFor is { } vote && vote.NodeId != candidate.NodeId && time.GetElapsedTime(vote.At) < VoteLifetime
            ? $"{table.SelfId} has already agreed that {vote.NodeId} will create the cluster."
        : _isCandidate && candidate.NodeId != table.SelfId ? $"{table.SelfId} is about to create the cluster itself."
        : _rounds < RoundsBeforeForming ? $"{table.SelfId} has just started and is still searching for an existing cluster."
        : Chosen is var chosen && chosen.NodeId != candidate.NodeId ? $"{chosen.NodeId} will create the cluster."
        : null;

    private void Meet(UnjoinedNode node, ImmutableArray<UnjoinedNode> others, bool hasAnswered)
    {
        var now = time.GetTimestamp();
        var isNews = hasAnswered || !_met.TryGetValue(node.NodeId, out var known) || known.Node.Session != node.Session;
        Keep(node, now, isNews ? now : _met[node.NodeId].AnsweredAt);
        foreach (var other in others.Where(other => other.NodeId != table.SelfId && !_met.ContainsKey(other.NodeId)))
        {
            Keep(other, now, now);
        }
    }

    private void Keep(UnjoinedNode node, long heardAt, long answeredAt)
    {
        if (_met.Count < MemberGossip.MaxMembers || _met.ContainsKey(node.NodeId))
        {
            _met[node.NodeId] = (node, heardAt, answeredAt);
        }
    }

    private bool IsRecent(long at) => time.GetElapsedTime(at) < SilenceTimeout;
}
