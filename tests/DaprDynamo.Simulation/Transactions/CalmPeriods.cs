using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>Samples the faults themselves, not the nodes' opinions, to tell when a node has no reason to doubt a key's majority.</summary>
internal sealed class CalmPeriods(Simulator simulator, SimulatedCluster cluster, RunOptions run)
{
    /// <summary>Suspicions and reports of a full disk end within this time.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(8);

    /// <summary>A node that starts before its peers suspects them until the next heartbeat, and that precedes the first sample.</summary>
    private readonly TimeSpan _startupEndsAt = TimeSpan.FromMilliseconds(1.5 * run.Engine.HeartbeatIntervalMs);

    private readonly Dictionary<string, TimeSpan> _faultyAt = [];
    private TimeSpan _allFaultyAt = TimeSpan.MinValue;

    /// <summary>Samples as often as the shortest fault lasts, until the condition fails.</summary>
    internal void SampleWhile(Func<bool> isNeeded)
    {
        var hasLostData = cluster.IsDiskDestroyed || run.Restore is not null;
        if (hasLostData || !cluster.Network.Conditions.IsFaultless(run.Network) || cluster.View.Ring.IsChanging)
        {
            _allFaultyAt = simulator.Now;
        }

        foreach (var node in cluster.Nodes.Where(node => !IsHealthy(node)))
        {
            _faultyAt[node.NodeId] = simulator.Now;
        }

        if (isNeeded())
        {
            simulator.Schedule(Faults.FaultInjector.MinDuration, null, () => SampleWhile(isNeeded));
        }
    }

    /// <summary>Returns whether a node, the network and a majority of a key's replicas have been free of faults since a time.</summary>
    internal bool HasHealthyMajority(SimulatedNode node, Key key, TimeSpan since)
    {
        var calmSince = since - RecoveryTime;
        return since > _startupEndsAt && _allFaultyAt < calmSince
            && IsCalm(node.NodeId) && Majority.IsReachedBy(cluster.View.WriteGroupsOf(key), IsCalm);

        bool IsCalm(string nodeId) =>
            cluster.Find(nodeId) is { } found && IsHealthy(found) && _faultyAt.GetValueOrDefault(nodeId, TimeSpan.MinValue) < calmSince;
    }

    private static bool IsHealthy(SimulatedNode node) => node is
    {
        Engine.NotServingReason: null,
        Process.IsPaused: false,
        Disk: { IsFull: false, IsStalled: false, AreWritesFailing: false, ExtraLatency.Ticks: 0 },
    };
}
