using DaprDynamo.Cluster.Membership;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;
using DaprDynamo.Storage;

namespace DaprDynamo.Simulation.Faults;

/// <summary>
/// Restores one, several or all nodes from snapshots of different ages, once per run, and starts the nodes in a random order. Snapshots
/// and the restore have random times, but a protocol step can renew a snapshot or bring the restore forward.
/// </summary>
internal sealed class RestoreInjector(Simulator simulator, SimulatedCluster cluster, RestoreOptions? options, Random random)
{
    /// <summary>How long faults continue after the last start, so that they can hit the purge and the refill.</summary>
    private static readonly TimeSpan RefillTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan MaxWaitForReaping = TimeSpan.FromSeconds(30);

    private readonly Dictionary<SimulatedNode, MemoryRecordStore> _snapshots = [];
    private readonly Dictionary<SimulatedNode, ClusterView> _viewsInSnapshots = [];
    private List<SimulatedNode> _targets = [];
    private ScheduledEvent? _outage;
    private bool _hasRestored;
    private bool _isWaitingForReaping = options is { WaitsForReaping: true };

    /// <summary>Whether all nodes have started again, or the run has no restore.</summary>
    internal bool IsOver { get; private set; } = options is null;

    internal void Start()
    {
        if (options is null)
        {
            return;
        }

        var shuffled = cluster.Nodes.OrderBy(_ => random.Next()).ToList();
        if (options.OutageFrom is { } from)
        {
            _outage = simulator.Schedule(from, null, shuffled[^1].Crash);
        }

        _targets = shuffled[..options.Nodes];
        foreach (var node in _targets)
        {
            simulator.Schedule(random.Between(TimeSpan.Zero, options.Within), null, () => TryTakeSnapshot(node));
        }

        simulator.Schedule(options.Within, null, () => TryRestore());
        if (options.WaitsForReaping)
        {
            _targets.ForEach(WatchReaping);
            simulator.Schedule(options.Within + MaxWaitForReaping, null, EndWaitForReaping);
        }
    }

    /// <returns>False if the node is not going to be restored.</returns>
    internal bool TryTakeSnapshot(SimulatedNode node)
    {
        if (_hasRestored || !_targets.Contains(node))
        {
            return false;
        }

        _snapshots[node] = node.Disk.TakeSnapshot();
        _viewsInSnapshots[node] = node.LastView ?? cluster.InitialView;
        simulator.Trace.Write(simulator.NowTicks, "restore", $"snapshot of {node.NodeId}");
        return true;
    }

    /// <returns>False if a snapshot, the outage or the reaping is still to come, or the restore has already happened.</returns>
    internal bool TryRestore()
    {
        var isTooEarly = _snapshots.Count < _targets.Count || _outage is { IsFinished: false } || _isWaitingForReaping;
        if (options is null || _hasRestored || isTooEarly)
        {
            return false;
        }

        _hasRestored = true;
        cluster.IsDiskDestroyed = true;
        _targets.RemoveAll(cluster.RetiredNodes.Contains);
        foreach (var (index, node) in _targets.Index())
        {
            node.RestoreDisk(_snapshots[node], isDeclared: index < options.NodesWithFlag);
        }

        var stopped = cluster.Nodes.Where(node => node.Process is null || random.Chance(options.StopProbability)).ToList();
        var delay = TimeSpan.Zero;
        foreach (var node in stopped.OrderBy(_ => random.Next()))
        {
            node.Crash();
            node.StartAfter(delay);
            delay += random.Between(options.MaxStartGap / 2, options.MaxStartGap);
        }

        cluster.OnRestored?.Invoke(_targets, _targets.ConvertAll(node => _viewsInSnapshots[node]));
        simulator.Schedule(delay + RefillTime, null, () => IsOver = true);
        if (cluster.RetiredNodes.Count > 0)
        {
            List<string> retiredIds = [.. cluster.RetiredNodes.Select(node => node.NodeId)];
            simulator.Schedule(delay + RefillTime, null, () => RemoveRevivedMembers(retiredIds));
        }

        return true;
    }

    /// <summary>
    /// Follows the manual if the restore has erased all knowledge that a member is gone: once all nodes run and agree, it is removed again.
    /// </summary>
    private void RemoveRevivedMembers(List<string> retiredIds)
    {
        var view = cluster.View;
        var haveAgreed = cluster.Nodes.All(node => node.Engine?.Membership.Current.MembershipDigest == view.MembershipDigest);
        var revivedId = retiredIds.Find(view.MemberIds.Contains);
        if (haveAgreed && revivedId is null)
        {
            return;
        }

        if (haveAgreed)
        {
            // A forced removal does not wait for replicas that a later fault takes down, and says so. The checkers still judge the data.
            simulator.ExpectedErrorText = "because a member was removed by force";
            var node = random.Pick(cluster.Nodes);
            simulator.Schedule(TimeSpan.Zero, node.Process, () => _ = node.Engine?.Admin.RemoveAsync(revivedId!, isForced: true));
        }

        simulator.Schedule(RefillTime, null, () => RemoveRevivedMembers(retiredIds));
    }

    private void WatchReaping(SimulatedNode node) => node.Disk.RecordRemoved += (key, _) =>
    {
        if (_snapshots.TryGetValue(node, out var snapshot) && StoredPages.RecordOf(snapshot, key) is { Versions.IsLive: true })
        {
            simulator.Schedule(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)), null, EndWaitForReaping);
        }
    };

    private void EndWaitForReaping()
    {
        _isWaitingForReaping = false;
        TryRestore();
    }
}
