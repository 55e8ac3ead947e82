using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Backups;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Mirrors;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Progress;
using DaprDynamo.Simulation.Time;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Runs one seed on the caller's thread: (1) the cluster starts, (2) clients run their workload while faults are injected, (3) a majority
/// heals and must serve (<see cref="ProgressCheck"/>), (4) all faults heal and the replicas must converge, (5) a quiet period lets delayed
/// messages arrive and tombstones be reaped, (6) all nodes stop gracefully, and (7) the checkers verify every invariant.
/// </summary>
internal sealed partial class SimulationRun
{
    private static readonly TimeSpan MaxStartTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxFormationTime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxWorkTime = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan MaxRingChangesTime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(12);

    private readonly RunOptions _options;
    private readonly Simulator _simulator;
    private readonly SimulatedCluster _cluster;
    private readonly History _history = new();
    private readonly FaultInjector _faults;
    private readonly SimulatedOperator _operator;
    private readonly StepFaultInjector _stepFaults;
    private readonly RestoreInjector _restores;
    private readonly LongNetworkPartition _longPartition;
    private readonly Random _startupRandom;
    private readonly InvariantMonitors _monitors;
    private readonly ClientTransport _transport;
    private readonly SimulatedLister _lister;
    private readonly MirrorMonitor _mirrors;
    private readonly TransactionMonitor? _transactions;
    private readonly BackupsAreConsistent? _backups;
    private readonly ProgressCheck _progress;
    private readonly IReadOnlyList<Key> _keys;
    private readonly Auditor _auditor;
    private readonly List<SimulatedClient> _clients;
    private readonly List<ClusterSnapshot> _snapshots = [];
    private readonly List<string> _violations = [];
    private TimeSpan _quietSince = TimeSpan.MaxValue;
    private IReadOnlyList<IdleNode> _idleNodes = [];
    private IReadOnlyList<IdleNode> _stoppedNodes = [];

    private SimulationRun(RunOptions options, RunTrace trace)
    {
        var streams = new SeedStreams(options.Seed);
        _options = options;
        _simulator = new Simulator(trace);
        _cluster = new SimulatedCluster(_simulator, options, streams);
        var work = new WorkloadBudget(_simulator, options.Clients.Operations, options.QuietPhases);
        _operator = new SimulatedOperator(_simulator, _cluster, options, streams.Open("operator"));
        _restores = new RestoreInjector(_simulator, _cluster, options.Restore, streams.Open("restores"));
        _faults = new FaultInjector(_simulator, _cluster, _restores, options.Faults, work, streams.Open("faults"));
        _stepFaults = new StepFaultInjector(_simulator, _cluster, _faults, options, streams.Open("faults at steps"));
        _startupRandom = streams.Open("starts");
        _transport = new ClientTransport(_simulator, _cluster, _history, streams.Open("client line"));
        var keys = KeysOf(options);
        _longPartition = new LongNetworkPartition(_simulator, _cluster, _operator, options, keys, streams.Open("long cut"));
        _monitors = new InvariantMonitors(_simulator, _cluster, options, _history);
        _lister = new SimulatedLister(_simulator, _cluster, _history, options.Lists, streams);
        _mirrors = new MirrorMonitor(_simulator, _cluster, options, streams);
        _transactions = options.Transactions is { } transactions
            ? new(_simulator, _cluster, options, transactions, streams.Open("transaction clients"))
            : null;
        _backups = options.Backups is null ? null : new(_simulator, _cluster, options, streams);
        _progress = new ProgressCheck(_simulator, _cluster, _faults, options, streams.Open("progress"));
        _keys = keys;
        var hasLock = options.Clients.Expiry is { LockContenders: > 0 };
        _auditor = new Auditor(_simulator, _cluster, _transport, _monitors.DroppedValues, hasLock ? [.. keys, LockContender.LockKey] : keys)
        {
            OtherKeys = _progress.Keys.Concat(_transactions?.Keys ?? []).Concat(_backups?.Writer.Keys ?? []),
        };
        _clients =
        [
            .. Enumerable.Range(1, options.Clients.Clients).Select(number => new SimulatedClient(
                $"client-{number}", _simulator, _transport, _cluster, options, keys, work, streams.Open($"client {number}"))),
            .. Enumerable.Range(1, options.Clients.Expiry?.LockContenders ?? 0).Select(number => new SimulatedClient(
                $"contender-{number}", _simulator, _transport, _cluster, options, keys, work, streams.Open($"contender {number}"))
            {
                Contender = new LockContender(streams.Open($"lock strategy {number}"), options.Clients.Expiry!.ExtraLockTtl),
            }),
        ];
    }

