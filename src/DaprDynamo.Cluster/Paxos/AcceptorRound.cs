using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

internal enum RoundState
{
    Pending,

    /// <summary>Enough acceptors have granted the request.</summary>
    Reached,

    /// <summary>The quorum has become impossible, or the time is up.</summary>
    Failed,
}

/// <summary>
/// One request to the acceptors of a key, and their responses so far. It never waits: its owner adds each response, and polls it. Fallback
/// nodes take no part, and an acceptor that is suspected to be down is awaited only for the maximum hedge delay.
/// </summary>
internal abstract class AcceptorRound
{
    /// <summary>
    /// The time limit of a Paxos round that collects promises or accepts. A node that lost its disk waits longer than this before it copies
    /// the Paxos state from the other replicas. By then, every round that counted a vote from the lost disk has finished, so the copied
    /// state includes that round's result.
    /// </summary>
    internal static readonly TimeSpan VoteTimeout = TimeSpan.FromSeconds(2);

    private static readonly PeerFailure Abandoned = new(PeerFailureKind.NoAnswer, "The acceptor did not respond in time.");

    private readonly IProposerHost _host;
    private readonly Slot[] _slots;
    private readonly long _sentAt;
    private readonly Deadline _voteDeadline;
    private Deadline _hedgeDeadline = Deadline.Never;
    private RoundState _majority;
    private RoundFailures? _failures;
    private bool _dropsRecords;

    // The acceptors after these are contacted only if another one fails or is slow.
    private int _sentCount;

    /// <param name="acceptorIds">The acceptors, in the order in which to contact them.</param>
    private protected AcceptorRound(
        IProposerHost host, RoundContext context, PaxosPhase phase, PeerRequest request, ReadOnlySpan<string> acceptorIds)
    {
        _host = host;
        Context = context;
        Phase = phase;
        Request = request;
        ReplicaSets = context.View.WriteGroupsOf(context.Key);
        _sentAt = Time.GetTimestamp();
        _voteDeadline = phase is PaxosPhase.Prepare or PaxosPhase.Accept ? Deadline.After(VoteTimeout, Time) : Deadline.Never;
        _slots = new Slot[acceptorIds.Length];
        for (var i = 0; i < _slots.Length; i++)
        {
            _slots[i].NodeId = acceptorIds[i];
        }
    }

    internal RoundContext Context { get; }

    internal PaxosPhase Phase { get; }

    /// <summary>The request, before <see cref="AcceptorClient"/> adapts it to each acceptor.</summary>
    internal PeerRequest Request { get; }

    /// <summary>Whether the acceptors are expected to respond without writing, so that the request must not wait for an fsync.</summary>
    internal bool IsReadOnly { get; init; }

    /// <summary>Whether the request is a commit for which no client waits; see <see cref="AcceptorLane"/>.</summary>
    internal bool IsDeferred { get; init; }

    /// <summary>The replica sets that each need a majority: one, or two during a ring change.</summary>
    internal ImmutableArray<ImmutableArray<string>> ReplicaSets { get; }

    /// <summary>The IDs of the acceptors that have granted the request; see <see cref="GrantOf"/>.</summary>
    internal ImmutableArray<string> GrantingNodeIds => CollectGrants(static (nodeId, _) => nodeId);

    internal ImmutableArray<AcceptorResponse> Grants => CollectGrants(static (_, grant) => grant);

    /// <summary>The responses so far, including rejections.</summary>
    internal IEnumerable<AcceptorResponse> Responses => _slots.Select(static slot => slot.Response).OfType<AcceptorResponse>();

    /// <summary>The highest ballot that any responding acceptor has promised.</summary>
    internal Ballot HighestPromise
    {
        get
        {
            var highest = Ballot.None;
            foreach (var slot in _slots)
            {
                highest = Ballot.Max(highest, (slot.Response as AcceptorResponse)?.Promised ?? Ballot.None);
            }

            return highest;
        }
    }

    /// <summary>Whether an acceptor on another node has rejected the request. A failed request does not count.</summary>
    internal bool IsRejectedByPeer => _slots.Any(slot => slot.NodeId != SelfId && slot.Response is AcceptorResponse { IsGranted: false });

    /// <summary>Whether the acceptors that are still copying the partition leave too few others for a majority.</summary>
    internal bool LacksVoters => !Majority.IsReachedBy(
        ReplicaSets, nodeId => ResponseOf(nodeId) is not AcceptorResponse { IsGranted: true } || GrantOf(nodeId) is not null);

