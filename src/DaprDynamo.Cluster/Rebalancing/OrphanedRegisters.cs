using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Lets go of what the node has promised and accepted for keys that are no longer its own to keep. Whoever keeps them now has taken it in from a
/// majority of the former owners. Only where a copy is incomplete may this node be the one that completes it: so nothing goes before every member
/// has said that it has all it needs.
/// </summary>
internal sealed class OrphanedRegisters(NodeContext node, LocalReplica local, ReplicaClient replicas)
{
    /// <summary>Drops the registers of a partition whose records are gone.</summary>
    internal async Task LetGoAsync(ClusterView view, int partition, BackgroundThrottle throttle, CancellationToken stopping)
    {
        var limit = node.Options.Capacity.PageRecords;
        Key? after = null;
        while (view.Present.All(nodeId => nodeId == node.SelfId || HasAllItNeeds(view, nodeId)))
        {
            var started = node.Time.GetTimestamp();
            var page = await local.Registers.ReadPageAsync(partition, after, limit, stopping);
            if (page.Count > 0)
            {
                await local.Registers.RaiseDroppedUpToAsync(page.Max(static pair => pair.Value?.Promised.Number ?? 0));
                await Task.WhenAll(page.Select(pair => local.Records.RemoveWithRegisterAsync(
                    pair.Key, held => held.Record is null && node.Members.Current.Epoch == view.Epoch).AsTask()));
                await throttle.RestAfterAsync(started, stopping);
            }

            if (page.Count < limit)
            {
                return;
            }

            after = page[^1].Key;
        }
    }

    /// <summary>Whether a member has said, by the same ring, that it copies nothing and lacks nothing.</summary>
    private bool HasAllItNeeds(ClusterView view, string nodeId) => !replicas.Detector.IsSuspect(nodeId)
        && replicas.Statuses[nodeId] is { IncompletePartitions: 0, Transfer.PartitionsTotal: 0 } status && status.SettledEpoch >= view.Epoch;
}
