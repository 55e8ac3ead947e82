using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>
/// The CPU time and replication traffic of a cluster's nodes and sidecars. On a shared machine, CPU time is a more reliable measure than
/// throughput.
/// </summary>
/// <param name="Nodes">The CPU time of the nodes.</param>
/// <param name="Sidecars">The CPU time of the sidecars.</param>
/// <param name="Frames">The number of writes to peer links that carried replica operations.</param>
/// <param name="Operations">The number of replica operations in those writes.</param>
internal readonly record struct ClusterWork(TimeSpan Nodes, TimeSpan Sidecars, long Frames, long Operations)
{
    public static ClusterWork operator +(ClusterWork one, ClusterWork other) =>
        new(one.Nodes + other.Nodes, one.Sidecars + other.Sidecars, one.Frames + other.Frames, one.Operations + other.Operations);

    public static ClusterWork operator -(ClusterWork all, ClusterWork before) =>
        new(all.Nodes - before.Nodes, all.Sidecars - before.Sidecars, all.Frames - before.Frames, all.Operations - before.Operations);

    /// <summary>Reads the totals since the processes started.</summary>
    public static async Task<ClusterWork> ReadAsync(NodeCluster cluster)
    {
        var replication = (await Task.WhenAll(cluster.Nodes.Select(node => node.GetAsync<StatsResponse>("/admin/stats"))))
            .Select(stats => stats.Replication)
            .ToList();
        return new(
            cluster.ProcessorTime,
            Sum(cluster.Nodes.Select(node => node.Sidecar?.ProcessorTime ?? default)),
            replication.Sum(node => node.ReplicaBatches),
            replication.Sum(node => node.ReplicaRequests));
    }

    private static TimeSpan Sum(IEnumerable<TimeSpan> times) => times.Aggregate(TimeSpan.Zero, static (sum, time) => sum + time);
}
