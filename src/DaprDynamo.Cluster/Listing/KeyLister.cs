using System.Collections.Immutable;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Listing;

/// <summary>
/// Lists the first keys that this node stores in a range and a set of partitions. A page normally takes one scan of the store. Whenever
/// the listing stops (the page is full, the deadline has passed, or it has skipped too many keys), the result is complete up to some key,
/// and the next page can resume there.
/// </summary>
internal sealed class KeyLister(
    LocalRecords records, PendingProposals pending, RecoveryLedger recovery, PartitionSpace space, TimeProvider time,
    CapacityLimits limits, FilterTurns turns)
{
    /// <summary>The maximum number of keys in a page.</summary>
    internal const int MaxKeysPerPage = 500;

    private const long MaxFilterWorkPerPage = 64 * 1024 * 1024;
    private const int MaxFilteredKeysPerPage = 10_000;

    private static readonly PeerFailure TimedOut = new(PeerFailureKind.Overloaded, "The node could not scan its partitions in time.");

    internal async Task<PeerResponse> ListAsync(ListKeys request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (request.Limit is < 1 or > MaxKeysPerPage || !request.Partitions.All(space.Contains))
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
            var response = request.Filter is { } filter
                ? await ScanMatchesAsync(request, filter, pendingKeys, deadline, cancellationToken)
                : await ScanAsync(request, deadline, cancellationToken);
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

    /// <summary>Lists keys and evaluates a filter on them, until the page is full, or its work or half of its time is used up.</summary>
    /// <param name="undecidedKeys">Receives the keys whose records are corrupt.</param>
    private async Task<PeerResponse> ScanMatchesAsync(
        ListKeys request, ValueFilter filter, List<Key> undecidedKeys, Deadline deadline, CancellationToken cancellationToken)
    {
        var partialPageDeadline = Deadline.After(deadline.Remaining(time) / 2, time);
        var matching = ImmutableArray.CreateBuilder<ListedKey>();
        var (work, keyCount) = (0L, 0);
        Key? lastEvaluated = null;
        var isIndexed = true;

        // A filter that most values meet needs hardly more keys than the page has, so the scans start small.
        var scan = request;
        while (true)
        {
            var response = await ScanAsync(scan, NextDeadline(), cancellationToken);
            if (response is not KeysListed candidates)
            {
                return EndEarly(response);
            }

            isIndexed &= candidates.IsIndexed;
            foreach (var part in FilterTurns.Split(candidates.Keys, filter, static listed => listed.SizeBytes))
            {
                var keys = part.ConvertAll(static listed => listed.Key);
                if (await turns.RunAsync(() => records.MatchAsync(keys, filter), NextDeadline(), cancellationToken) is not { } matches)
                {
                    return EndEarly(TimedOut);
                }

                lastEvaluated = part[^1].Key;
                undecidedKeys.AddRange(part.Where((_, index) => matches[index] is null).Select(static listed => listed.Key));
                matching.AddRange(part.Where((_, index) => matches[index] == true).Take(request.Limit - matching.Count));
                if (matching.Count == request.Limit)
                {
                    return PageUpTo(null);
                }

                work += part.Sum(static listed => (long)listed.SizeBytes) * filter.PassCount;
                keyCount += part.Count;
                if (work >= MaxFilterWorkPerPage || keyCount >= MaxFilteredKeysPerPage || partialPageDeadline.HasPassed(time))
                {
                    return PageUpTo(lastEvaluated);
                }
            }

            // A scan that has stopped early has used up its own limits.
            if (candidates.Keys.Length < scan.Limit)
            {
                return PageUpTo(candidates.ScannedUpTo);
            }

            var rest = scan.Range.ContinueAfter(candidates.Keys[^1].Key);
            scan = scan with { Range = rest, Limit = Math.Min(4 * scan.Limit, MaxKeysPerPage) };
        }

        // The first step may take all the time, because there is nothing to return without it.
        Deadline NextDeadline() => lastEvaluated is null ? deadline : partialPageDeadline;

        PeerResponse EndEarly(PeerResponse failure) => lastEvaluated is null ? failure : PageUpTo(lastEvaluated);

        KeysListed PageUpTo(Key? scannedUpTo) => new(matching.DrainToImmutable(), scannedUpTo) { IsIndexed = isIndexed };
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
            Filter = request.Filter,
        };
        var listed = ImmutableArray.CreateBuilder<ListedKey>();
        var skipped = 0;
        var isIndexed = true;
        while (true)
        {
            var scan = await ScanUntilAsync(query, isFirstScan ? deadline : partialPageDeadline, cancellationToken);
            if (scan is null)
            {
                return isFirstScan ? TimedOut : PageUpTo(query.Range.After);
            }

            isFirstScan = false;
            isIndexed &= scan.IsIndexed;
            listed.AddRange(scan.Keys);
            skipped += scan.SkippedCount;
            if (scan.ScannedUpTo is null || listed.Count == request.Limit)
            {
                return PageUpTo(null);
            }

            if (partialPageDeadline.HasPassed(time) || skipped >= limits.MaxTombstonesSkippedPerPage)
            {
                return PageUpTo(scan.ScannedUpTo);
            }

            query = query with { Range = query.Range.ContinueAfter(scan.ScannedUpTo), Limit = request.Limit - listed.Count };
        }

        KeysListed PageUpTo(Key? scannedUpTo) => new(listed.DrainToImmutable(), scannedUpTo) { IsIndexed = isIndexed };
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
