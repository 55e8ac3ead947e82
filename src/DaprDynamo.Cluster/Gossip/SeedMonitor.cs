using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Asks the seeds for their cluster while the node has a <see cref="SeedCheck"/>. That prevents a second cluster in two ways:
/// <list type="bullet">
/// <item>A seed that starts late, or restarts after its vote, learns this node's address. It might know no member otherwise, and create a
/// cluster with other late nodes.</item>
/// <item>If a seed belongs to an older cluster, this node stops serving. It erases nothing, because its writes exist nowhere else.</item>
/// </list>
/// </summary>
internal sealed class SeedMonitor(NodeContext node, ClusterBootstrapper bootstrapper, IReplicaTransport transport)
{
    private const string AlertName = "older cluster";

    // Serve no client before the first pass, because an older cluster may have returned while this node was down.
    private volatile bool _awaitsFirstPass = node.Members is { SeedCheck: not null, Options.Discovery.IsStandalone: false };

    internal bool MayServe => !_awaitsFirstPass && node.Members.OlderClusterSeed is null;

    /// <summary>Null if the seeds do not keep the node from serving clients.</summary>
    internal string? NotServingReason => node.Members.OlderClusterSeed switch
    {
        { } seed => $"{node.SelfId} belongs to a second cluster: {seed} is a member of an older one. "
            + "Run 'daprdynamo status' to see how to save its writes and rejoin.",
        _ => _awaitsFirstPass ? "The node is asking its seeds for their cluster." : null,
    };

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (node.Members is { ClusterId: null } or { SeedCheck: not null } && !node.Members.Options.Discovery.IsStandalone)
        {
            if (node.Members is { ClusterId: not null, SeedCheck: { } check } && transport.NotReadyReason is null)
            {
                await RunPassAsync(check, stopping);
            }

            loop.CompletePass();
            await loop.DelayAsync(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs), stopping);
        }
    }

    private async Task RunPassAsync(SeedCheck check, CancellationToken stopping)
    {
        var discovered = await node.Members.Options.Discovery.DiscoverAsync(stopping);
        var unconfirmed = discovered.Seeds.Union(bootstrapper.NodesMetWithoutCluster)
            .Where(seed => !check.ConfirmedNames.Contains(seed.Name));
        var responses = await bootstrapper.AskForClusterAsync(unconfirmed, static (_, _) => true, stopping);
        await node.Members.SetSeedCheckAsync(Advance(check, discovered, responses));
        _awaitsFirstPass = false;
        node.Alerts.Update(AlertName, NotServingReason);
    }

    /// <returns>Null if the check has ended.</returns>
    private SeedCheck? Advance(SeedCheck check, DiscoveryResult discovered, List<(Seed Seed, PeerResponse Response)> responses)
    {
        var confirmedNames = responses.Where(pair => pair.Response is MembersSynced cluster && cluster.ClusterId == node.Members.ClusterId)
            .Select(static pair => pair.Seed.Name).ToList();

        // A lone node keeps looking, because DNS and Consul may not list the nodes that are down.
        if (discovered.Error is null && confirmedNames.Count == responses.Count && node.Members.Current.MemberIds.Length > 1)
        {
            return null;
        }

        var olderClusterSeeds = FindOlderClusterSeeds(check, discovered, responses);
        return check with
        {
            ConfirmedNames = check.ConfirmedNames.Count < MemberGossip.MaxMembers
                ? confirmedNames.Aggregate(check.ConfirmedNames, static (names, name) => names.Add(name))
                : check.ConfirmedNames,

            // An unchanged check must stay equal, or each pass would write it to the disk.
            OlderClusterSeeds = check.OlderClusterSeeds.SetEquals(olderClusterSeeds) ? check.OlderClusterSeeds : olderClusterSeeds,
        };
    }

    /// <summary>A seed that does not respond counts only if it has reported an older cluster before, or that cluster lists it.</summary>
    private ImmutableSortedSet<string> FindOlderClusterSeeds(
        SeedCheck check, DiscoveryResult discovered, List<(Seed Seed, PeerResponse Response)> responses)
    {
        var reporting = responses.FindAll(pair => pair.Response is MembersSynced cluster && IsOlder(cluster, check));
        var knownNames = reporting.Select(static pair => pair.Response).OfType<MembersSynced>()
            .SelectMany(static cluster => cluster.Records.Where(static member => member.IsInCluster))
            .SelectMany(static member => (string[])[member.NodeId, member.Address.Authority])
            .Concat(check.OlderClusterSeeds.Select(Seed.ListedNameOf))
            .ToHashSet(StringComparer.Ordinal);
        var unresponsive = responses.Where(pair => pair.Response is PeerFailure && knownNames.Contains(pair.Seed.ListedName));
        var notLookedUp = discovered.Error is null ? check.OlderClusterSeeds.Clear() : check.OlderClusterSeeds;
        return notLookedUp.Union(reporting.Concat(unresponsive).Select(static pair => pair.Seed.Name));
    }

    private bool IsOlder(MembersSynced other, SeedCheck check) =>
        check.IsOlder(other.ClusterId, node.Members.ClusterId!, listsThisNode: other.Records.Any(record => record.NodeId == node.SelfId));
}
