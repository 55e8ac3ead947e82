using System.Collections.Immutable;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.TestKit.Snapshots;

/// <summary>Builds cluster snapshots for tests.</summary>
internal static class TestSnapshots
{
    /// <summary>Builds a healthy, stable cluster of node-1, node-2 and so on, with partitions assigned round robin.</summary>
    internal static ClusterSnapshot Of(int nodes, int partitions = 16, int replicas = 3)
    {
        var ids = Enumerable.Range(1, nodes).Select(number => $"node-{number}").ToList();
        var lists = Enumerable.Range(0, partitions)
            .Select(partition => (IReadOnlyList<string>)
                [.. Enumerable.Range(0, Math.Min(replicas, nodes)).Select(position => ids[(partition + position) % nodes])])
            .ToList();
        return ClusterSnapshot.Empty with
        {
            Ring = new RingResponse
            {
                ClusterName = "test",
                Partitions = partitions,
                Replicas = replicas,
                ReadQuorum = 2,
                WriteQuorum = 2,
                Digest = "digest",
                Epoch = 1,
                IsChanging = false,
                Members =
                [
                    .. ids.Select(id => new RingMemberResponse(
                        id, $"http://{id}/", "default", [.. lists.Index().Where(list => list.Item[0] == id).Select(list => list.Index)],
                        lists.Count(list => list[0] == id), lists.Count(list => list.Contains(id)))),
                ],
                PreferenceLists = lists,
                Balance = new RingBalanceResponse(1, 1),
            },
            Members = new MembersResponse { Members = [.. ids.Select(Member)], ViewDigest = "view", Epoch = 1 },
            Nodes = ids.ToImmutableSortedDictionary(
                id => id,
                id => new NodeSnapshot(new NodeAddress(id, new Uri($"http://{id}/")), FeedState.Live, DateTimeOffset.UnixEpoch),
                StringComparer.Ordinal),
        };
    }

    /// <summary>Returns a copy of the snapshot in which one member's entry in the member list is changed.</summary>
    internal static ClusterSnapshot With(this ClusterSnapshot cluster, string nodeId, Func<MemberResponse, MemberResponse> change) =>
        cluster with
        {
            Members = cluster.Members! with
            {
                Members = [.. cluster.Members.Members.Select(member => member.NodeId == nodeId ? change(member) : member)],
            },
        };

    /// <summary>
    /// Returns a copy of the snapshot in which the portal's state of one node, such as its feed or statistics, is changed.
    /// </summary>
    internal static ClusterSnapshot With(this ClusterSnapshot cluster, string nodeId, Func<NodeSnapshot, NodeSnapshot> change) =>
        cluster with { Nodes = cluster.Nodes.SetItem(nodeId, change(cluster.Nodes[nodeId])) };

    /// <summary>Returns a copy of the snapshot in which both the portal and the other nodes miss some nodes.</summary>
    internal static ClusterSnapshot WithDead(this ClusterSnapshot cluster, params string[] nodeIds) => nodeIds.Aggregate(
        cluster,
        (rest, nodeId) => rest.With(nodeId, node => node with { Feed = FeedState.Lost })
            .With(nodeId, member => member with { Health = MemberHealth.Suspect }));

    private static MemberResponse Member(string id) => new()
    {
        NodeId = id,
        Address = $"http://{id}/",
        Zone = "default",
        State = MemberState.Ready,
        Phase = ChangePhase.None,
        IsRemoved = false,
        Incarnation = 1,
        Version = 1,
        Health = MemberHealth.Up,
        IsSelf = false,
    };
}