    private IEnumerable<IMonitor> Monitors => _monitors.All.Append(_mirrors);

    private static List<Key> KeysOf(RunOptions options)
    {
        var keys = Enumerable.Range(1, int.MaxValue).Select(number => Key.FromText($"key-{number}"));
        var space = new PartitionSpace(options.Partitions);
        return [.. (options.Clients.UsesOnePartition ? keys.Where(key => space.PartitionOf(key) == 0) : keys).Take(options.Clients.Keys)];
    }

    /// <summary>Runs a seed with the options generated from it.</summary>
    internal static RunResult Execute(long seed, RunTrace? trace = null) => Execute(RunOptionsGenerator.Of(seed), trace);

    /// <summary>Runs a simulation with the given options.</summary>
    internal static RunResult Execute(RunOptions options, RunTrace? trace = null)
    {
        var caller = SynchronizationContext.Current;
        try
        {
            return new SimulationRun(options, trace ?? RunTrace.None).Run();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(caller);
        }
    }

    private RunResult Run()
    {
        RunPhases();
        _violations.InsertRange(0, _simulator.Failures);
        foreach (var node in _cluster.Nodes)
        {
            node.CollectStatistics();
        }

        _violations.AddRange(Monitors.SelectMany(monitor => monitor.Violations));
        _violations.AddRange(_progress.Violations);
        var toCheck = ToCheckedRun();
        if (!_simulator.HasFailed)
        {
            _violations.AddRange(AllCheckers.Check(toCheck));
            _violations.AddRange(_transactions?.Check(ReadsSeeAcknowledgedWrites.MayReadsMissWrites(toCheck)) ?? []);
            _violations.AddRange(_backups?.Check(_transactions!.Log, _transactions.AccountKeys) ?? []);
        }

        return new RunResult(_options)
        {
            Violations = _violations,
            Digest = _simulator.Digest.Value,
            SimulatedTime = _simulator.Now,
            Events = _simulator.EventsRun,
            Operations =
            [
                .. _history.Entries.Where(entry => entry.Client != DeletedDataStaysDeleted.Auditor)
                    .GroupBy(entry => entry.Result?.Status).Select(group => (group.Key, group.Count())),
            ],
            Transactions = _transactions?.Clients.History ?? [],
            Patches = _transactions?.PatchClients.History ?? [],
            Backups = _backups?.Backups ?? [],
            Probes = (_progress.ProbeCount, _progress.RetryCount),
            Faults = _faults.Counts,
            Network = _cluster.Network.Counts,
            Disks = _cluster.DiskCounts,
            EngineStatistics = _cluster.EngineCounts.Counts,
            RingChangeCounts = _operator.Counts,
            FaultPairs = _stepFaults.Pairs,
            Coverage = _simulator.HasFailed
                ? CheckCoverage.None.With(VerdictsOf(toCheck).Select(verdict => verdict with { Excuse = Excuses.Aborted }))
                : CheckCoverage.Of(toCheck, _monitors.CopyCounts).With(VerdictsOf(toCheck)),
        };
    }