    /// <summary>The size of the largest record that an acceptor has withheld because of the request's limit; 0 for none.</summary>
    internal int WithheldSizeBytes => _slots.Max(static slot => (slot.Response as RecordTooLarge)?.SizeBytes ?? 0);

    /// <summary>Whether this node's acceptor has yet to respond. It is never abandoned, however long its disk takes.</summary>
    internal bool IsOwnResponsePending => IsPending(SelfId);

    /// <summary>Whether every acceptor has granted an accept, and marks the key for readers; see <see cref="PendingWrite"/>.</summary>
    internal bool IsMarkedEverywhere => HasQuorum(int.MaxValue)
        && Array.TrueForAll(_slots, static slot => slot.Response is AcceptorResponse { TracksPendingProposals: true });

    /// <summary>Whether the acceptors that have granted a read report no use of the key by any proposer.</summary>
    internal bool HasOnlyUnusedRegisters => Grants.All(static grant => grant.Register.IsUnused);

    internal TimeSpan Elapsed => Time.GetElapsedTime(_sentAt);

    private string SelfId => _host.Node.SelfId;

    private TimeProvider Time => _host.Node.Time;

    /// <summary>Returns the IDs of a key's acceptors in all replica sets.</summary>
    internal static ImmutableArray<string> AcceptorIdsOf(ClusterView view, Key key) => view.WriteGroupsOf(key) is [var only]
        ? only
        : [.. view.WriteGroupsOf(key).SelectMany(static group => group).Distinct(StringComparer.Ordinal)];

    /// <summary>
    /// Sends the request to every acceptor that has no response yet. Otherwise, polling contacts as few as a quorum needs.
    /// </summary>
    internal void SendToAll()
    {
        while (_sentCount < _slots.Length)
        {
            SendToNext(isHedge: false);
        }
    }

    internal void Add(string nodeId, PeerResponse response)
    {
        ref var slot = ref _slots[IndexOf(nodeId)];
        foreach (var call in slot.TracedCalls ?? [])
        {
            call.Response = response;
            call.Dispose();
        }

        slot.TracedCalls = null;
        if (response is ReplicaMerged && Request is MergeReplica merge)
        {
            // A replica that stores the record counts, even if it has not copied the rest of the partition yet.
            response = new AcceptorResponse(IsGranted: true, Ballot.None) { Versions = merge.Versions, HasCompletePartitionCopy = true };
        }

        response = _dropsRecords ? WithoutRecords(response) : response;
        slot.Response ??= nodeId != SelfId && _voteDeadline.HasPassed(Time) ? Abandoned : response;
        if (slot.Response is PeerFailure)
        {
            _failures?.Add(nodeId);
        }
    }

    /// <summary>
    /// Drops the records and proposals from all responses, including late ones. A slow acceptor keeps the round alive long after its
    /// attempt, when no reservation covers them any more.
    /// </summary>
    internal void DropRecords()
    {
        _dropsRecords = true;
        foreach (ref var slot in _slots.AsSpan())
        {
            slot.Response = slot.Response is null ? null : WithoutRecords(slot.Response);
        }
    }

    /// <summary>Returns the failures so far, to which the round adds the late ones.</summary>
    internal RoundFailures TrackFailures()
    {
        _failures = new(SelfId, ReplicaSets);
        foreach (var slot in _slots.Where(static slot => slot.Response is PeerFailure))
        {
            _failures.Add(slot.NodeId);
        }

        return _failures;
    }

    /// <summary>Counts the grants of another round, whose request implies this one.</summary>
    internal void AddGrantsOf(AcceptorRound later)
    {
        foreach (var slot in _slots)
        {
            if (slot.Response is null && later.GrantOf(slot.NodeId) is { } grant)
            {
                Add(slot.NodeId, grant);
            }
        }
    }

    /// <returns>Null if the request to the acceptor is pending, or was not sent.</returns>
    internal PeerResponse? ResponseOf(string nodeId) => IndexOf(nodeId) is >= 0 and var index ? _slots[index].Response : null;

    /// <summary>
    /// Returns an acceptor's response if it granted the request and counts towards the majority; otherwise null. An acceptor that has not
    /// fully copied the partition does not count, because it may lack earlier promises and accepts. The exception is a new owner during a
    /// ring change, because the round then also needs a majority of the old owners.
    /// </summary>
    internal AcceptorResponse? GrantOf(string nodeId) =>
        ResponseOf(nodeId) is AcceptorResponse { IsGranted: true } grant && (grant.HasCompletePartitionCopy || IsNewOwner(nodeId))
            ? grant
            : null;

