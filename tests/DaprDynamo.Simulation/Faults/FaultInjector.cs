using DaprDynamo.Cluster.Messages;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Faults;

/// <summary>Injects random, possibly overlapping faults into a cluster until <see cref="HealAll"/> is called.</summary>
internal sealed class FaultInjector(
    Simulator simulator,
    SimulatedCluster cluster,
    RestoreInjector restores,
    FaultOptions options,
    WorkloadBudget work,
    Random random)
{
    internal static readonly TimeSpan MinDuration = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromSeconds(15);

    /// <summary>The time that a paused node needs, after it resumes, to learn of the ring changes that it missed.</summary>
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan MaxLiveSnapshotAge = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan MaxClockJump = TimeSpan.FromMinutes(10);

    /// <summary>The maximum duration of an injected disk stall: about twice as long as a node takes to detect one.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(9);

    private static readonly TimeSpan MeanCloneLifetime = TimeSpan.FromSeconds(4);

    private readonly CloneInjector _clones = new(simulator, cluster, random);
    private bool _isStopped;
    private bool _failsRequestsByType = true;
    private SimulatedNode? _skewedNode;
    private TimeSpan _nextPauseAllowedAt;

    internal FaultCounts Counts { get; } = new();

    /// <summary>The furthest that <see cref="FaultKind.ClockSkew"/> has set a clock behind.</summary>
    internal long MaxClockLagMs { get; private set; }

    internal void Start()
    {
        cluster.Network.Conditions.IsUnreliable = options.IsNetworkUnreliable;
        ScheduleNext();
        _clones.Start();
        if (options.StartsClones)
        {
            ScheduleNextClone();
        }
    }

    /// <summary>
    /// Stops injecting faults, starts all nodes, and restores the network and the disks. The nodes must repair corrupt data themselves.
    /// </summary>
    internal void HealAll()
    {
        cluster.Network.Conditions.HasStragglers = true;
        Heal(cluster.Nodes);
    }

    /// <summary>Stops injecting faults, and keeps those in progress from ending, except for the restarts that are scheduled.</summary>
    internal void Stop()
    {
        _isStopped = true;
        _clones.StopClone();
    }

    /// <summary>
    /// Ends the faults that let a link deliver one round of Paxos and lose the next, against which a retry is the only remedy. Cuts,
    /// one-way blocks and blocked heartbeats remain.
    /// </summary>
    internal void EndPartialMessageLoss()
    {
        _failsRequestsByType = false;
        cluster.Network.Conditions.EndRandomFaults();
    }

    /// <summary>Stops injecting faults, restores the network, and heals only the given nodes.</summary>
    internal void Heal(IEnumerable<SimulatedNode> nodes)
    {
        Stop();
        cluster.Network.Conditions.Heal();
        foreach (var node in nodes)
        {
            node.Disk.IsFull = false;
            node.Disk.ExtraLatency = TimeSpan.Zero;
            node.Disk.IsStalled = false;
            node.Disk.AreWritesFailing = false;
            node.Disk.OnNextWriteQueued = null;
            node.Process?.Resume();
            node.Start();
        }
    }

    private void ScheduleNext()
    {
        if (options.Kinds.Count > 0)
        {
            simulator.Schedule(work.RemainingPause + random.Exponential(options.Interval), null, () =>
            {
                if (!_isStopped)
                {
                    TryInject(random.Pick(options.Kinds), random.Pick(cluster.Nodes), duration: null);
                    ScheduleNext();
                }
            });
        }
    }

    private void ScheduleNextClone() => simulator.Schedule(work.RemainingPause + random.Exponential(MeanCloneLifetime), null, () =>
    {
        if (!_isStopped)
        {
            TryInject(FaultKind.Clone, random.Pick(cluster.Nodes), duration: null);
            ScheduleNextClone();
        }
    });

    /// <summary>Injects one fault now.</summary>
    /// <param name="kind">The kind of fault.</param>
    /// <param name="node">The victim, if the kind has a single one.</param>
    /// <param name="duration">How long the fault lasts; null for a random time.</param>
    /// <returns>False if the fault is not possible in the cluster's current state.</returns>
    internal bool TryInject(FaultKind kind, SimulatedNode node, TimeSpan? duration)
    {
        var isApplied = TryApply(kind, node, duration);
        if (!isApplied)
        {
            return false;
        }

        Counts.Add(kind);
        simulator.Digest.Add(simulator.NowTicks);
        simulator.Digest.Add((int)kind);
        simulator.Digest.Add(node.NodeId);
        simulator.Trace.Write(simulator.NowTicks, "fault", $"{kind} ({node.NodeId})");
        return true;
    }

    private bool TryApply(FaultKind kind, SimulatedNode node, TimeSpan? duration)
    {
        switch (kind)
        {
            case FaultKind.Crash:
                return TryCrash([node], duration);
            case FaultKind.GracefulRestart when node.IsUp:
                node.StopGracefully(() => node.StartAfter(duration ?? PickDuration()));
                return true;
            case FaultKind.CrashSeveral:
                return TryCrash([.. cluster.Nodes.Where(_ => random.Chance(0.5))], duration);
            case FaultKind.CrashAll:
                return TryCrash(cluster.Nodes, duration);
            case FaultKind.CrashWhileWriting:
                // Crash the node while its next write waits for a disk sync, because a crash at a random moment rarely finds a write in
                // progress.
                node.Disk.OnNextWriteQueued = () => simulator.Schedule(
                    random.Between(TimeSpan.Zero, node.Disk.Options.MaxSyncDelay + node.Disk.Options.MaxReadDelay),
                    null,
                    () => CrashUnlessStopped(node));
                return true;
            case FaultKind.DiskLost when !cluster.IsDiskDestroyed:
                cluster.IsDiskDestroyed = true;
                node.LoseDisk();
                node.StartAfter(duration ?? PickDuration());
                return true;
            case FaultKind.BitRot when !cluster.IsDiskDestroyed:
                cluster.IsDiskDestroyed = CorruptionInjector.TryInject(node.Disk, cluster, random);
                return cluster.IsDiskDestroyed;
            case FaultKind.OlderCopy when !cluster.IsDiskDestroyed:
                return TryCrash([node], duration) && ScheduleRollback(node, options.MaxDuration * 5);
            case FaultKind.RunningCopy when !cluster.IsDiskDestroyed:
                return ScheduleRollback(node, MaxLiveSnapshotAge);
            case FaultKind.DiskFull:
                node.Disk.IsFull = true;
                ScheduleUndo(duration, () => node.Disk.IsFull = false);
                return true;
            case FaultKind.DiskSlow:
                node.Disk.ExtraLatency = random.BetweenMs(5, 400);
                ScheduleUndo(duration, () => node.Disk.ExtraLatency = TimeSpan.Zero);
                return true;
            case FaultKind.DiskStalls:
                node.Disk.IsStalled = true;
                simulator.Schedule(random.Between(TimeSpan.Zero, MaxStall), null, () => node.Disk.IsStalled = false);
                return true;
            case FaultKind.DiskFails:
                node.Disk.AreWritesFailing = true;
                ScheduleUndo(duration, () => node.Disk.AreWritesFailing = false);
                return true;
            case FaultKind.CutBothWays:
            case FaultKind.CutOneWay:
                return TryPartition(oneWay: kind == FaultKind.CutOneWay, duration);
            case FaultKind.CutSomeLines:
                return TryPartitionPartially(node, duration);
            case FaultKind.LossyNetwork:
                cluster.Network.Conditions.IsUnreliable = true;
                cluster.Network.Conditions.ExtraLossProbability = random.NextDouble() * 0.5;
                ScheduleUndo(duration, () => cluster.Network.Conditions.ExtraLossProbability = 0);
                return true;
            case FaultKind.SlowNode:
                ScheduleUndo(duration, cluster.Network.Conditions.AddLatency(node.NodeId, random.BetweenMs(5, 800)));
                return true;
            case FaultKind.ClockJump:
                node.WallClock.Skew += random.Between(-MaxClockJump, MaxClockJump);
                return true;
            case FaultKind.Pause
                when node.Process is { IsPaused: false } process && (!options.PausesOneNodeAtATime || simulator.Now >= _nextPauseAllowedAt):
                process.Pause();
                _nextPauseAllowedAt = TimeSpan.MaxValue;
                ScheduleUndo(duration, () =>
                {
                    process.Resume();
                    _nextPauseAllowedAt = simulator.Now + CatchUpTime;
                });
                return true;
            case FaultKind.RequestsFail or FaultKind.SomeRequestsFail or FaultKind.GossipFails:
                ScheduleUndo(duration, FailRequests(kind, node.NodeId));
                return true;
            case FaultKind.CutOff:
                CutOff(node.NodeId, duration ?? PickDuration());
                return true;
            case FaultKind.ClockSkew when _skewedNode is null || _skewedNode == node:
                _skewedNode = node;
                node.WallClock.Skew = random.Between(TimeSpan.FromSeconds(1), MaxClockSkew) * random.Pick([-1, 1]);
                MaxClockLagMs = Math.Max(MaxClockLagMs, -(long)node.WallClock.Skew.TotalMilliseconds);
                simulator.Trace.Write(simulator.NowTicks, node.NodeId, $"has a clock skew of {node.WallClock.Skew.TotalSeconds:F3} s");
                return true;
            case FaultKind.Snapshot:
                return restores.TryTakeSnapshot(node);
            case FaultKind.Restore:
                return restores.TryRestore();
            case FaultKind.Clone when node.Engine is { NotReadyReason: null }:
                _clones.StartCloneOf(node);
                return true;
            default:
                return false;
        }
    }

    /// <returns>An action that ends the fault.</returns>
    private Action FailRequests(FaultKind kind, string nodeId)
    {
        var isFailingByType = new Dictionary<Type, bool>();
        return cluster.Network.Conditions.Block(
            (from, to, request) => kind switch
            {
                FaultKind.RequestsFail => from == nodeId,
                FaultKind.GossipFails => (from == nodeId || to == nodeId) && request is Ping or SyncMembers,
                _ => _failsRequestsByType && (from == nodeId || to == nodeId) && IsFailing(request.GetType()),
            },
            isUnreachable: kind == FaultKind.GossipFails || random.Chance(0.5));

        bool IsFailing(Type type)
        {
            isFailingByType.TryAdd(type, random.Chance(0.5));
            return isFailingByType[type];
        }
    }

    private void CutOff(string nodeId, TimeSpan duration)
    {
        var earlyPeerIds = cluster.Nodes.Where(_ => random.Chance(0.5)).Select(node => node.NodeId).ToHashSet(StringComparer.Ordinal);
        ScheduleUndo(duration / 5, BlockLinks((_, _) => true));
        ScheduleUndo(duration, BlockLinks((peerId, request) => request is SyncMembers || !earlyPeerIds.Contains(peerId)));

        Action BlockLinks(Func<string, PeerRequest, bool> matches) => cluster.Network.Conditions.Block(
            (from, to, request) => (from == nodeId && matches(to, request)) || (to == nodeId && matches(from, request)),
            isUnreachable: true);
    }

    private void CrashUnlessStopped(SimulatedNode node)
    {
        if (!_isStopped)
        {
            TryCrash([node], duration: null);
        }
    }

    private bool TryCrash(IReadOnlyList<SimulatedNode> nodes, TimeSpan? duration)
    {
        var running = nodes.Where(node => node.Process is not null).ToList();
        foreach (var node in running)
        {
            node.Crash();
            node.StartAfter(duration ?? PickDuration());
        }

        return running.Count > 0;
    }

    /// <summary>Takes a snapshot of a node's disk, and schedules a rollback to it.</summary>
    private bool ScheduleRollback(SimulatedNode node, TimeSpan maxAge)
    {
        var copy = node.Disk.TakeSnapshot();
        simulator.Schedule(random.Between(TimeSpan.Zero, maxAge), null, () =>
        {
            if (!_isStopped && !cluster.IsDiskDestroyed && cluster.Nodes.Contains(node))
            {
                cluster.IsDiskDestroyed = true;
                node.RestoreDisk(copy);
                node.StartAfter(PickDuration());
            }
        });
        return true;
    }

    private bool TryPartition(bool oneWay, TimeSpan? duration)
    {
        var all = cluster.Nodes.Select(node => node.NodeId).ToList();
        var some = all.Where(_ => random.Chance(0.5)).ToHashSet(StringComparer.Ordinal);
        var others = all.Where(nodeId => !some.Contains(nodeId)).ToHashSet(StringComparer.Ordinal);
        if (some.Count == 0 || others.Count == 0)
        {
            return false;
        }

        ScheduleUndo(duration, cluster.Network.Conditions.Cut(some, others));
        if (!oneWay)
        {
            ScheduleUndo(duration, cluster.Network.Conditions.Cut(others, some));
        }

        return true;
    }

    private bool TryPartitionPartially(SimulatedNode node, TimeSpan? duration)
    {
        var one = new HashSet<string>(StringComparer.Ordinal) { node.NodeId };
        var some = cluster.Nodes.Where(other => other != node && random.Chance(0.4)).Select(other => other.NodeId)
            .ToHashSet(StringComparer.Ordinal);
        var there = cluster.Network.Conditions.Cut(one, some);
        var back = cluster.Network.Conditions.Cut(some, one);
        ScheduleUndo(duration, () =>
        {
            there();
            back();
        });
        return some.Count > 0;
    }

    private TimeSpan PickDuration() => random.Between(MinDuration, options.MaxDuration);

    private void ScheduleUndo(TimeSpan? duration, Action undo) => simulator.Schedule(duration ?? PickDuration(), null, () =>
    {
        if (!_isStopped)
        {
            undo();
        }
    });
}
