using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>
/// Responds to a peer's <see cref="AntiEntropyExchange"/> by reporting the Merkle trees and keys that differ from the peer's.
/// </summary>
internal sealed class ExchangeResponder(NodeContext node, IRecordIndex index)
{
    // The limits on how many differing partitions and keys one anti-entropy response lists. They keep the response far below the maximum
    // message size.
    private readonly CapacityLimits _limits = node.Options.Capacity;

    internal PeerResponse CompareTreeRoots(CompareRoots request)
    {
        var different = ImmutableArray.CreateBuilder<PartitionLeaves>();
        var notReady = ImmutableArray.CreateBuilder<int>();
        foreach (var (partition, root) in request.Roots.Where(root => node.Space.Contains(root.Partition)))
        {
            var tree = index.SummaryOf(partition)?.Tree;
            if (tree is null)
            {
                notReady.Add(partition);
            }
            else if (different.Count < _limits.MaxDifferingPartitionsPerResponse && tree.Root != root)
            {
                different.Add(new PartitionLeaves(partition, tree.Leaves));
            }
        }

        return new RootsCompared(different.ToImmutable(), notReady.ToImmutable());
    }

    /// <summary>Compares a peer's record digests for a key range with the local records, and returns the keys that differ.</summary>
    /// <exception cref="StoreException">The node's records cannot be read.</exception>
    internal async Task<PeerResponse> CompareKeyDigestsAsync(CompareKeys request, CancellationToken cancellationToken)
    {
        if (!node.Space.Contains(request.Partition))
        {
            return new PeerFailure(PeerFailureKind.Refused, "Unknown partition.");
        }

        var different = ImmutableArray.CreateBuilder<Key>();
        await foreach (var key in FindDifferingKeysAsync(request, cancellationToken))
        {
            different.Add(key);
            if (different.Count >= _limits.MaxDifferingKeysPerResponse)
            {
                return new KeysCompared(different.ToImmutable(), ComparedUpTo: key);
            }
        }

        return new KeysCompared(different.ToImmutable());
    }

    /// <summary>Returns, in key order, the keys that only one of the two nodes holds or whose digests differ.</summary>
    private async IAsyncEnumerable<Key> FindDifferingKeysAsync(
        CompareKeys request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var theirs = new Queue<KeyDigest>(request.Digests);
        await foreach (var (key, digest) in ReadLocalDigestsAsync(request, cancellationToken))
        {
            while (theirs.TryPeek(out var next) && next.Key < key)
            {
                yield return theirs.Dequeue().Key;
            }

            var isHeldByPeer = theirs.TryPeek(out var peerRecord) && peerRecord.Key == key;
            if (isHeldByPeer)
            {
                theirs.Dequeue();
            }

            if (!isHeldByPeer || peerRecord.Digest != digest)
            {
                yield return key;
            }
        }

        foreach (var (key, _) in theirs)
        {
            yield return key;
        }
    }

    private async IAsyncEnumerable<KeyDigest> ReadLocalDigestsAsync(
        CompareKeys request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // If the replicas are equal, one read covers the request's range and proves that it has ended.
        var limit = request.UpTo is null ? _limits.MaxDigestsPerComparison : request.Digests.Length + 1;
        var after = request.After;
        while (true)
        {
            var page = await index.ReadDigestsAsync(request.Partition, request.Leaves, after, limit, cancellationToken);
            foreach (var entry in page)
            {
                if (request.UpTo is { } last && entry.Key > last)
                {
                    yield break;
                }

                yield return entry;
            }

            if (page.Count < limit)
            {
                yield break;
            }

            after = page[^1].Key;
            limit = _limits.MaxDigestsPerComparison;
        }
    }
}
