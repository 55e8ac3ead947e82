using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Faults;

/// <summary>A kind of fault, and the protocol step at which it was injected.</summary>
internal readonly record struct StepFault(FaultKind Kind, ProtocolStep Step);

/// <summary>Two faults, of which the second began during the first or during the recovery from it.</summary>
internal readonly record struct FaultPair(StepFault First, StepFault Second);

/// <summary>
/// Injects faults into the participants of a protocol exactly when a step begins, and makes a second fault likely before the cluster has
/// recovered from the first. Randomly timed faults would mostly miss the short steps, and hardly ever hit two.
/// </summary>
internal sealed class StepFaultInjector(
    Simulator simulator, SimulatedCluster cluster, FaultInjector faults, RunOptions options, Random random)
{
    /// <summary>How long the cluster counts as recovering after a fault has ended.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<ProtocolStep, StepTrigger> _triggers = options.StepFaults.Triggers.ToDictionary(trigger => trigger.Step);
    private readonly List<(StepFault Fault, TimeSpan EndsAt)> _recent = [];
    private readonly HashSet<FaultPair> _pairs = [];
    private StepObserver? _observer;
    private TimeSpan _awaitsSecondFaultUntil;
    private int _remainingFaults = options.StepFaults.MaxCount;

    /// <summary>The pairs of faults that the run has reached.</summary>
    internal IReadOnlySet<FaultPair> Pairs => _pairs;

    private bool AwaitsSecondFault => simulator.Now < _awaitsSecondFaultUntil;

    internal void Start()
    {
        if (_remainingFaults > 0)
        {
            _observer = new StepObserver(simulator, cluster, OnStepReached);
            _observer.Start(hasRingChanges: options.Changes.Kinds.Count > 0);
        }
    }

    internal void End()
    {
        _remainingFaults = 0;
        _observer?.End();
    }

    private void OnStepReached(ReachedStep reached)
    {
        // A step has one fault at a time. Otherwise, a frequent step would keep every node faulty, and no protocol would advance.
        if (!_triggers.TryGetValue(reached.Step, out var trigger)
            || _recent.Exists(recent => recent.Fault.Step == reached.Step && recent.EndsAt > simulator.Now))
        {
            return;
        }

        if (!random.Chance(Math.Max(trigger.Probability, AwaitsSecondFault ? options.StepFaults.SecondFaultProbability : 0)))
        {
            return;
        }

        var kind = random.Pick(trigger.Kinds);
        var victimId = reached.PeerIds.Count == 0 || random.Chance(trigger.LeaderShare) ? reached.LeaderId : random.Pick(reached.PeerIds);
        if (trigger.MaxDelay > TimeSpan.Zero && random.Chance(0.5))
        {
            simulator.Schedule(random.Between(TimeSpan.Zero, trigger.MaxDelay), null, () => Inject(trigger, kind, victimId));
        }
        else if (kind is FaultKind.Crash or FaultKind.Snapshot or FaultKind.Restore)
        {
            InjectAfterCurrentEvent(trigger, kind, victimId);
        }
        else
        {
            Inject(trigger, kind, victimId);
        }
    }

    /// <summary>
    /// Defers a fault that cannot happen in the middle of a node's code. Nothing that a crashing node sends until then reaches its peers.
    /// </summary>
    private void InjectAfterCurrentEvent(StepTrigger trigger, FaultKind kind, string victimId)
    {
        var unblock = cluster.Network.Conditions.Block((from, _, _) => kind == FaultKind.Crash && from == victimId);
        simulator.Schedule(TimeSpan.Zero, null, () =>
        {
            unblock();
            Inject(trigger, kind, victimId);
        });
    }

    private void Inject(StepTrigger trigger, FaultKind kind, string victimId)
    {
        if (_remainingFaults == 0 || cluster.Find(victimId) is not { } victim)
        {
            return;
        }

        var duration = random.Between(FaultInjector.MinDuration, trigger.MaxDuration);
        var isInjected = faults.TryInject(kind, victim, duration);
        if (!isInjected)
        {
            return;
        }

        simulator.Trace.Write(simulator.NowTicks, "step", $"{kind} ({victimId}) at {trigger.Step} for {duration.TotalSeconds:F3} s");
        Record(new(kind, trigger.Step), simulator.Now + duration);
        _remainingFaults--;
        if (_remainingFaults == 0)
        {
            End();
        }
    }

    private void Record(StepFault fault, TimeSpan endsAt)
    {
        _recent.RemoveAll(recent => recent.EndsAt + RecoveryTime <= simulator.Now);
        _pairs.UnionWith(_recent.Select(recent => new FaultPair(recent.Fault, fault)));
        _recent.Add((fault, endsAt));
        _awaitsSecondFaultUntil = AwaitsSecondFault ? TimeSpan.Zero : endsAt + RecoveryTime;
    }
}
