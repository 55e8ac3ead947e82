using System.Collections.Concurrent;
using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Copies a partition's receipts (the stored outcomes of idempotent writes) after its records and Paxos registers. A new replica takes the
/// old one's place in majorities, so without the receipts a retried write could be executed twice.
/// </summary>
internal sealed class ReceiptTransfer(NodeContext node, RegisterStore registers, ReplicaClient replicas)
{
    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(10);

    // For each interrupted transfer of receipts, the request with which it resumes. A busy partition has hundreds of pages, and might never
    // finish if it had to start over.
    private readonly ConcurrentDictionary<(ulong Epoch, int Partition, string SourceId, ulong DiskGeneration), PullReceipts>
        _resumeRequests = [];

    /// <summary>
    /// Reads one page of a partition's receipts (outcomes of idempotent writes) for a peer that is copying the partition.
    /// </summary>
    /// <exception cref="StoreException">The receipts cannot be read.</exception>
    internal async Task<PeerResponse> ReadAsync(PullReceipts request, CancellationToken cancellationToken)
    {
        if (request.Partition < 0 || request.Partition >= node.Space.Count)
        {
            return new PeerFailure(PeerFailureKind.Refused, "Unknown partition.");
        }

        var (first, last) = node.Space.RingPositionRangeOf(request.Partition);
        var after = new ReceiptKey(Math.Max(first, request.AfterPosition), request.AfterRequestId);
        var limit = node.Options.Paxos.ReceiptsPerPage;
        var page = await registers.Receipts.ReadPageAsync(after, last, limit, cancellationToken);
        return new ReceiptsPulled(
            [.. page.Select(static row => KeyValuePair.Create(row.Position, row.Receipt))], IsLastPage: page.Count < limit);
    }

    /// <summary>Stores a page of receipts (outcomes of idempotent writes) that a peer has pushed.</summary>
    /// <exception cref="StoreException">The receipts cannot be stored.</exception>
    internal async Task<PeerResponse> StoreAsync(PushReceipts request, CancellationToken cancellationToken)
    {
        await registers.AddReceiptsAsync(request.Receipts, cancellationToken);
        return ReplicaMerged.Instance;
    }

    /// <summary>
    /// Sends all receipts (outcomes of idempotent writes) of a partition to its remaining replicas. This is needed when the cluster shrinks
    /// and the partition gets no new replica that would pull the receipts. Without it, a receipt that the remaining replicas had missed
    /// would be lost.
    /// </summary>
    /// <returns>False if the push did not complete and must be retried.</returns>
    /// <exception cref="StoreException">The receipts cannot be read.</exception>
    internal async Task<bool> PushAsync(
        ClusterView view, int partition, ImmutableArray<string> replicaIds, BackgroundThrottle throttle, CancellationToken stopping)
    {
        DropOutdatedResumePoints(view);
        var copy = (view.RingEpoch, partition, node.SelfId, DiskGeneration: 0UL);
        var next = _resumeRequests.GetValueOrDefault(copy) ?? new PullReceipts(partition, AfterPosition: 0, AfterRequestId: 0);
        while (true)
        {
            var started = node.Time.GetTimestamp();
            if (await ReadAsync(next, stopping) is not ReceiptsPulled { Receipts: [.., var last] } page)
            {
                _resumeRequests.TryRemove(copy, out _);
                return true;
            }

            foreach (var replicaId in replicaIds.Where(replicaId => view.Members[replicaId].NewestSupportedFeature >= Feature.Receipts))
            {
                var deadline = Deadline.After(PageTimeout, node.Time);
                var response = await replicas.RequestAsync(view, replicaId, new PushReceipts(page.Receipts), deadline, stopping);
                if (response is not ReplicaMerged)
                {
                    return false;
                }
            }

            next = next with { AfterPosition = last.Key, AfterRequestId = last.Value.RequestId };
            _resumeRequests[copy] = next;
            await throttle.PauseAfterStepAsync(started, stopping, node.ClientLatency.BackgroundSlowdownFactor);
        }
    }

    /// <summary>Copies all receipts (outcomes of idempotent writes) of a partition from a peer, page by page.</summary>
    /// <returns>False if the copy must be retried.</returns>
    /// <exception cref="StoreException">The receipts cannot be stored.</exception>
    internal async Task<bool> PullAsync(
        ClusterView view, string sourceId, int partition, BackgroundThrottle throttle, CancellationToken stopping)
    {
        DropOutdatedResumePoints(view);
        var copy = (view.RingEpoch, partition, sourceId, view.Members.GetValueOrDefault(sourceId)?.DiskGeneration ?? 0);
        var request = _resumeRequests.GetValueOrDefault(copy) ?? new PullReceipts(partition, AfterPosition: 0, AfterRequestId: 0);
        while (true)
        {
            var started = node.Time.GetTimestamp();
            var response = await replicas.RequestAsync(view, sourceId, request, Deadline.After(PageTimeout, node.Time), stopping);
            if (response is not ReceiptsPulled page)
            {
                return false;
            }

            try
            {
                await registers.AddReceiptsAsync(page.Receipts, stopping);
            }
            catch (StoreBusyException)
            {
                return false;
            }

            if (page.IsLastPage)
            {
                _resumeRequests.TryRemove(copy, out _);
                return true;
            }

            request = request with { AfterPosition = page.Receipts[^1].Key, AfterRequestId = page.Receipts[^1].Value.RequestId };
            _resumeRequests[copy] = request;
            await throttle.PauseAfterStepAsync(started, stopping, node.ClientLatency.BackgroundSlowdownFactor);
        }
    }

    private void DropOutdatedResumePoints(ClusterView view)
    {
        foreach (var obsolete in _resumeRequests.Keys.Where(interrupted => interrupted.Epoch != view.RingEpoch))
        {
            _resumeRequests.TryRemove(obsolete, out _);
        }
    }
}
