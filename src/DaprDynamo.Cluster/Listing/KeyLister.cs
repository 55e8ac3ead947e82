using System.Collections.Immutable;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Listing;

/// <summary>
/// Lists the first keys that this node stores in a range and a set of partitions. A page normally takes one scan of the store. Whenever
/// the listing stops (the page is full, the deadline has passed, or it has skipped too many keys), the result is complete up to some key,
/// and the next page can resume there.
/// </summary>
internal sealed class KeyLister(
    LocalRecords records, PendingProposals pending, RecoveryLedger recovery, PartitionSpace space, TimeProvider time,
    CapacityLimits limits)
{
    /// <summary>The maximum number of keys in a page.</summary>
    internal const int MaxKeysPerPage = 500;

    private static readonly PeerFailure TimedOut = new(PeerFailureKind.Overloaded, "The node could not scan its partitions in time.");

    internal async Task<PeerResponse> ListAsync(ListKeys request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (request.Limit is < 1 or > MaxKeysPerPage || request.Partitions.Any(partition => partition < 0 || partition >= space.Count))
        {
            return new PeerFailure(PeerFailureKind.Refused, "Unknown partitions, or too many keys requested.");
        }

        if (!request.Partitions.All(recovery.State.MayRead))
        {
            return new PeerFailure(PeerFailureKind.NotCopied, "The node lost its data and is still copying some of the partitions.");
        }

        if (deadline.HasPassed(time))
        {
            return TimedOut;
        }

        try
        {
            var pendingKeys = await pending.ListAsync(request.Partitions, cancellationToken);
            var response = await ScanAsync(request, deadline, cancellationToken);
            return response is KeysListed page && pendingKeys.Count > 0 ? AddPendingKeys(request, page, pendingKeys) : response;
        }
        catch (StoreException failure)
        {
            return LocalReplica.FailureOf(failure);
        }
    }

    /// <summary>Adds the pending keys of the page's range. If there are more than fit, the page ends early.</summary>
    private KeysListed AddPendingKeys(ListKeys request, KeysListed page, List<Key> keys)
    {
        var upTo = page.LastCoveredKey(request);
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        ImmutableArray<ListedKey> listed =
        [
            .. keys.Where(key => request.Range.Contains(key) && (upTo is null || request.Range.Compare(key, upTo) <= 0))
                .Order(request.Range)
                .Take(request.Limit)
                .Select(key => new ListedKey(key, SiblingCount: 1, SizeBytes: 0, nowMs)),
        ];
        return page with { PendingKeys = listed, ScannedUpTo = listed.Length == request.Limit ? listed[^1].Key : page.ScannedUpTo };
    }

    private async Task<PeerResponse> ScanAsync(ListKeys request, Deadline deadline, CancellationToken cancellationToken)
    {
        // Return a partial page after half of the remaining time, so that it still reaches the coordinator before its deadline. The first
        // scan may take all the time, because there is nothing to return without it.
        var partialPageDeadline = Deadline.After(deadline.Remaining(time) / 2, time);
        var isFirstScan = true;
        var query = new KeyScanQuery(request.Partitions, request.Range, request.Limit)
        {
            MaxScannedKeys = limits.MaxKeysPerListScan,
        };
        var listed = ImmutableArray.CreateBuilder<ListedKey>();
        var skipped = 0;
        while (true)
        {
            var scan = await ScanUntilAsync(query, isFirstScan ? deadline : partialPageDeadline, cancellationToken);
            if (scan is null)
            {
                return isFirstScan ? TimedOut : new KeysListed(listed.DrainToImmutable(), query.Range.After);
            }

            isFirstScan = false;
            listed.AddRange(scan.Keys);
            skipped += scan.SkippedCount;
            if (scan.ScannedUpTo is null || listed.Count == request.Limit)
            {
                return new KeysListed(listed.DrainToImmutable(), ScannedUpTo: null);
            }

            if (partialPageDeadline.HasPassed(time) || skipped >= limits.MaxTombstonesSkippedPerPage)
            {
                return new KeysListed(listed.DrainToImmutable(), scan.ScannedUpTo);
            }

            query = query with { Range = query.Range.ContinueAfter(scan.ScannedUpTo), Limit = request.Limit - listed.Count };
        }
    }

    /// <summary>Runs one scan of the store, which can be slow: without its key index, a store reads from every partition.</summary>
    /// <returns>Null if the deadline passed first. The scan is then cancelled.</returns>
    private async Task<KeyScan?> ScanUntilAsync(KeyScanQuery query, Deadline deadline, CancellationToken cancellationToken)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            return await records.ScanKeysAsync(query, abandon.Token).AsTask().WaitAsync(deadline.Remaining(time), time, cancellationToken);
        }
        catch (TimeoutException)
        {
            abandon.Cancel();
            return null;
        }
    }
}
