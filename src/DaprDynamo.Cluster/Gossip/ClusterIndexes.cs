using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Filtering;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>The result of adding or removing an index.</summary>
public enum IndexChangeResult
{
    /// <summary>The index was added or removed.</summary>
    Changed,

    /// <summary>The added index existed already, or the removed one did not exist.</summary>
    Unchanged,

    /// <summary>The cluster has <see cref="IndexCatalog.MaxIndexCount"/> indexes.</summary>
    TooMany,
}

/// <summary>An index of the cluster.</summary>
/// <param name="PendingNodeIds">The members that have not built it yet, or have not responded.</param>
public sealed record IndexStatus(IndexDefinition Index, ImmutableArray<string> PendingNodeIds);

/// <summary>
/// Lists and changes the cluster's indexes, and spreads their catalog by gossip. No result depends on an index, so a change needs no
/// quorum: a member that has missed it sees another digest in a heartbeat response, and catches up.
/// </summary>
public sealed class ClusterIndexes
{
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(2);

    private readonly NodeContext _node;
    private readonly LocalIndexes _local;
    private readonly ReplicaClient _replicas;
    private readonly FailureDetector _detector;
    private readonly PeerStatusTable _statuses;

    internal ClusterIndexes(
        NodeContext node, LocalIndexes local, ReplicaClient replicas, FailureDetector detector, PeerStatusTable statuses) =>
        (_node, _local, _replicas, _detector, _statuses) = (node, local, replicas, detector, statuses);

    internal ulong Digest => _local.Catalog.Digest;

    /// <summary>Lists the indexes that any responding member knows.</summary>
    public async Task<ImmutableArray<IndexStatus>> ListAsync(CancellationToken cancellationToken)
    {
        var built = await SyncWithAllAsync(cancellationToken);
        built[_node.SelfId] = _local.Complete;
        var memberIds = _node.Members.Current.MemberIds;
        return [.. _local.Catalog.Indexes.Select(index =>
            new IndexStatus(index, memberIds.RemoveAll(nodeId => built.GetValueOrDefault(nodeId, []).Contains(index))))];
    }

    /// <summary>Adds an index, which each member then builds in the background.</summary>
    /// <exception cref="StoreException">The change could not be persisted.</exception>
    public Task<IndexChangeResult> AddAsync(IndexDefinition index) => ChangeAsync(index, isRemoval: false);

    /// <summary>Removes an index.</summary>
    /// <exception cref="StoreException">The change could not be persisted.</exception>
    public Task<IndexChangeResult> RemoveAsync(IndexDefinition index) => ChangeAsync(index, isRemoval: true);

    internal async Task<PeerResponse> RespondAsync(SyncIndexes request) =>
        new IndexesSynced((await _local.UpdateAsync(catalog => catalog.Merge(request.Changes))).Changes, _local.Complete);

    /// <summary>Exchanges catalogs with one responsive member whose digest differs, if there is one.</summary>
    /// <param name="random">Picks the member, so that one that cannot store the catalog does not hide the others.</param>
    internal async Task GossipAsync(Random random, CancellationToken cancellationToken)
    {
        var diverged = _node.Members.Current.MemberIds.RemoveAll(nodeId =>
            _statuses.LatestOf(nodeId) is not { } pong || pong.IndexDigest == Digest || _detector.IsSuspect(nodeId));
        if (!diverged.IsEmpty)
        {
            await SyncAsync(diverged[random.Next(diverged.Length)], cancellationToken);
        }
    }

    private async Task<IndexChangeResult> ChangeAsync(IndexDefinition index, bool isRemoval)
    {
        // Collect the other members' changes first, so that this one overrides them, and so that they count toward the limit.
        await SyncWithAllAsync(CancellationToken.None);
        var result = IndexChangeResult.Unchanged;
        await _local.UpdateAsync(catalog =>
        {
            result = Judge(catalog, index, isRemoval);
            var nowMs = _node.Time.GetUtcNow().ToUnixTimeMilliseconds();
            return result == IndexChangeResult.Changed ? catalog.With(index, isRemoval, nowMs) : catalog;
        });
        await SyncWithAllAsync(CancellationToken.None);
        return result;
    }

    private static IndexChangeResult Judge(IndexCatalog catalog, IndexDefinition index, bool isRemoval) =>
        (isRemoval, Exists: catalog.Indexes.Contains(index)) switch
        {
            (isRemoval: true, Exists: false) or (isRemoval: false, Exists: true) => IndexChangeResult.Unchanged,
            (isRemoval: false, _) when catalog.Indexes.Length >= IndexCatalog.MaxIndexCount => IndexChangeResult.TooMany,
            _ => IndexChangeResult.Changed,
        };

    /// <returns>The indexes that each peer has built.</returns>
    private async Task<Dictionary<string, ImmutableArray<IndexDefinition>>> SyncWithAllAsync(CancellationToken cancellationToken)
    {
        var peerIds = _node.Members.Current.MemberIds.Remove(_node.SelfId).RemoveAll(_detector.IsSuspect);
        var built = await Task.WhenAll(peerIds.Select(nodeId => SyncAsync(nodeId, cancellationToken)));
        return peerIds.Zip(built).ToDictionary(StringComparer.Ordinal);
    }

    /// <returns>The indexes that the peer has built; empty if it has not responded.</returns>
    private async Task<ImmutableArray<IndexDefinition>> SyncAsync(string nodeId, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(SyncTimeout, _node.Time);
        var response = await _replicas.RequestUntilSuspectAsync(
            _node.Members.Current, nodeId, new SyncIndexes(_local.Catalog.Changes), deadline, cancellationToken);
        if (response is not IndexesSynced synced)
        {
            return [];
        }

        try
        {
            await _local.UpdateAsync(catalog => catalog.Merge(synced.Changes));
        }
        catch (StoreException)
        {
            // The digests still differ, so a later round of gossip tries again.
        }

        return synced.Complete;
    }
}