    /// <summary>
    /// Returns the register that an acceptor reported; null if the acceptor has not granted the request, or may lack earlier promises and
    /// accepts because it has not fully copied the partition.
    /// </summary>
    internal Register? RegisterOf(string nodeId) => GrantOf(nodeId) is { HasCompletePartitionCopy: true } grant ? grant.Register : null;

    /// <summary>Returns whether the granting acceptors are a majority of each replica set, and also reach a quorum size.</summary>
    internal bool HasQuorum(int needed) =>
        Majority.IsReachedBy(ReplicaSets, this, static (round, nodeId) => round.GrantOf(nodeId) is not null, needed);

    /// <summary>Like <see cref="Poll"/>, for a majority within the attempt's deadline. Once that is decided, the result stays.</summary>
    internal RoundState PollMajority()
    {
        _majority = _majority == RoundState.Pending ? Poll(needed: 1, Context.Deadline) : _majority;
        return _majority;
    }

    /// <summary>Checks for a quorum. While it is pending, this contacts further acceptors as needed, and asks to be polled again.</summary>
    /// <param name="needed">The quorum size; <see cref="int.MaxValue"/> for all acceptors.</param>
    internal RoundState Poll(int needed, Deadline deadline)
    {
        if (HasQuorum(needed) && !_voteDeadline.HasPassed(Time))
        {
            return RoundState.Reached;
        }

        deadline = deadline.Min(_voteDeadline);
        if (deadline.HasPassed(Time))
        {
            return RoundState.Failed;
        }

        AbandonSuspects();
        while (_sentCount < _slots.Length && !IsQuorumPossible(needed))
        {
            SendToSpare(isHedge: false);
        }

        if (_hedgeDeadline.HasPassed(Time))
        {
            _host.Node.Statistics.CountHedge();
            SendToSpare(isHedge: true);
        }

        if (!IsQuorumPossible(needed))
        {
            return RoundState.Failed;
        }

        _host.WakeBy(deadline.Min(_hedgeDeadline).Min(Deadline.After(FailureDetector.PollInterval, Time)));
        return RoundState.Pending;
    }

    private static PeerResponse WithoutRecords(PeerResponse response) => response is AcceptorResponse full
        ? full with { Versions = DottedVersionVectorSet.Empty, Register = Register.Empty }
        : response;

    private void SendToSpare(bool isHedge)
    {
        var isLast = _sentCount == _slots.Length - 1;
        _hedgeDeadline = isLast ? Deadline.Never : Deadline.After(_host.HedgeDelayOf(_slots[_sentCount].NodeId), Time);
        SendToNext(isHedge);
    }

    private void SendToNext(bool isHedge)
    {
        ref var slot = ref _slots[_sentCount];
        _sentCount++;
        if (slot.Response is null)
        {
            slot.TracedCalls = Context.BeginCalls(slot.NodeId, Phase, isHedge);
            _host.Send(this, slot.NodeId);
        }
    }

    private void AbandonSuspects()
    {
        if (Elapsed.TotalMilliseconds < _host.Node.Options.MaxHedgeDelayMs)
        {
            return;
        }

        for (var i = 0; i < _sentCount; i++)
        {
            _slots[i].Response ??= _host.IsSuspect(_slots[i].NodeId) ? Abandoned : null;
        }
    }

    private bool IsNewOwner(string nodeId) => Context.View is { Ring.IsChanging: true } view
        && !view.Ring.OldRing.PreferenceListOf(view.Settings.Space.PartitionOf(Context.Key)).ReplicaIds.Contains(nodeId);

    private bool IsQuorumPossible(int needed) => Majority.IsReachedBy(
        ReplicaSets, this, static (round, nodeId) => round.IsPending(nodeId) || round.GrantOf(nodeId) is not null, needed);

    private bool IsPending(string nodeId) => IndexOf(nodeId) is >= 0 and var index && index < _sentCount && _slots[index].Response is null;

    private int IndexOf(string nodeId)
    {
        for (var i = 0; i < _slots.Length; i++)
        {
            if (_slots[i].NodeId == nodeId)
            {
                return i;
            }
        }

        return -1;
    }

    private ImmutableArray<T> CollectGrants<T>(Func<string, AcceptorResponse, T> select)
    {
        var selected = new T[_slots.Length];
        var count = 0;
        foreach (var slot in _slots)
        {
            if (GrantOf(slot.NodeId) is { } grant)
            {
                selected[count] = select(slot.NodeId, grant);
                count++;
            }
        }

        Array.Resize(ref selected, count);
        return ImmutableCollectionsMarshal.AsImmutableArray(selected);
    }

    private record struct Slot(string NodeId, PeerResponse? Response, OperationTrace.InFlightCall[]? TracedCalls);
}
