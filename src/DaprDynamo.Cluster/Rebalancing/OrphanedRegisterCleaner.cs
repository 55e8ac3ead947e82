using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Deletes the Paxos registers of partitions that this node no longer owns. A new owner that has copied from a majority of the previous
/// owners has all the Paxos state that it needs. One that has copied from fewer may still need this node's registers, so nothing is deleted
/// until every member reports that all its copies are complete.
/// </summary>
internal sealed class OrphanedRegisterCleaner(
    NodeContext node, LocalRecords records, RegisterStore registers, FailureDetector detector, PeerStatusTable statuses)
{
    /// <summary>
    /// Deletes leftover Paxos state (registers) in a partition that this node no longer owns. A key's state is deleted only if its stored
    /// value has already been removed from this node.
    /// </summary>
    internal async Task DeleteOrphansAsync(ClusterView view, int partition, BackgroundThrottle throttle, CancellationToken stopping)
    {
        var limit = node.Options.Capacity.MaxRecordsPerPage;
        Key? after = null;
        while (view.MemberIds.All(nodeId => nodeId == node.SelfId || HasOnlyCompleteCopies(view, nodeId)))
        {
            var started = node.Time.GetTimestamp();
            var page = await registers.ReadPageAsync(partition, after, limit, stopping);
            if (page.Count == 0)
            {
                return;
            }

            await registers.RaiseHighestDroppedBallotAsync(page.Max(static pair => pair.Value?.PromisedBallot.Number ?? 0));
            await Task.WhenAll(page.Select(pair => records.RemoveWithRegisterAsync(
                pair.Key, held => held.Record is null && node.Members.Current.RingEpoch == view.RingEpoch).AsTask()));
            await throttle.PauseAfterStepAsync(started, stopping);
            after = page[^1].Key;
        }
    }

    /// <summary>
    /// Returns whether a member has reported, in the view's ring, that it is not copying any partition and that none of its copies
    /// may lack writes.
    /// </summary>
    private bool HasOnlyCompleteCopies(ClusterView view, string nodeId) => !detector.IsSuspect(nodeId)
        && statuses[nodeId] is { IncompletePartitionCount: 0, Transfer.PartitionsTotal: 0 } status
        && view.IsConfirmedBy(status);
}
