using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transfers;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Completes this node's copies of partitions that may lack writes, because too many previous owners were down when they were copied (see
/// <see cref="CopySources"/>). It pulls from those owners when they return. An owner may be permanently lost, or may lack writes itself, so
/// a copy also counts as complete once the node has pulled from every member.
/// </summary>
internal sealed class IncompleteCopyRepair(NodeContext node, FailureDetector detector, KeyStateTransfer transfer)
{
    private const string AlertName = "incomplete copies";
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    // The result and time of the latest pull of each partition from each member. It is cleared when the ring epoch changes, because a ring
    // change can move data to a member that was already pulled from.
    private readonly ConcurrentDictionary<(int Partition, string NodeId), (PullResult Result, long At)> _lastPulls = [];
    private ulong _ringEpochOfLastPulls;

    /// <summary>
    /// Pulls each partition whose local copy may lack writes from the members that respond, as many at a time as in a join. Call it
    /// periodically while no ring change is in progress.
    /// </summary>
    internal async Task RepairIncompleteCopiesAsync(ClusterView view, CancellationToken stopping)
    {
        if (_ringEpochOfLastPulls != view.RingEpoch)
        {
            _ringEpochOfLastPulls = view.RingEpoch;
            _lastPulls.Clear();
        }

        var copies = node.Recovery.GetIncompleteCopies(view).TakeWhile(_ => node.Members.Current.RingEpoch == view.RingEpoch);
        await Workers.ForEachAsync(copies, node.Options.MaxTransfers, async copy =>
        {
            var updated = await PullMissingSourcesAsync(view, copy.Key, copy.Value, stopping);
            await node.Recovery.SaveTransferAsync(task => task.WithSources(copy.Key, updated));
        });
        if (node.Recovery.GetIncompleteCopies(view) is { Count: > 0 and var incompleteCount })
        {
            var awaited = node.Recovery.GetOwnersStillToCopyFrom(view) is { IsEmpty: false } owners
                ? string.Join(" or ", owners)
                : "all members";
            node.Alerts.Warn(
                AlertName,
                $"{node.SelfId} may be missing older writes in {incompleteCount} partitions, "
                + "because some replicas were down when it copied those "
                + $"partitions. The node is waiting for {awaited} to return. Replace or remove any member that is permanently lost.");
        }
        else
        {
            node.Alerts.Resolve(AlertName);
        }
    }

    private async Task<CopySources> PullMissingSourcesAsync(
        ClusterView view, int partition, CopySources sources, CancellationToken stopping)
    {
        var others = view.MemberIds.Remove(node.SelfId);
        var awaited = sources.PendingSourceIds(view.Members).ToList();

        // Choose the members from which to copy the incomplete partition. If no member is suspected to be down, use all of them, because
        // copying from every member always completes the partition. Otherwise use only the responsive previous owners whose data has not
        // been copied yet.
        var candidates = others.Any(detector.IsSuspect)
            ? awaited.Where(nodeId => !detector.IsSuspect(nodeId))
            : awaited.Union(others);
        foreach (var otherId in candidates)
        {
            var wasPulled = _lastPulls.TryGetValue((partition, otherId), out var last);
            if (wasPulled && (last.Result == PullResult.Complete || node.Time.GetElapsedTime(last.At) < RetryInterval))
            {
                continue;
            }

            // Note whether the other member's own copy of the partition was incomplete when this node last pulled from it. If so, end this
            // pull as soon as the member reports that again, because it has nothing new to offer until its copy is complete.
            var wasIncomplete = wasPulled && last.Result == PullResult.Incomplete;
            var (result, _) = await transfer.PullAsync(view, otherId, partition, stopping, stopIfIncomplete: wasIncomplete);
            _lastPulls[(partition, otherId)] = (result, node.Time.GetTimestamp());
            if (result == PullResult.Complete && awaited.Contains(otherId))
            {
                sources = sources.WithCompletedTransfersFrom(otherId);
                if (sources.HasEnoughCompletedTransfers)
                {
                    return sources;
                }
            }
        }

        return others.All(WasPulledFrom) ? CopySources.Complete : sources;

        bool WasPulledFrom(string nodeId) =>
            _lastPulls.TryGetValue((partition, nodeId), out var last) && last.Result is PullResult.Complete or PullResult.Incomplete;
    }
}
