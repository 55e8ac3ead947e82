using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Node.Admin;

/// <summary>Builds the response of <c>/admin/ring</c> from this node's view of the cluster.</summary>
internal static class RingReport
{
    internal static RingResponse Of(ClusterView view, Key? key)
    {
        var placement = view.ReadPlacement;
        var lists = PreferenceListsOf(placement);
        var (primaries, replicas) = CountPartitionsByMember(lists);
        return new RingResponse
        {
            ClusterName = view.Settings.Name,
            Partitions = view.Settings.Space.Count,
            Replicas = view.Settings.Quorum.Replicas,
            ReadQuorum = view.Settings.Quorum.ReadQuorum,
            WriteQuorum = view.Settings.Quorum.WriteQuorum,
            Digest = placement.Digest,
            Epoch = view.RingEpoch,
            IsChanging = view.Ring.IsChanging,
            Members =
            [
                .. view.Members.Values.Where(member => member.IsInCluster).Select(member => new RingMemberResponse(
                    member.NodeId,
                    member.Address.ToString(),
                    view.ZoneOf(member.NodeId),
                    [.. member.Tokens.Select(token => token.Partition)],
                    primaries.GetValueOrDefault(member.NodeId),
                    replicas.GetValueOrDefault(member.NodeId))),
            ],
            PreferenceLists = lists,
            PreferenceListsAfter = view.Ring.IsChanging ? PreferenceListsOf(view.Ring.NewRing) : null,
            Balance = new RingBalanceResponse(placement.Balance.PrimariesMaxToMean, placement.Balance.ReplicasMaxToMean),
            Key = key is null ? null : PlacementOf(view, key),
        };
    }

    internal static List<IReadOnlyList<string>> PreferenceListsOf(Placement placement) =>
        [.. Enumerable.Range(0, placement.PartitionSpace.Count).Select(partition => placement.PreferenceListOf(partition).ReplicaIds)];

    /// <summary>Counts the partitions of which each member is the primary, and those of which it is a replica.</summary>
    internal static (Dictionary<string, int> Primaries, Dictionary<string, int> Replicas) CountPartitionsByMember(
        List<IReadOnlyList<string>> lists) => (
        lists.Where(list => list.Count > 0).CountBy(list => list[0]).ToDictionary(StringComparer.Ordinal),
        lists.SelectMany(list => list).CountBy(nodeId => nodeId).ToDictionary(StringComparer.Ordinal));

    private static KeyPlacementResponse PlacementOf(ClusterView view, Key key)
    {
        var list = view.PreferenceListOf(key);
        return new(key.HashText, view.Settings.Space.PartitionOf(key), list.ReplicaIds, list.FallbackIds);
    }
}
