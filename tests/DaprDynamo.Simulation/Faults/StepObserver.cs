using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Faults;

/// <summary>
/// Recognizes protocol steps by messages, member records and disk writes, so that the engine needs no hooks. A message is reported before
/// the network takes it, and once per receiver, so a fault can stop all or part of a broadcast.
/// </summary>
internal sealed class StepObserver(Simulator simulator, SimulatedCluster cluster, Action<ReachedStep> onReached)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly Dictionary<string, MemberRecord> _lastMemberRecords = new(StringComparer.Ordinal);
    private readonly Dictionary<string, IReadOnlyList<string>> _donors = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ulong> _lastStepCounts = new(StringComparer.Ordinal);
    private readonly HashSet<(string LeaderId, ulong Epoch)> _seenPrepares = [];
    private readonly HashSet<(string NodeId, int StartCount)> _seenRestarts = [];
    private bool _isOver;

    internal void Start(bool hasRingChanges)
    {
        cluster.Network.OnRequestSending += OnRequest;
        cluster.Network.OnResponseSending += OnResponse;
        cluster.OnNodeAdded += WatchDisk;
        foreach (var node in cluster.Nodes)
        {
            WatchDisk(node);
        }

        if (hasRingChanges)
        {
            cluster.Network.OnRequestArriving += DetectPrepare;
            simulator.Schedule(PollInterval, null, PollMemberRecords);
        }
    }

    internal void End()
    {
        _isOver = true;
        cluster.Network.OnRequestSending -= OnRequest;
        cluster.Network.OnResponseSending -= OnResponse;
        cluster.Network.OnRequestArriving -= DetectPrepare;
    }

    private static ProtocolStep? StepOf(PeerRequest request) => request switch
    {
        CoordinateOperation => ProtocolStep.Forward,
        PrepareRequest { Ballot.Number: 0 } => ProtocolStep.Read,
        PrepareRequest => ProtocolStep.Prepare,
        AcceptRequest => ProtocolStep.Accept,
        CommitRequest or CommitByIdRequest => ProtocolStep.Commit,
        MergeReplica { Cause: MergeCause.Write } or DirectWriteRequest => ProtocolStep.Write,
        MergeReplica => ProtocolStep.CatchUp,
        PullRecords or PushPaxosState => ProtocolStep.Transfer,
        ConfirmTombstones or ReapTombstones => ProtocolStep.Reap,
        _ => null,
    };

    private static ProtocolStep? StepBetween(MemberRecord? before, MemberRecord now) => now switch
    {
        { State: MemberState.New } when before is not { State: MemberState.New } => ProtocolStep.RingNew,
        { RingChangePhase: ChangePhase.Copying } when before is not { RingChangePhase: ChangePhase.Copying } => ProtocolStep.RingCopying,
        { RingChangePhase: ChangePhase.Switched } when before is not { RingChangePhase: ChangePhase.Switched } => ProtocolStep.RingSwitched,
        { RingChangePhase: ChangePhase.None } when before is { RingChangePhase: ChangePhase.Switched } => ProtocolStep.RingFinished,
        _ => null,
    };

    private void OnRequest(string from, string to, PeerRequest request)
    {
        DetectSavedStep(from);
        if (cluster.Find(from) is { StartCount: > 1 and var startCount } && !_seenRestarts.Contains((from, startCount)))
        {
            _seenRestarts.Add((from, startCount));
            Report(ProtocolStep.Restart, from, cluster.Nodes.Select(node => node.NodeId));
        }

        foreach (var step in request.Unbundle().Select(StepOf).OfType<ProtocolStep>().Distinct())
        {
            Report(step, from, [to]);
        }
    }

    private void OnResponse(string from, PeerRequest request, PeerResponse response)
    {
        DetectSavedStep(from);
        if (response is AcceptorResponse { IsGranted: true } && StepOf(request) is ProtocolStep.Prepare or ProtocolStep.Accept)
        {
            Report(request is AcceptRequest ? ProtocolStep.Accepted : ProtocolStep.Promised, request.SenderId, [from]);
        }
    }

    /// <summary>Detects a step at the first message that could announce it. Polling the member records would be too late.</summary>
    private void DetectSavedStep(string nodeId)
    {
        if (cluster.Find(nodeId) is not { } node || node.RecordOf(node) is not { IsRemoved: false } own)
        {
            return;
        }

        var isNewStep = own.RingChangeStepCount > _lastStepCounts.GetValueOrDefault(nodeId, own.RingChangeStepCount);
        _lastStepCounts[nodeId] = own.RingChangeStepCount;
        if (isNewStep)
        {
            Report(ProtocolStep.RingSaved, nodeId, []);
        }
    }

    private void WatchDisk(SimulatedNode node) => node.Disk.RecordRemoved += (_, record) =>
    {
        if (!_isOver && record.Versions.IsLive)
        {
            Report(ProtocolStep.Purge, node.NodeId, cluster.Nodes.Select(other => other.NodeId));
        }
    };

    private void PollMemberRecords()
    {
        if (_isOver)
        {
            return;
        }

        foreach (var node in cluster.Nodes)
        {
            if (node.Engine?.Membership.Current is { } view && view.Members.GetValueOrDefault(node.NodeId) is { IsRemoved: false } own)
            {
                var before = _lastMemberRecords.GetValueOrDefault(node.NodeId);
                _lastMemberRecords[node.NodeId] = own;
                if (StepBetween(before, own) is { } step)
                {
                    ReportRingStep(step, node.NodeId, view);
                }
            }
        }

        simulator.Schedule(PollInterval, null, PollMemberRecords);
    }

    /// <summary>
    /// Detects the prepare step of a ring change from its network request, because that step does not appear in any member record.
    /// </summary>
    private void DetectPrepare(PeerRequest request)
    {
        if (request is not PrepareChange prepare)
        {
            return;
        }

        var isFirstMessage = _seenPrepares.Add((prepare.SenderId, prepare.Ring.Epoch));
        if (isFirstMessage && cluster.Find(prepare.SenderId) is { IsUp: true } leader)
        {
            ReportRingStep(ProtocolStep.RingPrepared, leader.NodeId, leader.Engine!.Membership.Current.With([prepare.Proposed]));
        }
    }

    private void ReportRingStep(ProtocolStep step, string leaderId, ClusterView view)
    {
        if (view.Ring.IsChanging)
        {
            _donors[leaderId] = DonorsOf(view);
        }

        // In a leave, the leader is the only donor, and in a cluster of fewer than N members, a join has none.
        var donors = _donors.GetValueOrDefault(leaderId, []);
        Report(step, leaderId, donors.Any(nodeId => nodeId != leaderId) ? donors : view.MemberIds);
    }

    private void Report(ProtocolStep step, string leaderId, IEnumerable<string> participantIds) =>
        onReached(new(step, leaderId, [.. participantIds.Where(nodeId => nodeId != leaderId)]));

    /// <summary>Returns the members that hand a ring partition over to a new owner in the current ring change.</summary>
    private static IReadOnlyList<string> DonorsOf(ClusterView view) =>
    [
        .. Enumerable.Range(0, view.Settings.Space.Count)
            .SelectMany(
                partition => view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds.Except(
                    view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds))
            .ToImmutableSortedSet(StringComparer.Ordinal),
    ];
}
