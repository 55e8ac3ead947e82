using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Exchanges member records with the seeds, with exponential backoff, for as long as any member is unreachable. That member may have
/// restarted at a new address, and if this node has moved too, neither can reach the other without a seed.
/// </summary>
internal sealed class SeedSync(NodeContext node, PeerStatusTable peers, ClusterBootstrapper bootstrapper, MemberSync sync)
{
    private static readonly TimeSpan MinSyncInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxSyncInterval = TimeSpan.FromSeconds(15);

    private int _syncRoundCount;

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        var delay = MinSyncInterval;
        while (true)
        {
            await loop.DelayAsync(delay, stopping);
            if (node.Members.OwnRecord is { IsInCluster: true } && node.Members.Current.MemberIds.Any(IsUnreachable))
            {
                await SyncAsync(stopping);
                delay = delay * 2 < MaxSyncInterval ? delay * 2 : MaxSyncInterval;
            }
            else
            {
                delay = MinSyncInterval;
            }

            loop.CompletePass();
        }
    }

    /// <summary>
    /// Runs one round of membership synchronization with the seeds. It skips seeds at the address of a reachable member, because ordinary
    /// gossip already reaches those.
    /// </summary>
    internal async Task SyncAsync(CancellationToken stopping)
    {
        var discovered = await node.Members.Options.Discovery.DiscoverAsync(stopping);
        var view = node.Members.Current;
        var reachable =
            view.MemberIds.Where(nodeId => nodeId != node.SelfId && !IsUnreachable(nodeId)).Select(nodeId => view.Members[nodeId].Address);
        var skipped = reachable.Append(node.Members.Address).ToHashSet();
        var batches =
            discovered.Seeds.Where(seed => !skipped.Contains(seed.Address)).Chunk(node.Options.Capacity.MaxConcurrentSeedRequests).ToList();
        if (batches.Count > 0)
        {
            var round = Interlocked.Increment(ref _syncRoundCount) - 1;
            await Task.WhenAll(batches[round % batches.Count].Select(seed => SyncAsync(seed, stopping)));
        }
    }

    private Task SyncAsync(Seed seed, CancellationToken stopping) =>
        sync.SyncAsync(seed.Name, isSeed: true, (request, deadline) => bootstrapper.QueryAsync(seed, request, deadline, stopping));

    /// <summary>
    /// Returns whether a member has not answered a heartbeat recently. The failure detector is not used, because another node at the
    /// member's old address would reject requests, and a rejection counts there as a sign of life.
    /// </summary>
    private bool IsUnreachable(string nodeId) =>
        nodeId != node.SelfId && !(peers.TimeSinceResponse(nodeId) <= node.Options.UnreachableTimeout);
}