    private IEnumerable<CheckVerdict> VerdictsOf(CheckedRun run) =>
    [
        .. AllCheckers.VerdictsOf(run),
        .. Monitors.Select(monitor => new CheckVerdict(monitor.GetType().Name, monitor.Excuse)),
        .. TransactionMonitor.CheckNames.Select(name => new CheckVerdict(name, _transactions is null ? Excuses.NoTransactions : null)),
        new(nameof(PatchesAreExact), _transactions is { HasAppliedPatch: true } ? null : "no applied patches"),
        new(
            nameof(DeletesAndRenewalsAreOrdered),
            _transactions?.SessionClients.History.Any(DeletesAndRenewalsAreOrdered.IsJudged) == true ? null : "no ordered writes"),
        new(nameof(BackupsAreConsistent), _backups is null ? "no backups" : _backups.Excuse),
        .. _progress.Verdicts,
    ];

    private string DescribeMembership() =>
        _cluster.IsRingStable && _operator.IsDone ? "" : string.Join(" ", _cluster.Nodes.Where(node => node.IsUp).Select(DescribeView));

    private static string DescribeView(SimulatedNode node)
    {
        var view = node.Engine!.Membership.Current;
        var members =
            view.Members.Values.Select(
                member => $"{member.NodeId} {member.State}/{member.RingChangePhase} {member.Incarnation}.{member.Version}");
        return $"[{node.NodeId} at epoch {view.RingEpoch}, not serving: {node.Engine.NotServingReason}, "
            + $"waits for: {node.Engine.Admin.RingChangeWaitReason}, sees {string.Join(", ", members)}]";
    }

    private List<string> Differences(string moment)
    {
        var snapshot = _auditor.SnapshotDisks(moment);
        return [.. ReplicasAreEqual.Check(ToCheckedRun(), snapshot).Concat(HintsAreDrained.Check(snapshot)).Take(1)];
    }

    private CheckedRun ToCheckedRun() => new()
    {
        History = _history.Entries,
        OtherDeletes =
            [.. _progress.Deletes, .. _transactions?.AllClients.SelectMany(each => each.Deletes) ?? [], .. _backups?.Writer.Deletes ?? []],
        Snapshots = _snapshots,
        PrimariesOf = key => _cluster.View.PreferenceListOf(key).ReplicaIds,
        PartitionOf = _cluster.View.Settings.Space.PartitionOf,
        UsesStrictQuorums = !_options.Engine.SloppyQuorum,
        NetworkQuietSince = _quietSince,
        Registers = _monitors.Registers.Log,
        MaxClockLagMs = _faults.MaxClockLagMs,
        Restored = _monitors.Restores.State,
        DisksReplaced = _cluster.NodesIncludingRetired.Sum(node => node.DisksReplaced) + (_cluster.IsDiskDestroyed ? 1 : 0),
        StorageGenerationsStarted = _cluster.NodesIncludingRetired.Sum(node => node.Disk.StorageGenerationsStarted),
        LostOnlyRemovedMembersDisk = _options.Aim == RunAim.TakenOut,
        Quorum = _options.Quorum,
        RingChangeCount = _operator.Counts.Values.Sum(),
        MayIsolateNodes = _options.LongPartition is not null || (_options.Faults.MayIsolateNodes && !IsIsolationHarmless),
        Listings = _lister.Listings,
        Mirrors = _mirrors.Log,
        StoredRecordHistory = _mirrors.States,
        MirrorGuarantee = _options.Mirrors?.Guarantee ?? MirrorGuarantee.Convergence,
        IdleNodes = _idleNodes,
        StoppedNodes = _stoppedNodes,
        MessagesInFlight = _cluster.Network.MessagesInFlight,
        MaxIdleEvents = EngineUnderTest.MaxIdleEvents(_cluster.Nodes.Count),
    };

    /// <summary>
    /// Whether isolated nodes cannot cause stale reads even with sloppy quorums. That holds if only one node is paused at a time, so that
    /// every quorum includes a node that rejects a stale ring view.
    /// </summary>
    private bool IsIsolationHarmless => _options.Faults is { PausesOneNodeAtATime: true, Kinds: [FaultKind.Pause] }
        && _options is { Quorum: { ReadQuorum: > 1, WriteQuorum: > 1 }, Clients.QuorumOverrideProbability: 0 };

    private bool Require(bool met, string otherwise)
    {
        if (!met && !_simulator.HasFailed)
        {
            _violations.Add(otherwise);
        }

        return met;
    }
}
