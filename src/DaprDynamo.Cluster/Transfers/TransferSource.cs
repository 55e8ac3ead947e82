using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Transfers;

/// <summary>
/// Reads the pages of a partition's state for a <see cref="KeyStateTransfer"/>. To protect client requests, it limits the number
/// of concurrent reads, and delays them while client latency is high.
/// </summary>
internal sealed class TransferSource(NodeContext node, RingEpochTracker epochs, LocalRecords records, RegisterStore registers)
{
    private static readonly TimeSpan DelayUnderClientLoad = TimeSpan.FromMilliseconds(20);

    private int _pagesBeingRead;

    /// <summary>Reads the <see cref="TransferPage"/> that a <see cref="PullRecords"/> or <see cref="PullReceipts"/> asks for.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    internal async Task<PeerResponse> ReadAsync(PeerRequest request, CancellationToken cancellationToken) => request switch
    {
        PullRecords pull when node.Space.Contains(pull.Partition) => await ReadKeysAsync(pull, cancellationToken),
        PullReceipts pull when node.Space.Contains(pull.Partition) => await ReadReceiptsAsync(pull, cancellationToken),
        _ => new PeerFailure(PeerFailureKind.Refused, "Unknown partition."),
    };

    private async Task<ReceiptsPulled> ReadReceiptsAsync(PullReceipts request, CancellationToken cancellationToken)
    {
        var (first, last) = node.Space.RingPositionRangeOf(request.Partition);
        var after = new ReceiptKey(Math.Max(first, request.AfterPosition), request.AfterRequestId);
        var limit = node.Options.Paxos.ReceiptsPerPage;
        var page = await registers.Receipts.ReadPageAsync(after, last, limit, cancellationToken);
        return new([.. page.Select(static row => KeyValuePair.Create(row.Position, row.Receipt))], IsLastPage: page.Count < limit);
    }

    private async Task<PeerResponse> ReadKeysAsync(PullRecords request, CancellationToken cancellationToken)
    {
        if (!node.Recovery.State.MayRead(request.Partition))
        {
            return new PeerFailure(PeerFailureKind.NotCopied,
                "The node cannot send this partition, because it has not finished copying the partition from other nodes.");
        }

        // This node's own operations bypass the gate, so wait until those have finished that it would reject.
        var view = node.Members.Current;
        var needsFence = IsForRingChange(view, request);
        if (request.Ring.RelationTo(view.RingStep) != RingRelation.Same || !epochs.IsDrainedFor(view, allowsPreviousStep: !needsFence))
        {
            return new PeerFailure(PeerFailureKind.StaleView, $"{node.SelfId} still uses another version of the ring.");
        }

        if (needsFence)
        {
            epochs.FencePreviousStep(view);
        }

        var concurrentReads = Interlocked.Increment(ref _pagesBeingRead);
        if (concurrentReads > node.Options.MaxTransfers)
        {
            Interlocked.Decrement(ref _pagesBeingRead);
            return new PeerFailure(PeerFailureKind.Overloaded, "The node is already sending too many partitions to other nodes.");
        }

        try
        {
            if (node.ClientLatency.BackgroundSlowdownFactor is > 1 and var slowdown)
            {
                await Task.Delay(DelayUnderClientLoad * slowdown, node.Time, cancellationToken);
            }

            var page = await ReadPageAsync(request, cancellationToken);
            var oldestServedEpoch = needsFence ? view.RingEpoch : view.RingEpoch - 1;
            if (view.Ring.IsChanging && node.Members.PersistedEpoch < oldestServedEpoch)
            {
                // A restart would lose the fence together with the unsaved ring. Make the requester copy from the other replicas too.
                page = page with { MayLackRecords = true };
            }

            return page.IsLastPage ? page with { HasReceipts = await HasReceiptsAsync(request.Partition, cancellationToken) } : page;
        }
        finally
        {
            Interlocked.Decrement(ref _pagesBeingRead);
        }
    }

    /// <summary>
    /// Returns whether a page is copied for a ring change. That starts when the live members have finished their older requests, so its
    /// fence fails none of them. Refills and repairs start at any time, and must leave the previous step open.
    /// </summary>
    private bool IsForRingChange(ClusterView view, PullRecords request) =>
        request.SenderId == node.SelfId || view.Ring.IsBeingAcquiredBy(request.SenderId, request.Partition);

