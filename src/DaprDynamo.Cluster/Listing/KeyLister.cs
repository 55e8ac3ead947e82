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
/// Lists the first keys that this node stores in a set of partitions, by a k-way merge in byte order. It always advances the partition
/// that is furthest behind. So whenever it stops (the page is full, the deadline has passed, or it has skipped too many tombstones), the
/// result is complete up to some key, and the next page can resume there.
/// </summary>
internal sealed class KeyLister(
    LocalRecords records, TransferLedger ledger, PartitionSpace space, TimeProvider time, CapacityLimits limits)
{
    /// <summary>The maximum number of keys in a page.</summary>
    internal const int MaxKeysPerPage = 500;

    internal async Task<PeerResponse> ListAsync(ListKeys request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (request.Limit is < 1 or > MaxKeysPerPage || request.Partitions.Any(partition => partition < 0 || partition >= space.Count))
        {
            return new PeerFailure(PeerFailureKind.Refused, "Unknown partitions, or too many keys requested.");
        }

        if (request.Partitions.Any(ledger.NeedsRefillAfterDataLoss))
        {
            return new PeerFailure(PeerFailureKind.NotCopied, "The node lost its data and is still copying some of the partitions.");
        }

        try
        {
            // Use half of the remaining time, so that the response still reaches the coordinator before its deadline.
            return await MergeAsync(request, Deadline.After(deadline.Remaining(time) / 2, time), cancellationToken);
        }
        catch (StoreException failure)
        {
            return LocalReplica.FailureOf(failure);
        }
    }

    private async Task<PeerResponse> MergeAsync(ListKeys request, Deadline deadline, CancellationToken cancellationToken)
    {
        // Merge the partitions' keys in sorted order with a priority queue. A partition's priority is its next key or, if that is not
        // loaded yet, the key that its scan has reached. No key is therefore listed while a partition that could hold a smaller key is
        // unscanned.
        var cursors = new PriorityQueue<PartitionCursor, CursorPosition>(Comparer<CursorPosition>.Create(Compare));
        foreach (var partition in request.Partitions)
        {
            var cursor = new PartitionCursor(records, partition, request.Prefix, GetScanStartKey(request), limits.MaxKeysPerListScan);
            cursors.Enqueue(cursor, cursor.Position);
        }

        var listed = ImmutableArray.CreateBuilder<ListedKey>();
        if (IsFirstPageOfPrefix(request) && await FindKeyEqualToPrefixAsync(request, cancellationToken) is { } prefix)
        {
            listed.Add(prefix);
        }

        var start = GetScanStartKey(request);
        var deleted = 0;
        while (listed.Count < request.Limit && cursors.Count > 0)
        {
            var next = cursors.Dequeue();
            var position = next.Position;
            if (position.IsLoaded)
            {
                listed.Add(next.Take());
            }
            else if (deadline.HasPassed(time) || (deleted >= limits.MaxTombstonesSkippedPerPage && position.Key != start))
            {
                return position.Key is { } upTo && upTo != start
                    ? new KeysListed(listed.ToImmutable(), upTo)
                    : new PeerFailure(PeerFailureKind.Overloaded, "The node could not scan its partitions in time.");
            }
            else
            {
                deleted += await next.ScanAsync(cancellationToken);
            }

            if (!next.IsAtEnd)
            {
                cursors.Enqueue(next, next.Position);
            }
        }

        return new KeysListed(listed.ToImmutable(), ScannedUpTo: null);
    }

    private static bool IsFirstPageOfPrefix(ListKeys request) =>
        request.Prefix is { } prefix && (request.After is null || request.After < prefix);

    private static Key? GetScanStartKey(ListKeys request) => IsFirstPageOfPrefix(request) ? request.Prefix : request.After;

    /// <summary>
    /// Looks up the key that is exactly equal to the listing's prefix. Partition scans return only keys after their starting point, the
    /// prefix, and would miss this key.
    /// </summary>
    private async Task<ListedKey?> FindKeyEqualToPrefixAsync(ListKeys request, CancellationToken cancellationToken)
    {
        if (request.Prefix is not { } prefix || !request.Partitions.Contains(space.PartitionOf(prefix)))
        {
            return null;
        }

        return await records.FindKeyAsync(prefix, cancellationToken);
    }

    private static int Compare(CursorPosition one, CursorPosition other)
    {
        var byKey = Comparer<Key?>.Default.Compare(one.Key, other.Key);
        return byKey != 0 ? byKey : one.IsLoaded.CompareTo(other.IsLoaded);
    }

    /// <summary>How far a key listing has advanced in one partition.</summary>
    /// <param name="Key">If <paramref name="IsLoaded"/> is true, the next key to list. Otherwise the last scanned key, or null before the
    /// first scan.</param>
    /// <param name="IsLoaded">Whether the next key is already in memory, so that it can be listed without a scan.</param>
    private readonly record struct CursorPosition(Key? Key, bool IsLoaded);

    /// <summary>A cursor over the live keys of one partition.</summary>
    private sealed class PartitionCursor(LocalRecords records, int partition, Key? prefix, Key? start, int maxScanSize)
    {
        // The first scan reads a single record, because most partitions turn out to have no key in the page's range.
        private const int FirstScanRecordCount = 1;
        private const int DefaultScanRecordCount = 16;

        private readonly Queue<ListedKey> _buffer = new();
        private Key? _scannedUpTo = start;
        private bool _isFullyScanned;
        private int _scanRecordCount = FirstScanRecordCount;

        internal CursorPosition Position =>
            _buffer.TryPeek(out var next) ? new(next.Key, IsLoaded: true) : new(_scannedUpTo, IsLoaded: false);

        internal bool IsAtEnd => _buffer.Count == 0 && _isFullyScanned;

        internal ListedKey Take() => _buffer.Dequeue();

        /// <summary>Scans the next records, and buffers their live keys.</summary>
        /// <returns>How many of the records were tombstones.</returns>
        internal async Task<int> ScanAsync(CancellationToken cancellationToken)
        {
            var found = await records.ScanKeysAsync(partition, _scannedUpTo, _scanRecordCount, cancellationToken);
            foreach (var key in found.Keys)
            {
                if (IsPastPrefix(key.Key))
                {
                    _isFullyScanned = true;
                    return 0;
                }

                _buffer.Enqueue(key);
            }

            _isFullyScanned = found.ScannedUpTo is null || IsPastPrefix(found.ScannedUpTo);
            _scannedUpTo = _isFullyScanned ? null : found.ScannedUpTo;

            // Choose the size of the next scan. If this one found only tombstones, more are likely to follow, so scan more records at a
            // time.
            _scanRecordCount =
                Math.Min(_buffer.Count == 0 ? Math.Max(_scanRecordCount * 4, DefaultScanRecordCount) : DefaultScanRecordCount, maxScanSize);
            return found.TombstoneCount;
        }

        private bool IsPastPrefix(Key key) => prefix is not null && !key.Utf8.Span.StartsWith(prefix.Utf8.Span);
    }
}
