using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Copies a partition's receipts after its records and registers. A new replica replaces the source in majorities, so without them a
/// retry could be executed twice.
/// </summary>
internal sealed class ReceiptTransfer(NodeContext node, Registers registers, ReplicaClient replicas)
{
    private static readonly TimeSpan PullTimeout = TimeSpan.FromSeconds(10);

    // The next request of each interrupted copy. A busy partition has hundreds of pages, and might never finish if it had to start over.
    private readonly ConcurrentDictionary<(ulong Epoch, int Partition, string SourceId, ulong Life), PullReceipts> _resumeWith = [];

    /// <summary>Reads one page for a peer.</summary>
    /// <exception cref="StoreException">The receipts cannot be read.</exception>
    internal async Task<PeerAnswer> ReadAsync(PullReceipts request, CancellationToken cancellationToken)
    {
        if (request.Partition < 0 || request.Partition >= node.Space.Count)
        {
            return new PeerFailure(PeerFailureKind.Refused, "Unknown partition.");
        }

        var (first, last) = node.Space.PositionsOf(request.Partition);
        var after = new ReceiptKey(Math.Max(first, request.AfterPosition), request.AfterRequestId);
        var limit = node.Options.Paxos.ReceiptsPerPage;
        var page = await registers.Receipts.ReadPageAsync(after, last, limit, cancellationToken);
        return new ReceiptsPulled(
            [.. page.Select(static row => KeyValuePair.Create(row.Position, row.Receipt))], IsLast: page.Count < limit);
    }

    /// <summary>Copies all pages from a peer.</summary>
    /// <returns>False if the copy must be retried.</returns>
    /// <exception cref="StoreException">The receipts cannot be stored.</exception>
    internal async Task<bool> PullAsync(
        ClusterView view, string sourceId, int partition, BackgroundThrottle throttle, CancellationToken stopping)
    {
        foreach (var obsolete in _resumeWith.Keys.Where(interrupted => interrupted.Epoch != view.Epoch))
        {
            _resumeWith.TryRemove(obsolete, out _);
        }

        var copy = (view.Epoch, partition, sourceId, view.Members.GetValueOrDefault(sourceId)?.Life ?? 0);
        var request = _resumeWith.GetValueOrDefault(copy) ?? new PullReceipts(partition, AfterPosition: 0, AfterRequestId: 0);
        while (true)
        {
            var started = node.Time.GetTimestamp();
            var response = await replicas.AskAsync(view, sourceId, request, Deadline.After(PullTimeout, node.Time), stopping);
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

            if (page.IsLast)
            {
                _resumeWith.TryRemove(copy, out _);
                return true;
            }

            request = request with { AfterPosition = page.Receipts[^1].Key, AfterRequestId = page.Receipts[^1].Value.RequestId };
            _resumeWith[copy] = request;
            await throttle.RestAfterAsync(started, stopping, node.Foreground.Slowdown);
        }
    }
}
