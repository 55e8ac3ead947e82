using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Faults;

/// <summary>
/// Crashes a participant of a ring change exactly when a step begins: either the member that leads the change, or one that hands partitions
/// over to a new owner. Randomly timed crashes would mostly miss the short steps.
/// </summary>
internal sealed class StepCrashInjector(Simulator simulator, SimulatedCluster cluster, RunOptions options, Random random)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxCrashDelay = TimeSpan.FromMilliseconds(250);

    // The probability of a crash at each step of a ring change. It is low for early steps, which would otherwise use up the few crashes
    // that a run allows.
    private static readonly Dictionary<Step, double> CrashProbabilityByStep = new()
    {
        [Step.New] = 0.1,
        [Step.Prepared] = 0.15,
        [Step.Copying] = 0.5,
        [Step.Switched] = 0.6,
        [Step.Finished] = 0.5,
    };

    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, MemberRecord> _lastMemberRecords = new(StringComparer.Ordinal);
    private readonly Dictionary<string, IReadOnlyList<string>> _donors = new(StringComparer.Ordinal);
    private readonly HashSet<(string LeaderId, ulong Epoch)> _seenPrepares = [];
    private int _remainingCrashes = options.Changes.CrashesAtSteps;
    private bool _isOver;

    /// <summary>The steps of a ring change. Their names are hashed into the run's digest, so renaming one changes the digest.</summary>
    private enum Step
    {
        New,
        Prepared,
        Copying,
        Switched,
        Finished,
    }

    /// <summary>The number of injected crashes, keyed by the crashed node's role in the ring change and the step.</summary>
    internal IReadOnlyDictionary<string, long> Counts => _counts;

    internal void Start()
    {
        if (_remainingCrashes > 0)
        {
            cluster.Network.OnRequestArriving = DetectPrepare;
            simulator.Schedule(PollInterval, null, Poll);
        }
    }

    internal void End() => _isOver = true;

    private void Poll()
    {
        if (_isOver || _remainingCrashes == 0)
        {
            return;
        }

        // Iterate over a copy, because a crash changes which nodes are up.
        foreach (var node in cluster.Nodes.Where(node => node.IsUp).ToList())
        {
            var view = node.Engine!.Membership.Current;
            if (view.Members.GetValueOrDefault(node.NodeId) is { IsRemoved: false } own)
            {
                var before = _lastMemberRecords.GetValueOrDefault(node.NodeId);
                _lastMemberRecords[node.NodeId] = own;
                if (StepBetween(before, own) is { } step)
                {
                    OnStepReached(step, node.NodeId, view);
                }
            }
        }

        simulator.Schedule(PollInterval, null, Poll);
    }

    private static Step? StepBetween(MemberRecord? before, MemberRecord now) => now switch
    {
        { State: MemberState.New } when before is not { State: MemberState.New } => Step.New,
        { RingChangePhase: ChangePhase.Copying } when before is not { RingChangePhase: ChangePhase.Copying } => Step.Copying,
        { RingChangePhase: ChangePhase.Switched } when before is not { RingChangePhase: ChangePhase.Switched } => Step.Switched,
        { RingChangePhase: ChangePhase.None } when before is { RingChangePhase: ChangePhase.Switched } => Step.Finished,
        _ => null,
    };

    /// <summary>
    /// Detects the prepare step of a ring change from its network request, because that step does not appear in any member record.
    /// </summary>
    private void DetectPrepare(PeerRequest request)
    {
        if (_isOver || _remainingCrashes <= 0 || request is not PrepareChange prepare)
        {
            return;
        }

        var isFirstMessage = _seenPrepares.Add((prepare.SenderId, prepare.RingEpoch));
        if (isFirstMessage && cluster.Nodes.FirstOrDefault(node => node.NodeId == prepare.SenderId) is { IsUp: true } leader)
        {
            OnStepReached(Step.Prepared, leader.NodeId, leader.Engine!.Membership.Current.With([prepare.Proposed]));
        }
    }

    private void OnStepReached(Step step, string leaderId, ClusterView view)
    {
        if (view.Ring.IsChanging)
        {
            _donors[leaderId] = DonorsOf(view);
        }

        if (!random.Chance(CrashProbabilityByStep[step]))
        {
            return;
        }

        var donors = _donors.GetValueOrDefault(leaderId) ?? [.. view.MemberIds];
        var others = donors.Where(nodeId => nodeId != leaderId).ToList();
        var (victimId, role) = others.Count == 0 || random.Chance(0.5) ? (leaderId, "leader") : (random.Pick(others), "donor");

        // Crash either immediately or a little later, to cover the middle of the step too.
        var wait = random.Chance(0.5) ? TimeSpan.Zero : random.Between(TimeSpan.Zero, MaxCrashDelay);
        simulator.Schedule(wait, null, () => Crash(victimId, step, role));
    }

    private void Crash(string victimId, Step step, string role)
    {
        if (_isOver || _remainingCrashes == 0
            || cluster.Nodes.FirstOrDefault(node => node.NodeId == victimId) is not { Process: not null } victim)
        {
            return;
        }

        _remainingCrashes--;
        var name = $"crash of {role} at {step}";
        _counts[name] = _counts.GetValueOrDefault(name) + 1;
        simulator.Digest.Add(simulator.NowTicks);
        simulator.Digest.Add(name);
        simulator.Trace.Write(simulator.NowTicks, "step", $"{name} ({victimId})");
        victim.Crash();
        victim.StartAfter(random.Between(TimeSpan.FromMilliseconds(20), options.Faults.MaxDuration));
    }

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
