using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Faults;

/// <summary>
/// Adds and removes machines during the workload, as a human operator would: starts a ring change, polls until it is complete, and repeats
/// the command if its node has crashed. Changes may overlap, and the cluster must serialize them.
/// </summary>
internal sealed class SimulatedOperator(Simulator simulator, SimulatedCluster cluster, RunOptions options, Random random)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan MeanCancellationDelay = TimeSpan.FromMilliseconds(80);

    private readonly List<Func<bool>> _openTasks = [];
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private readonly HashSet<SimulatedNode> _leavers = [];
    private int _startedChangeCount;
    private bool _isOver;

    /// <summary>The number of ring changes that were started, by kind.</summary>
    internal IReadOnlyDictionary<string, long> Counts => _counts;

    /// <summary>Whether all started ring changes are complete.</summary>
    internal bool IsDone => _openTasks.Count == 0;

    private int MinMembers => options.Changes.MinMembers ?? options.Quorum.Replicas;

    internal void Start()
    {
        if (options.Changes.Kinds.Count > 0)
        {
            ScheduleNext();
            simulator.Schedule(PollInterval, null, PollTasks);
        }
    }

    /// <summary>Starts no further ring changes, but keeps tracking those in progress.</summary>
    internal void StopStartingChanges() => _isOver = true;

    /// <summary>Asks a member to leave.</summary>
    /// <returns>False if too few members would remain, or it is already leaving.</returns>
    internal bool TryLeave(SimulatedNode leaver)
    {
        if (cluster.Nodes.Count(node => IsReady(node) && !_leavers.Contains(node)) <= MinMembers || _leavers.Contains(leaver))
        {
            return false;
        }

        _leavers.Add(leaver);
        var attempt = new LeaveAttempt(leaver);
        _openTasks.Add(() => AdvanceLeave(attempt));
        if (options.Changes.CancelProbability > 0 && random.Chance(options.Changes.CancelProbability))
        {
            ScheduleCancellation(attempt, waitsForCopying: random.Chance(0.8));
        }

        return true;
    }

    /// <summary>
    /// Wipes an isolated member's disk, and has the majority side of the network partition remove it from the ring. The member restarts
    /// without knowing of its removal, and its disk is wiped again once it learns of it.
    /// </summary>
    internal void RemoveWhileIsolated(SimulatedNode node)
    {
        _leavers.Add(node);
        node.LoseDisk();
        var isRemoved = false;
        _openTasks.Add(() =>
        {
            if (!isRemoved)
            {
                isRemoved = _isOver || AdvanceRemoval(node, mayRemove: true);
                if (isRemoved)
                {
                    node.StartAfter(random.Between(TimeSpan.Zero, options.Faults.MaxDuration));
                }
            }

            // Report this task as finished only when every node sees the removed member as rejoined and ready. Asking one node is not
            // enough: a node that was isolated together with the member may not know of the removal yet, and so still sees it as ready.
            return IsReady(node)
                && cluster.Nodes.All(
                    other => other.RecordOf(node) is { State: MemberState.Ready });
        });
    }

    private void ScheduleNext() => simulator.Schedule(random.Exponential(options.Changes.Interval), null, () =>
    {
        if (_isOver || _startedChangeCount >= options.Changes.MaxCount)
        {
            return;
        }

        var kind = random.Pick(options.Changes.Kinds);
        if (TryBegin(kind))
        {
            _startedChangeCount++;
            Count(kind.ToString());
            simulator.Digest.Add((int)kind);
            simulator.Trace.Write(simulator.NowTicks, "operator", $"{kind}");
        }

        ScheduleNext();
    });

    private void PollTasks()
    {
        _openTasks.RemoveAll(isDone => isDone());
        CountAppliedZoneChanges();
        foreach (var removed in cluster.Nodes.Where(NeedsEmptyDataDirectory))
        {
            removed.LoseDisk();
            removed.Start();
        }

        simulator.Schedule(PollInterval, null, PollTasks);
    }

    private bool TryBegin(OperatorAction kind)
    {
        var settled = cluster.Nodes.Where(node => IsReady(node) && !_leavers.Contains(node)).ToList();
        switch (kind)
        {
            case OperatorAction.Join when cluster.Nodes.Count < options.Changes.MaxMembers:
                Join(null);
                return true;
            case OperatorAction.JoinTwo when cluster.Nodes.Count + 1 < options.Changes.MaxMembers:
                Join(null);
                Join(null);
                return true;
            case OperatorAction.Leave when settled.Count > MinMembers:
                return TryLeave(random.Pick(settled));
            case OperatorAction.Remove or OperatorAction.Replace when settled.Count > options.Quorum.Replicas && !cluster.IsDiskDestroyed:
                cluster.IsDiskDestroyed = true;
                var dead = random.Pick(settled);
                cluster.Retire(dead);
                if (kind == OperatorAction.Replace)
                {
                    Join(dead.NodeId);
                }

                _openTasks.Add(() => AdvanceRemoval(dead, mayRemove: kind == OperatorAction.Remove));
                return true;
            case OperatorAction.Rebalance:
                RunOn(random.Pick(cluster.Nodes), StartRebalance);
                return true;
            case OperatorAction.ChangeZones:
                _openTasks.Add(AdvanceZoneChange);
                return true;
            default:
                return false;
        }
    }

    /// <summary>
    /// Repeats the command until the configured zones are applied. It then changes some machines' settings, which take effect if a fault
    /// restarts them. A restart of its own would exempt the run from the checks that allow no crash.
    /// </summary>
    /// <returns>True once no command follows.</returns>
    private bool AdvanceZoneChange()
    {
        var view = cluster.View;
        if (!_isOver && view.Ring.IsChanging)
        {
            return false;
        }

        if (!_isOver && view.PendingZones.CanBeApplied)
        {
            RunOn(random.Pick(cluster.Nodes), StartRebalance);
            return false;
        }

        foreach (var node in cluster.Nodes.Where(_ => random.Chance(0.5)))
        {
            node.Zone = ZoneChangeGenerator.PickZone(options.Changes, random);
        }

        return true;
    }

    private void CountAppliedZoneChanges()
    {
        var newestTable = cluster.View.Members.Values.Max(record => record.ZoneTable?.Number);
        if (newestTable is { } number)
        {
            _counts["ZonesApplied"] = (long)number;
        }
    }

    private void Join(string? replaces)
    {
        var node = cluster.Add(replaces);
        node.Start();
        _openTasks.Add(() => IsReady(node) || cluster.RetiredNodes.Contains(node));
    }

    /// <summary>Repeats the leave command until the member has left, and then retires its machine.</summary>
    /// <returns>True once the machine is retired, or the leave is cancelled.</returns>
    private bool AdvanceLeave(LeaveAttempt attempt)
    {
        var leaver = attempt.Leaver;
        if (attempt.IsCancelled)
        {
            // A second attempt must not rely on what the first has copied, so often start one immediately.
            _leavers.Remove(leaver);
            if (!_isOver && random.Chance(0.6))
            {
                simulator.Schedule(TimeSpan.Zero, null, () => TryLeave(leaver));
            }

            return true;
        }

        if (cluster.RetiredNodes.Contains(leaver))
        {
            return true;
        }

        if (leaver.IsUp && leaver.Engine!.Admin.HasLeftCluster)
        {
            cluster.Retire(leaver);
            return true;
        }

        // A paused node runs the command later, so check only then that it does not follow a cancellation.
        RunOn(leaver, node =>
        {
            if (!attempt.IsCancelled && attempt.CancellingProcess != node.Process)
            {
                node.Engine!.Admin.Leave();
            }
        });
        return false;
    }

    /// <summary>Cancels a leave at a random moment after it was requested, or after it has begun. That may be too late.</summary>
    private void ScheduleCancellation(LeaveAttempt attempt, bool waitsForCopying) =>
        simulator.Schedule(random.Exponential(MeanCancellationDelay), null, () =>
        {
            var leaver = attempt.Leaver;
            var isDue = leaver.IsUp
                && (waitsForCopying ? OwnRecordOf(leaver)?.State == MemberState.Leaving : leaver.Engine!.Admin.IsLeaveRequested);
            if (isDue && random.Chance(0.6))
            {
                RunOn(leaver, node => _ = CancelLeaveAsync(attempt));
            }
            else if (!_isOver && !cluster.RetiredNodes.Contains(leaver))
            {
                ScheduleCancellation(attempt, waitsForCopying);
            }
        });

    /// <summary>If the node rejects the command or crashes before it responds, the operator lets it leave after all.</summary>
    private async Task CancelLeaveAsync(LeaveAttempt attempt)
    {
        var leaver = attempt.Leaver;
        var wasCopying = OwnRecordOf(leaver)?.State == MemberState.Leaving;
        attempt.CancellingProcess = leaver.Process;
        Approval result;
        try
        {
            result = await leaver.Engine!.Admin.CancelLeaveAsync();
        }
        catch (StoreException failure)
        {
            result = Approval.Denied(failure.Message);
        }

        attempt.CancellingProcess = null;
        attempt.IsCancelled = !result.IsDenied;
        simulator.Trace.Write(simulator.NowTicks, "operator", $"{leaver.NodeId} on cancelling its leave: {result.Reason ?? "cancelled"}");
        Count((attempt.IsCancelled, wasCopying) switch
        {
            (false, _) => "LeaveNotCancelled",
            (true, true) => "LeaveCancelledWhileCopying",
            (true, false) => "LeaveCancelledWhileWaiting",
        });
    }

    private void Count(string name) => _counts[name] = _counts.GetValueOrDefault(name) + 1;

    private bool AdvanceRemoval(SimulatedNode dead, bool mayRemove)
    {
        var up = cluster.Nodes.Where(node => node.IsUp).ToList();
        if (up.Count > 0 && cluster.View.Members.TryGetValue(dead.NodeId, out var record) && !record.IsInCluster)
        {
            return true;
        }

        if (mayRemove && up.Count > 0 && cluster.View.Members[dead.NodeId] is { IsRemoved: false })
        {
            RunOn(random.Pick(up), node => _ = RemoveAsync(node, dead.NodeId));
        }

        return false;
    }

    /// <summary>Whether a node has learned that it was removed, and can rejoin only with an empty data directory.</summary>
    private static bool NeedsEmptyDataDirectory(SimulatedNode node) =>
        node.Engine?.NotServingReason?.Contains("with an empty data directory", StringComparison.Ordinal) == true;

    private static bool IsReady(SimulatedNode node) =>
        node.IsUp && OwnRecordOf(node) is { State: MemberState.Ready, RingChangePhase: ChangePhase.None };

    private static MemberRecord? OwnRecordOf(SimulatedNode node) => node.RecordOf(node);

    private void RunOn(SimulatedNode node, Action<SimulatedNode> what)
    {
        if (node.IsUp)
        {
            simulator.Schedule(TimeSpan.Zero, node.Process, () =>
            {
                if (node.IsUp)
                {
                    what(node);
                }
            });
        }
    }

    private async Task RemoveAsync(SimulatedNode node, string deadId)
    {
        var result = await node.Engine!.Admin.RemoveAsync(deadId, isForced: false);
        var outcome = result is RingChangeRejected rejected ? rejected.Reason : "begun";
        simulator.Trace.Write(simulator.NowTicks, "operator", $"{node.NodeId} on the removal of {deadId}: {outcome}");
    }

    /// <summary>Until the command reaches the member that leads the change, the ring still looks stable.</summary>
    private void StartRebalance(SimulatedNode node)
    {
        var process = node.Process;
        var command = RebalanceAsync(node);
        _openTasks.Add(() => command.IsCompleted || node.Process != process);
    }

    private async Task RebalanceAsync(SimulatedNode node)
    {
        var outcome = await node.Engine!.Admin.RebalanceAsync() switch
        {
            RingChangeStarted started => started.NodeId,
            RingChangeRejected rejected => rejected.Reason,
            _ => "even",
        };
        simulator.Trace.Write(simulator.NowTicks, "operator", $"{node.NodeId} on rebalancing: {outcome}");
    }

    private sealed class LeaveAttempt(SimulatedNode leaver)
    {
        internal SimulatedNode Leaver => leaver;

        /// <summary>The process that has yet to respond to a cancellation; null for none.</summary>
        internal SimulatedProcess? CancellingProcess { get; set; }

        internal bool IsCancelled { get; set; }
    }
}
