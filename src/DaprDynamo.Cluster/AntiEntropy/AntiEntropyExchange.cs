using System.Collections.Immutable;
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
/// </summary>
internal sealed class AntiEntropyExchange(
    NodeContext node,
    IRecordIndex index,
    ReplicaClient replicas,
    ClusterView view,
    string peerId,
    BackgroundThrottle throttle,
    ComparedPartitions passes)
{
    private static readonly TimeSpan CompareTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(5);

    private int _comparedPartitionCount;
    private int _differingPartitionCount;
    private int _repairedRecordCount;
    private volatile bool _isIncomplete;
    private volatile bool _isAborted;
    private volatile bool _hasSkippedRecords;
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

            var response = await SendAsync<RootsCompared>(new CompareRoots(roots), stopping);
            if (response is null)
            {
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

            foreach (var theirs in response.Different)
            {
                _differingPartitionCount++;
                _hasSkippedRecords = false;
                var isRepaired = await RepairPartitionAsync(theirs, stopping);
                if (isRepaired)
                {
                    passes.Add(peerId, theirs.Partition, new(started, IsTwoWay: !_hasSkippedRecords));
                }
            }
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

    /// <summary>
    /// Compares the records in the differing Merkle leaves of one partition with the peer's, and repairs the keys that differ.
    /// </summary>
    /// <returns>Whether the whole partition was processed; false if the exchange was aborted, or the local tree is missing.</returns>
    private async Task<bool> RepairPartitionAsync(PartitionLeaves theirs, CancellationToken stopping)
    {
        if (index.SummaryOf(theirs.Partition)?.Tree is not { } tree)
        {
            return false;
        }

        var leaves = HashTree.DifferingLeavesMask(tree, HashTree.FromLeaves(theirs.Leaves));
        var limit = node.Options.Capacity.MaxDigestsPerComparison;
        Key? after = null;
        while (leaves != 0 && !_isAborted)
        {
            var started = node.Time.GetTimestamp();
            var page = await index.ReadDigestsAsync(theirs.Partition, leaves, after, limit, stopping);
            var upTo = page.Count < limit ? null : page[^1].Key;
            var request = new CompareKeys(theirs.Partition, leaves, after, upTo, [.. page]);
            var response = await SendAsync<KeysCompared>(request, stopping);
            if (response is not null)
            {
                foreach (var batch in response.Different.Chunk(node.Options.Capacity.MaxConcurrentAntiEntropyRepairs))
                {
                    await Task.WhenAll(batch.Select(key => RepairKeyAsync(key, stopping)));
                    await throttle.PauseAfterStepAsync(started, stopping);
                    started = node.Time.GetTimestamp();
                }

                upTo = response.ComparedUpTo is { } compared && compared > after ? compared : upTo;
            }

            if (upTo is null)
            {
                break;
            }

            after = upTo;
        }

        return !_isAborted;
    }

    /// <summary>Reads a key from both replicas, and writes the merged versions to each replica that lacks some of them.</summary>
    private async Task RepairKeyAsync(Key key, CancellationToken stopping)
    {
        var readAt = node.Time.GetTimestamp();
        var deadline = Deadline.After(RepairTimeout, node.Time);
        var responses = await Task.WhenAll(
            replicas.ReadAsync(view, node.SelfId, key, deadline, stopping), replicas.ReadAsync(view, peerId, key, deadline, stopping));
        if (responses is not [ReplicaRead own, ReplicaRead theirs])
        {
            Array.ForEach(responses, RecordFailureIfAny);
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
                _hasSkippedRecords = true;
                return;
            }

            var response = await replicas.MergeAsync(view, nodeId, key, merged, MergeCause.Exchange, readAt, deadline);
            if (nodeId == peerId && response is PeerFailure && ContinuesAfterRejectedRepairs)
            {
                _peerRejectsRepairs = true;
                _hasSkippedRecords = true;
                _isIncomplete = true;
                return;
            }

            RecordFailureIfAny(response);
            if (response is ReplicaMerged)
            {
                Interlocked.Increment(ref _repairedRecordCount);
                node.Statistics.CountAntiEntropyRepair();
            }
        }
    }

    private async Task<T?> SendAsync<T>(PeerRequest request, CancellationToken stopping)
        where T : PeerResponse
    {
        var response = await replicas.RequestAsync(view, peerId, request, Deadline.After(CompareTimeout, node.Time), stopping);
        RecordFailureIfAny(response);
        return response as T;
    }

    /// <summary>
    /// If the peer's response is a failure, records that this anti-entropy exchange is incomplete. After a failure due to a corrupt record,
    /// the exchange skips that record and continues. Any other failure ends the exchange.
    /// </summary>
    private void RecordFailureIfAny(PeerResponse response)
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
            _hasSkippedRecords = true;
        }
        else
        {
            _isAborted = true;
        }
    }
}
