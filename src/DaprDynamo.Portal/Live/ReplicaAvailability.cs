using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Decides which copies of the partitions can be relied on, so that the safety sentence and the ring agree. A copy is
/// unavailable if its node does not respond, was removed, is not ready or has a faulty disk, or if the node lacks some of its data.
/// </summary>
public sealed class ReplicaAvailability
{
    private readonly HashSet<string> _unavailableNodeIds;
    private readonly HashSet<(string NodeId, int Partition)> _incompleteCopies;

    private ReplicaAvailability(HashSet<string> unavailableNodeIds, HashSet<(string NodeId, int Partition)> incompleteCopies)
    {
        _unavailableNodeIds = unavailableNodeIds;
        _incompleteCopies = incompleteCopies;
    }

    internal bool HasUnavailableCopies => _unavailableNodeIds.Count + _incompleteCopies.Count > 0;

    /// <summary>Evaluates a snapshot.</summary>
    public static ReplicaAvailability Of(ClusterSnapshot cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var members = cluster.Members?.Members ?? [];
        var present = members.Where(member => member.IsPresent()).ToList();
        var responsive = present.FindAll(member => member.IsResponsive(cluster.Nodes.GetValueOrDefault(member.NodeId)));

        // A node also reports that it is not ready if too few members remain for any quorum. Its copies are intact then, and must not be
        // shown as missing.
        var ownerIds = cluster.Ring?.GetOwnerIds() ?? [];
        var smallestQuorum = Math.Min(ownerIds.Count, Math.Min(cluster.Ring?.ReadQuorum ?? 0, cluster.Ring?.WriteQuorum ?? 0));
        var areIsolated = responsive.Count(member => ownerIds.Contains(member.NodeId)) < smallestQuorum;
        var available = responsive.Where(member =>
            member.GetHealthProblemLabel() is null || (areIsolated && member.Disk == MemberDisk.Healthy));

        // A removed member stays in the preference lists until other nodes have copied its partitions.
        var unavailable = present.Except(available).Concat(members.Where(member => member.IsRemoved));
        var incomplete = cluster.Nodes.SelectMany(
            node => node.Value.Stats?.ConditionalWrites?.IncompletePartitions ?? [], (node, partition) => (node.Key, partition));
        return new([.. unavailable.Select(member => member.NodeId)], [.. incomplete]);
    }

    /// <summary>Returns how many copies a partition needs for a read quorum, a write quorum and a majority.</summary>
    /// <param name="ring">The ring, which has the quorums.</param>
    /// <param name="replicaCount">The length of the partition's preference list.</param>
    public static int CountNeededCopies(RingResponse ring, int replicaCount)
    {
        ArgumentNullException.ThrowIfNull(ring);
        return Math.Max(Majority.Of(replicaCount), Math.Min(replicaCount, Math.Max(ring.ReadQuorum, ring.WriteQuorum)));
    }

    /// <summary>Returns the availability after one more node has failed.</summary>
    public ReplicaAvailability Without(string nodeId) => new([.. _unavailableNodeIds, nodeId], _incompleteCopies);

    /// <summary>Returns whether all copies of a node are unavailable.</summary>
    public bool IsUnavailable(string nodeId) => _unavailableNodeIds.Contains(nodeId);

    /// <summary>Returns whether a node lacks some data of a partition that it stores.</summary>
    public bool IsIncomplete(string nodeId, int partition) => _incompleteCopies.Contains((nodeId, partition));

    /// <summary>Returns whether a node's copy of a partition can be relied on.</summary>
    public bool IsAvailable(string nodeId, int partition) => !IsUnavailable(nodeId) && !IsIncomplete(nodeId, partition);

    /// <summary>Returns the number of available copies of each partition.</summary>
    public IReadOnlyList<int> CountCopies(IReadOnlyList<IReadOnlyList<string>> preferenceLists) =>
        [.. preferenceLists.Select((replicas, partition) => replicas.Count(nodeId => IsAvailable(nodeId, partition)))];

    /// <summary>Returns the number of available copies of each partition that has too few for a quorum or a majority.</summary>
    internal List<int> CountCopiesBelowQuorum(RingResponse ring) =>
    [
        .. CountCopies(ring.PreferenceLists)
            .Where((copies, partition) => copies < CountNeededCopies(ring, ring.PreferenceLists[partition].Count)),
    ];

    /// <summary>Returns whether both instances consider the same copies available.</summary>
    internal bool HasSameContentAs(ReplicaAvailability other) =>
        _unavailableNodeIds.SetEquals(other._unavailableNodeIds) && _incompleteCopies.SetEquals(other._incompleteCopies);
}
