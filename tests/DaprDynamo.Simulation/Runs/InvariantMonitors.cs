using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>The monitors that check invariants while a run is in progress, for violations that the final state would not reveal.</summary>
internal sealed class InvariantMonitors(Simulator simulator, SimulatedCluster cluster, RunOptions options, History history)
{
    private readonly HintDeletionMonitor _hints = new(simulator, cluster, options);
    private readonly RecordLossMonitor _records = new(simulator, cluster, options);
    private readonly TransferMonitor _transfers = new(simulator, cluster, options);
    private readonly RefillMonitor _refills = new(simulator, cluster, options);
    private readonly IdleTrafficMonitor _idleTraffic = new(simulator, cluster, options);
    private readonly IdleMemoryMonitor _idleMemory = new(simulator, cluster, options);
    private readonly LateWriteMonitor _lateWrites = new(simulator, cluster, options, history);
    private readonly MajorityMonitor _majorities = new(simulator, cluster, options, history);
    private readonly RivalProposalMonitor _rivals = new(simulator, cluster, options, history);

    internal PaxosRegisterMonitor Registers { get; } = new(simulator, cluster, options);

    internal DroppedValueMonitor DroppedValues { get; } = new(simulator, cluster, options);

    internal RestoreMonitor Restores { get; } = new(simulator, cluster, options, history);

    internal CopyCountMonitor CopyCounts { get; } = new(simulator, cluster, options, history);

    internal ConcurrentRingChangeMonitor ConcurrentRingChanges { get; } = new(simulator, cluster, options);

    internal IEnumerable<IMonitor> All =>
    [
        CopyCounts, ConcurrentRingChanges, _hints, _records, _transfers, _refills, _majorities, Registers, Restores, _idleTraffic,
        _lateWrites, _rivals, DroppedValues, _idleMemory,
    ];

    internal void Start()
    {
        CopyCounts.Start();
        ConcurrentRingChanges.Start();
        _hints.Start();
        _records.Start();
        _transfers.Start();
        _refills.Start();
        _majorities.Start();
        _lateWrites.Start();
        _rivals.Start();
        Registers.Start();
        DroppedValues.Start();
        Restores.Start();
        _idleMemory.Start();
    }

    /// <summary>Called once all faults have been healed.</summary>
    internal void OnFaultsHealed()
    {
        Registers.OnFaultsHealed();
        _idleMemory.OnFaultsHealed();
    }

    /// <summary>Called once all ring changes are complete.</summary>
    internal void OnRingChangesCompleted()
    {
        CopyCounts.End();
        ConcurrentRingChanges.End();
        _majorities.End();
        _lateWrites.End();
    }

    /// <summary>Called when the quiet period without client requests begins.</summary>
    internal void OnQuietPeriodStarted(int loggedChanges) => _idleTraffic.Start(loggedChanges);

    internal void OnQuietPeriodEnded()
    {
        _idleTraffic.End();
        _idleMemory.OnQuietPeriodEnded();
    }
}
