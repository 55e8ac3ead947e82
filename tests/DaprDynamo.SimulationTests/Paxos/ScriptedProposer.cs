using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.SimulationTests.Cluster;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>A request that a proposer has sent, and that has no response yet.</summary>
internal sealed record SentRequest(AcceptorRound Round, string NodeId)
{
    public override string ToString() => $"{Round.Phase}{(Round.IsDeferred ? " (deferred)" : "")} to {NodeId}";
}

/// <summary>
/// Hosts one key's proposer on node-1 of three, without a store, a network or a driver. A test feeds it events, and reads its output.
/// </summary>
internal sealed class ScriptedProposer : IProposerHost
{
    internal const string A = "node-1";
    internal const string B = "node-2";
    internal const string C = "node-3";
    internal static readonly Key SomeKey = Key.FromText("some key");

    private readonly FakeTimeProvider _time;
    private readonly KeyProposer _proposer;
    private readonly List<SentRequest> _unanswered = [];
    private readonly List<SentRequest> _unread = [];
    private Register _register = Register.Empty;
    private ulong _lastDotCounter;

    private ScriptedProposer(NodeContext node, FakeTimeProvider time)
    {
        Node = node;
        _time = time;
        _proposer = new(SomeKey, this);
    }

    public NodeContext Node { get; }

    public ProposerIds Ids { get; } = new(session: 1_000);

    public Random Random { get; } = new(1);

    /// <summary>The record in the proposer's own store.</summary>
    internal DottedVersionVectorSet LocalRecord { get; set; } = DottedVersionVectorSet.Empty;

    internal List<Inquiry> Inquiries { get; } = [];

    internal int HeldViewCount { get; private set; }

    internal int ExpeditedCount { get; private set; }

    internal bool IsIdle => _proposer.IsIdle;

    internal IReadOnlyList<SentRequest> Unanswered => _unanswered;

    /// <summary>The most recent request.</summary>
    internal PeerRequest LastRequest { get; private set; } = Ping.Instance;

    internal static async Task<ScriptedProposer> CreateAsync()
    {
        var time = new FakeTimeProvider();
        return new(await IdleNode.CreateAsync(time, memberCount: 3), time);
    }

    internal Task<AttemptResult> Submit(KeyOperation operation, int recordSizeBytes = 0)
    {
        var deadline = Deadline.After(TimeSpan.FromSeconds(5), _time);
        var queued = new QueuedOperation(new(Node.Members.Current, operation, deadline, null) { RecordSizeBytes = recordSizeBytes }, Node);
        _proposer.Enqueue(queued);
        _proposer.Step();
        return queued.Task;
    }

    /// <summary>Asserts which requests were sent since the previous call, in any order.</summary>
    internal void Expect(params string[] requests)
    {
        Assert.Equal(requests.Order(StringComparer.Ordinal), _unread.Select(sent => sent.ToString()).Order(StringComparer.Ordinal));
        _unread.Clear();
    }

    /// <summary>Asserts that one round's request, and nothing else, was sent to all acceptors.</summary>
    internal void ExpectAtAll(string phase) => Expect($"{phase} to {A}", $"{phase} to {B}", $"{phase} to {C}");

    /// <summary>Grants the oldest unanswered request of a phase on each of some acceptors, whose state is that of the proposer.</summary>
    internal void Grant(PaxosPhase phase, params string[] nodeIds)
    {
        foreach (var nodeId in nodeIds)
        {
            Respond(phase, nodeId, static response => response);
        }
    }

    internal void Respond(PaxosPhase phase, string nodeId, Func<AcceptorResponse, PeerResponse> alter)
    {
        var sent = _unanswered.First(each => each.Round.Phase == phase && each.NodeId == nodeId);
        _unanswered.Remove(sent);
        Apply(sent.Round.Request);
        var isRead = phase is PaxosPhase.Read or PaxosPhase.Prepare;
        var granted = new AcceptorResponse(IsGranted: true, _register.PromisedBallot)
        {
            Register = isRead ? _register : Register.Empty,
            Versions = isRead ? LocalRecord : DottedVersionVectorSet.Empty,
            HasCompletePartitionCopy = true,
            TracksPendingProposals = true,
        };
        sent.Round.Add(nodeId, phase == PaxosPhase.WriteBack ? ReplicaMerged.Instance : alter(granted));
        _proposer.Step();
    }

    internal void Advance(TimeSpan duration)
    {
        _time.Advance(duration);
        _proposer.Step();
    }

    /// <summary>Grants every request, until the proposer sends no more.</summary>
    internal void GrantAll()
    {
        while (_unanswered is [var first, ..])
        {
            Grant(first.Round.Phase, first.NodeId);
        }

        _unread.Clear();
    }

    ClusterView IProposerHost.AcquireView()
    {
        HeldViewCount++;
        return Node.Members.Current;
    }

    void IProposerHost.RetainView(ClusterView view) => HeldViewCount++;

    void IProposerHost.ReleaseView(ClusterView view) => HeldViewCount--;

    bool IProposerHost.IsSuspect(string nodeId) => false;

    List<string> IProposerHost.OrderForRead(ImmutableArray<string> acceptorIds) => [A, B, C];

    TimeSpan IProposerHost.HedgeDelayOf(string nodeId) => TimeSpan.FromMilliseconds(10);

    void IProposerHost.Load(LoadRequest request)
    {
        var register = request.IncludesRegister ? _register : null;
        _proposer.OnLoaded(new(LocalRecord, register, Receipts: [], new(A, 1, Actor.PaxosEpoch), _lastDotCounter, IsDiskFull: false));
        _lastDotCounter += (ulong)request.DotCount;
    }

    void IProposerHost.Send(AcceptorRound round, string nodeId)
    {
        LastRequest = round.Request;
        _unanswered.Add(new(round, nodeId));
        _unread.Add(new(round, nodeId));
    }

    void IProposerHost.Expedite(AcceptorRound round) => ExpeditedCount++;

    void IProposerHost.Inquire(Inquiry inquiry) => Inquiries.Add(inquiry);

    void IProposerHost.WakeBy(Deadline deadline)
    {
    }

    private void Apply(PeerRequest request) => (_register, LocalRecord) = request switch
    {
        PrepareRequest prepare => (_register.WithPromise(prepare.Ballot), LocalRecord),
        AcceptRequest accept => (_register.Accept(accept.Proposal) ?? _register, LocalRecord),
        CommitRequest { Proposal: var chosen } => (_register.Commit(chosen.Id, chosen.Receipts), LocalRecord.Merge(chosen.NewRecord)),
        _ => (_register, LocalRecord.Merge(((MergeReplica)request).Versions)),
    };
}
