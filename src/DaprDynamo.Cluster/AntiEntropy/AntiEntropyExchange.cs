using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Numerics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>
/// One anti-entropy exchange with one peer, over all partitions that both replicate (Dynamo, section 4.7).
/// <list type="number">
/// <item>This node sends the roots of its Merkle trees. The peer responds with the leaves of each tree that differs.</item>
/// <item>For the leaves that differ, this node sends a digest of each record. The peer responds with the keys that differ.</item>
/// <item>Each such key is read from both nodes, merged, and written to whichever is behind, as in read repair.</item>
/// </list>
/// Where keys differ widely, as after a long absence, <see cref="PageRepair"/> replaces steps 2 and 3 at the speed of a join.
/// </summary>
internal sealed class AntiEntropyExchange(
    NodeContext node,
    IRecordIndex index,
    PageRepair pages,
    ReplicaClient replicas,
    ClusterView view,
    string peerId,
    BackgroundThrottle throttle,
    ComparedPartitions passes)
{
    /// <summary>Pages end once they have cost this much more than single repairs. Keys are hashed, so all partitions are alike.</summary>
    private const long MaxWastedPageBytes = 512 * 1024;

    private static readonly TimeSpan CompareTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(5);

    // Only pages run concurrently. The peer limits its concurrent merges, and the throttle is not thread-safe.
    private readonly AsyncSerializer _keyRepairs = new();
    private readonly ConcurrentDictionary<int, bool> _partitionsWithSkippedRecords = [];
    private readonly ConcurrentDictionary<int, bool> _partitionsWithFailedPage = [];
    private int _consecutivePageFailures;
    private long _wastedPageBytes;
    private int _comparedPartitionCount;
    private int _differingPartitionCount;
    private int _repairedRecordCount;
    private volatile bool _isIncomplete;
    private volatile bool _isAborted;
    private volatile bool _hasPulledPage;
    private volatile bool _peerRejectsRepairs;

    /// <summary>
    /// Whether the exchange keeps fetching the peer's records after the peer has rejected a repair. It is set when this node is waiting for
    /// the peer's data, for example to catch up after a restart.
    /// </summary>
    internal bool ContinuesAfterRejectedRepairs { get; init; }

    /// <summary>Runs the exchange. It ends early if the peer stops responding.</summary>
    internal async Task<ExchangeReport> RunAsync(CancellationToken stopping)
    {
        var started = node.Time.GetTimestamp();
        var next = 0;
        var isPeerIndexing = false;
        while (!_isAborted)
        {
            var roots = GetLocalMerkleRoots(next);
            if (roots.IsEmpty)
            {
                break;
            }

            var deadline = Deadline.After(CompareTimeout, node.Time);
            if (await replicas.RequestAsync(view, peerId, new CompareRoots(roots), deadline, stopping) is not RootsCompared response)
            {
                _isIncomplete = true;
                break;
            }

            // Find the last partition that was certainly compared. The peer limits how many differing trees it returns, so it may have
            // omitted differences after the last one that it returned.
            var last = response.Different.IsEmpty ? roots[^1].Partition : response.Different[^1].Partition;
            var notReady = response.NotReady.Count(partition => partition <= last);
            next = Math.Max(next, last) + 1;
            _comparedPartitionCount += roots.Count(root => root.Partition <= last) - notReady;
            isPeerIndexing |= notReady > 0;
            var compared = roots.Select(root => root.Partition).Where(partition => partition <= last).Except(response.NotReady);
            foreach (var partition in compared.Except(response.Different.Select(theirs => theirs.Partition)))
            {
                passes.Add(peerId, partition, new(started, IsTwoWay: true));
            }

            await RepairPartitionsAsync(new(response.Different), started, stopping);
        }

        return new ExchangeReport(
            peerId, node.Time.GetUtcNow(), node.Time.GetElapsedTime(started), _comparedPartitionCount, _differingPartitionCount,
            _repairedRecordCount, IsComplete: !_isIncomplete && !isPeerIndexing)
        {
            IsPeerIndexing = isPeerIndexing,
        };
    }

    /// <summary>
    /// Returns the Merkle tree roots of the next batch of partitions that this node shares with the peer. Skips partitions that have no
    /// tree yet, and partitions that this node has not yet copied again after losing its disk.
    /// </summary>
    private ImmutableArray<PartitionRoot> GetLocalMerkleRoots(int first)
    {
        var roots = ImmutableArray.CreateBuilder<PartitionRoot>();
        var shared = view.PartitionsSharedBy(node.SelfId, peerId).Where(partition => partition >= first);
        foreach (var partition in shared.TakeWhile(_ => roots.Count < node.Options.Capacity.MaxPartitionsPerComparison))
        {
            if (node.Recovery.State.MayRead(partition) && index.SummaryOf(partition)?.Tree is { } tree)
            {
                roots.Add(new PartitionRoot(partition, tree.Root));
            }
            else
            {
                _isIncomplete = true;
            }
        }

        return roots.ToImmutable();
    }

    /// <summary>Repairs one partition at a time, until one differs widely. From then on, it repairs as many as a join copies.</summary>
    private async Task RepairPartitionsAsync(Queue<PartitionLeaves> different, long exchangeStartedAt, CancellationToken stopping)
    {
        _differingPartitionCount += different.Count;
        while (different.Count > 0 && !_hasPulledPage)
        {
            await RepairAndRecordAsync(different.Dequeue());
        }

        await Workers.ForEachAsync(different, node.Options.MaxTransfers, RepairAndRecordAsync);

        async Task RepairAndRecordAsync(PartitionLeaves theirs)
        {
            var isRepaired = await RepairPartitionAsync(theirs, stopping);
            if (isRepaired)
            {
                var isTwoWay = !_partitionsWithSkippedRecords.ContainsKey(theirs.Partition);
                passes.Add(peerId, theirs.Partition, new(exchangeStartedAt, isTwoWay));
            }
        }
    }

    /// <summary>Walks through the differing Merkle leaves of one partition in key order, and repairs one range after another.</summary>
    /// <returns>Whether the whole partition was processed; false if the exchange was aborted, or the local tree is missing.</returns>
    private async Task<bool> RepairPartitionAsync(PartitionLeaves theirs, CancellationToken stopping)
    {
        if (index.SummaryOf(theirs.Partition)?.Tree is not { } tree)
        {
            return false;
        }

        var partition = theirs.Partition;
        var leaves = HashTree.DifferingLeavesMask(tree, HashTree.FromLeaves(theirs.Leaves));
        Key? after = null;
        var isWide = false;
        while (leaves != 0 && !_isAborted)
        {
            var range = isWide && MayPullPages(partition)
                ? await MergePageAsync(partition, after, stopping)
                : await CompareRangeAsync(partition, leaves, after, stopping);
            isWide = range?.IsWide ?? false;
            if (range is null || (isWide && range.IsComparedOnly && MayPullPages(partition)))
            {
                // Process the same range in the other way.
                continue;
            }

            var continues = range.Different.IsEmpty || await _keyRepairs.RunAsync(() => RepairKeysAsync(range, stopping));
            if (!continues || range.UpTo is null)
            {
                break;
            }

            after = range.UpTo;
        }

        return !_isAborted;
    }

    /// <summary>
    /// A failure can cost a timeout, so pages stop once more fail in a row than can be in flight together. A page of a gained partition
    /// would make the peer fence off requests that the ring change still allows.
    /// </summary>
    private bool MayPullPages(int partition) => !_partitionsWithFailedPage.ContainsKey(partition)
        && Volatile.Read(ref _consecutivePageFailures) <= node.Options.MaxTransfers
        && Volatile.Read(ref _wastedPageBytes) <= MaxWastedPageBytes
        && !view.Ring.IsBeingAcquiredBy(node.SelfId, partition);

    /// <returns>Null if the exchange was aborted.</returns>
    private async Task<KeyRange?> CompareRangeAsync(int partition, ulong leaves, Key? after, CancellationToken stopping)
    {
        var started = node.Time.GetTimestamp();
        var limit = node.Options.Capacity.MaxDigestsPerComparison;
        var digests = await index.ReadDigestsAsync(partition, leaves, after, limit, stopping);
        var upTo = digests.Count < limit ? null : digests[^1].Key;
        var request = new CompareKeys(partition, leaves, after, upTo, [.. digests]);
        var response = await replicas.RequestAsync(view, peerId, request, Deadline.After(CompareTimeout, node.Time), stopping);
        RecordFailureIfAny(response, partition);
        if (response is not KeysCompared compared)
        {
            return _isAborted ? null : new(upTo, []);
        }

        upTo = compared.ComparedUpTo is { } last && last > after ? last : upTo;

        // A page would also hold the keys of the equal leaves.
        var comparedCount = digests.Count(entry => upTo is null || entry.Key <= upTo);
        var keyCount = (long)comparedCount * BitOperations.PopCount(HashTree.AllLeaves) / BitOperations.PopCount(leaves);
        return new(upTo, compared.Different)
        {
            IsWide = pages.IsWide(compared.Different.Length, keyCount),
            IsComparedOnly = true,
            UnthrottledTicks = node.Time.GetTimestamp() - started,
        };
    }

    /// <returns>Null if the page has failed. The partition then continues key by key.</returns>
    private async Task<KeyRange?> MergePageAsync(int partition, Key? after, CancellationToken stopping)
    {
        if (await pages.RepairAsync(view, peerId, partition, after, stopping) is not { } page)
        {
            _partitionsWithFailedPage[partition] = true;
            Interlocked.Increment(ref _consecutivePageFailures);
            return null;
        }

        Volatile.Write(ref _consecutivePageFailures, 0);
        Interlocked.Add(ref _wastedPageBytes, page.WastedBytes);
        _hasPulledPage = true;
        CountRepairs(page.RepairedCount);
        if (page.MayLackRecords)
        {
            _isIncomplete = true;
            _partitionsWithSkippedRecords[partition] = true;
        }

        return new(page.UpTo, page.StillDifferent) { IsWide = page.IsWide };
    }

    /// <returns>Whether the exchange continues.</returns>
    private async Task<bool> RepairKeysAsync(KeyRange range, CancellationToken stopping)
    {
        var started = node.Time.GetTimestamp() - range.UnthrottledTicks;
        foreach (var batch in range.Different.Chunk(node.Options.Capacity.MaxConcurrentAntiEntropyRepairs).TakeWhile(_ => !_isAborted))
        {
            await Task.WhenAll(batch.Select(key => RepairKeyAsync(key, stopping)));
            await throttle.PauseAfterStepAsync(started, stopping);
            started = node.Time.GetTimestamp();
        }

        return !_isAborted;
    }

    /// <summary>Reads a key from both replicas, and writes the merged versions to each replica that lacks some of them.</summary>
    private async Task RepairKeyAsync(Key key, CancellationToken stopping)
    {
        var partition = node.Space.PartitionOf(key);
        var readAt = node.Time.GetTimestamp();
        var deadline = Deadline.After(RepairTimeout, node.Time);
        var responses = await Task.WhenAll(
            replicas.ReadAsync(view, node.SelfId, key, deadline, stopping), replicas.ReadAsync(view, peerId, key, deadline, stopping));
        if (responses is not [ReplicaRead own, ReplicaRead theirs])
        {
            Array.ForEach(responses, response => RecordFailureIfAny(response, partition));
            return;
        }

        var merged = own.Versions.Merge(theirs.Versions);
        await Task.WhenAll(
            RepairAsync(node.SelfId, own.Versions), RepairAsync(peerId, theirs.Versions));

        async Task RepairAsync(string nodeId, Core.Versioning.DottedVersionVectorSet held)
        {
            if (held.Equals(merged))
            {
                return;
            }

            if (nodeId == peerId && _peerRejectsRepairs)
            {
                _partitionsWithSkippedRecords[partition] = true;
                return;
            }

            var response = await replicas.MergeAsync(view, nodeId, key, merged, MergeCause.Exchange, readAt, deadline);
            if (nodeId == peerId && response is PeerFailure && ContinuesAfterRejectedRepairs)
            {
                _peerRejectsRepairs = true;
                _partitionsWithSkippedRecords[partition] = true;
                _isIncomplete = true;
                return;
            }

            RecordFailureIfAny(response, partition);
            if (response is ReplicaMerged)
            {
                CountRepairs(1);
            }
        }
    }

    private void CountRepairs(int count)
    {
        Interlocked.Add(ref _repairedRecordCount, count);
        node.Statistics.CountAntiEntropyRepairs(count);
    }

    /// <summary>
    /// If the peer's response is a failure, records that this anti-entropy exchange is incomplete. After a failure due to a corrupt record,
    /// the exchange skips that record and continues. Any other failure ends the exchange.
    /// </summary>
    private void RecordFailureIfAny(PeerResponse response, int partition)
    {
        // If the request succeeded, return without touching the flags that mark the anti-entropy exchange as failed. Repairs run
        // concurrently, so assigning the flags here could erase another repair's failure.
        if (response is not PeerFailure failure)
        {
            return;
        }

        _isIncomplete = true;
        if (failure.IsCorrupt)
        {
            _partitionsWithSkippedRecords[partition] = true;
        }
        else
        {
            _isAborted = true;
        }
    }

    /// <summary>A range of a partition's keys, and those among them that have yet to be repaired.</summary>
    /// <param name="UpTo">The last key; null if the range reaches the end of the partition.</param>
    private sealed record KeyRange(Key? UpTo, ImmutableArray<Key> Different)
    {
        internal bool IsWide { get; init; }

        /// <summary>Whether only digests were compared, so that a page can still replace the repair of each key.</summary>
        internal bool IsComparedOnly { get; init; }

        /// <summary>The duration of the comparison, which the next pause must cover too.</summary>
        internal long UnthrottledTicks { get; init; }
    }
}
