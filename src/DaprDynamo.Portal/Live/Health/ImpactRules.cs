using DaprDynamo.Backup.Text;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Finds the requests that a snapshot shows to be failing. Overwrites and strong reads fail with conditional writes.</summary>
internal static class ImpactRules
{
    /// <summary>Finds out whether too few members work for any read or write quorum, even with fallbacks.</summary>
    /// <param name="cluster">The snapshot.</param>
    /// <param name="members">The snapshot's member list.</param>
    /// <param name="hasFailures">
    /// Whether requests have failed recently. If not, a member counts as down only if both the portal and the reporting node miss it,
    /// because either of them may be cut off from a working majority.
    /// </param>
    internal static Impact? FindLostQuorums(ClusterSnapshot cluster, RingResponse ring, MembersResponse members, bool hasFailures)
    {
        var owners = ring.GetOwnerIds();
        var readers = members.Members.Where(member => owners.Contains(member.NodeId) && member.IsPresent() && !IsDown(member))
            .Where(member => member.Disk is not (MemberDisk.Stalled or MemberDisk.Failing)).ToList();
        var writerCount = readers.Count(member => member.Disk != MemberDisk.Full);
        var readQuorum = Math.Min(ring.ReadQuorum, owners.Count);
        var writeQuorum = Math.Min(ring.WriteQuorum, owners.Count);
        return (readers.Count < readQuorum, writerCount < writeQuorum) switch
        {
            (true, true) => new("Reads and writes fail for all keys", Lack("read", readQuorum, readers.Count)),
            (true, false) => new("Reads fail for all keys", Lack("read", readQuorum, readers.Count)),
            (false, true) => new("Writes fail for all keys", $"{Lack("write", writeQuorum, writerCount)} Reads still work."),
            _ => null,
        };

        bool IsDown(MemberResponse member)
        {
            var node = cluster.Nodes.GetValueOrDefault(member.NodeId);
            return hasFailures ? !member.IsResponsive(node) : member.Health == MemberHealth.Suspect && node?.Feed != FeedState.Live;
        }

        string Lack(string request, int quorum, int count) =>
            $"A {request} needs {CountText.Of(quorum, "node")}, but {count} of {owners.Count} can serve it.";
    }

    /// <summary>Returns the impacts on some keys or kinds of request, widest first.</summary>
    internal static IEnumerable<Impact> ListPartial(ClusterSnapshot cluster, RingResponse ring, MembersResponse members)
    {
        var stats = cluster.Nodes.Where(node => node.Value is { Feed: FeedState.Live, Stats: not null })
            .Select(node => (NodeId: node.Key, Stats: node.Value.Stats!)).ToList();
        Impact?[] impacts = [FindWeakPartitions(cluster, ring), FindMissingMajorities(cluster, ring, members), FindUnknownTime(stats)];
        return impacts.OfType<Impact>();
    }

    private static string DescribeScope(int partitionCount, RingResponse ring) => partitionCount == ring.Partitions
        ? "all keys"
        : FormattableString.Invariant($"{partitionCount:N0} of {ring.Partitions:N0} partitions");

    private static Impact? FindWeakPartitions(ClusterSnapshot cluster, RingResponse ring)
    {
        var count = ReplicaAvailability.Of(cluster).CountCopies(ring.PreferenceLists)
            .Where((copies, partition) => copies < Math.Min(ring.PreferenceLists[partition].Count, ring.ReadQuorum)).Count();
        return count == 0 ? null : new(
            $"Reads may fail or miss writes for {DescribeScope(count, ring)}",
            "Too few of their replicas are available. Other nodes act as fallbacks, unless Dynamo:SloppyQuorum is false.");
    }

    /// <summary>
    /// Finds the partitions without enough replicas for Paxos. A proposal needs the votes of a majority with complete copies, and its
    /// commit needs the write quorum. Fallbacks never count. During a ring change, that applies to the old and the new replicas.
    /// </summary>
    private static Impact? FindMissingMajorities(ClusterSnapshot cluster, RingResponse ring, MembersResponse members)
    {
        // Unlike in ReplicaAvailability, a member that is merely not ready counts, because it votes while it catches up.
        var writableIds = members.Members
            .Where(member => member.IsPresent() && member.IsResponsive(cluster.Nodes.GetValueOrDefault(member.NodeId)))
            .Where(member => member.Disk is not (MemberDisk.Full or MemberDisk.Stalled or MemberDisk.Failing))
            .Select(member => member.NodeId).ToHashSet(StringComparer.Ordinal);
        var availability = ReplicaAvailability.Of(cluster);
        var blockedGroups = ring.PreferenceLists.Index().Concat((ring.PreferenceListsAfter ?? []).Index())
            .Where(group => !HasEnoughReplicas(group.Index, group.Item)).ToList();
        if (blockedGroups.Count == 0)
        {
            return null;
        }

        var count = blockedGroups.DistinctBy(group => group.Index).Count();
        var need = ring.WriteQuorum > Majority.Of(ring.Replicas) ? FormattableString.Invariant($"{ring.WriteQuorum}") : "a majority";
        return new($"Conditional writes are unavailable for {DescribeScope(count, ring)}", $"They need {need} of a key's replicas.");

        bool CanVote(string nodeId, int partition) => writableIds.Contains(nodeId) && !availability.IsIncomplete(nodeId, partition);

        bool HasEnoughReplicas(int partition, IReadOnlyList<string> replicas) =>
            replicas.Count(nodeId => CanVote(nodeId, partition)) * 2 > replicas.Count
            && replicas.Count(writableIds.Contains) >= Math.Min(replicas.Count, ring.WriteQuorum);
    }

    private static Impact? FindUnknownTime(List<(string NodeId, StatsResponse Stats)> nodes)
    {
        var nodeIds = nodes.Where(node => node.Stats.ConditionalWrites is { IsClusterTimeKnown: false })
            .Select(node => node.NodeId).ToList();
        return nodeIds.Count == 0 ? null : new(
            $"Conditional writes with a TTL, such as locks, are unavailable on {HealthWording.List(nodeIds)}",
            "The cluster time is not known there. A node learns it from a majority of members whose clocks agree. "
            + "Start the members that are down, and synchronize the system clocks.");
    }
}