    private async Task<bool> HasReceiptsAsync(int partition, CancellationToken cancellationToken)
    {
        var (first, last) = node.Space.RingPositionRangeOf(partition);
        var page = await registers.Receipts.ReadPageAsync(new(first, RequestId: 0), last, limit: 1, cancellationToken);
        return page.Count > 0;
    }

    private async Task<RecordsPulled> ReadPageAsync(PullRecords request, CancellationToken cancellationToken)
    {
        var page = ImmutableArray.CreateBuilder<KeyValuePair<Key, DottedVersionVectorSet>>();
        var limit = node.Options.Capacity.MaxRecordsPerPage;
        var after = request.After;
        var sizeBytes = 0L;

        // The order of the reads matters, because the keys can change concurrently. Read the keys' Paxos state first and their records
        // second, so that a proposal that is committed in between is found in the record. Read HighestDroppedBallotNumber (the highest
        // ballot of any deleted Paxos state) last, so that it covers the promises of state that is deleted in between.
        var (pageRegisters, upTo, hasCorrupt) = await ReadRegistersAsync(request, cancellationToken);
        while (await ReadAsync(after) is { Count: > 0 } batch)
        {
            foreach (var (key, record) in batch)
            {
                if (upTo is not null && key > upTo)
                {
                    return Page(isLast: false);
                }

                page.Add(new(key, record.Versions));
                sizeBytes += TransferPage.SizeBytesOf(key, record.Versions);
                after = key;
                if (sizeBytes >= node.Options.TransferPageSizeBytes)
                {
                    return PageUpTo(key);
                }
            }
        }

        return Page(isLast: upTo is null);

        RecordsPulled PageUpTo(Key last)
        {
            pageRegisters.RemoveAll(pair => pair.Key > last);
            return Page(isLast: false);
        }

        RecordsPulled Page(bool isLast) => new(page.ToImmutable(), isLast)
        {
            MayLackRecords = hasCorrupt || node.Recovery.State.CopyOf(request.Partition) != CopyState.Complete,
            Registers = [.. pageRegisters],
            HighestDroppedBallotNumber = registers.HighestDroppedBallotNumber,
        };

        async ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadAsync(Key? after)
        {
            try
            {
                return await records.ReadPageOrThrowIfCorruptAsync(request.Partition, after, limit, cancellationToken);
            }
            catch (StoreCorruptException corruption) when (corruption.Key is not null && request.SkipsCorrupt)
            {
                hasCorrupt = true;
                return await records.ReadPageAsync(request.Partition, after, limit, cancellationToken);
            }
        }
    }

    /// <summary>
    /// Reads the keys' Paxos state (registers) for one page of a partition transfer. Their total size is limited to the page size,
    /// separately from the size of the page's records.
    /// </summary>
    /// <returns>
    /// The registers; the last key that they cover, or null if they reach the end of the partition; and whether corrupt ones were skipped.
    /// </returns>
    private async Task<(List<KeyValuePair<Key, Register>> Registers, Key? UpTo, bool HasCorrupt)> ReadRegistersAsync(
        PullRecords request, CancellationToken cancellationToken)
    {
        var found = new List<KeyValuePair<Key, Register>>();
        var after = request.After;
        var sizeBytes = 0L;
        var hasCorrupt = false;
        var limit = node.Options.Capacity.MaxRecordsPerPage;
        while (await registers.ReadPageAsync(request.Partition, after, limit, cancellationToken) is { Count: > 0 } batch)
        {
            foreach (var (key, register) in batch)
            {
                after = key;
                if (register is null)
                {
                    if (!request.SkipsCorrupt)
                    {
                        throw RegisterStore.CreateCorruptException(key);
                    }

                    hasCorrupt = true;
                    continue;
                }

                found.Add(new(key, register));
                sizeBytes += TransferPage.SizeBytesOf(key, register);
                if (sizeBytes >= node.Options.TransferPageSizeBytes || found.Count >= limit)
                {
                    return (found, key, hasCorrupt);
                }
            }
        }

        return (found, null, hasCorrupt);
    }
}
