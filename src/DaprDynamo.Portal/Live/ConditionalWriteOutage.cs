using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>A condition under which conditional writes fail. Overwrites and strong reads use the same Paxos rounds.</summary>
/// <param name="Headline">Where they are unavailable, without a final period.</param>
/// <param name="Detail">The cause and the remedy, as sentences.</param>
public sealed record ConditionalWriteOutage(string Headline, string Detail)
{
    // Release 0.1 has no conditional writes. Its nodes cannot report that, and neither can those of release 0.2.
    private const string UnsupportedVersionPrefix = "0.1.";

    /// <summary>Returns the outages that a snapshot shows, widest first.</summary>
    internal static IReadOnlyList<ConditionalWriteOutage> FindAll(ClusterSnapshot cluster, RingResponse ring, MembersResponse members)
    {
        var stats = cluster.Nodes.Where(node => node.Value is { Feed: FeedState.Live, Stats: not null })
            .Select(node => (NodeId: node.Key, Stats: node.Value.Stats!)).ToList();
        ConditionalWriteOutage?[] outages = [FindOldReleases(stats), FindMissingMajorities(cluster, ring, members), FindUnknownTime(stats)];
        return [.. outages.OfType<ConditionalWriteOutage>()];
    }

    private static ConditionalWriteOutage? FindOldReleases(List<(string NodeId, StatsResponse Stats)> nodes)
    {
        var nodeIds = nodes.SelectMany(node => node.Stats.ConditionalWrites?.UnsupportedMembers ?? [])
            .Concat(nodes.Where(node => node.Stats.Version.StartsWith(UnsupportedVersionPrefix, StringComparison.Ordinal))
                .Select(node => node.NodeId))
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        return nodeIds.Count == 0 ? null : new(
            "Conditional writes are unavailable for all keys",
            $"{HealthWording.Subject(nodeIds, "runs", "run")} a release that does not support them. "
            + "Upgrade every member, and remove members that will not return.");
    }

    /// <summary>
    /// Finds the partitions without enough replicas for Paxos. A proposal needs the votes of a majority with complete copies, and its
    /// commit needs the write quorum. Fallbacks never count. During a ring change, that applies to the old and the new replicas.
    /// </summary>
    private static ConditionalWriteOutage? FindMissingMajorities(ClusterSnapshot cluster, RingResponse ring, MembersResponse members)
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

        var missingIds = blockedGroups.SelectMany(group => group.Item.Where(nodeId => !CanVote(nodeId, group.Index)))
            .ToHashSet(StringComparer.Ordinal);
        var count = blockedGroups.DistinctBy(group => group.Index).Count();
        var scope = count == ring.Partitions ? "all keys" : FormattableString.Invariant($"{count:N0} of {ring.Partitions:N0} partitions");
        var need = ring.WriteQuorum > (ring.Replicas / 2) + 1 ? FormattableString.Invariant($"{ring.WriteQuorum}") : "a majority";
        return new(
            $"Conditional writes are unavailable for {scope}",
            $"They need {need} of a key's replicas. {NodeFaults.Explain(cluster, missingIds)}".TrimEnd());

        bool CanVote(string nodeId, int partition) => writableIds.Contains(nodeId) && !availability.IsIncomplete(nodeId, partition);

        bool HasEnoughReplicas(int partition, IReadOnlyList<string> replicas) =>
            replicas.Count(nodeId => CanVote(nodeId, partition)) * 2 > replicas.Count
            && replicas.Count(writableIds.Contains) >= Math.Min(replicas.Count, ring.WriteQuorum);
    }

    private static ConditionalWriteOutage? FindUnknownTime(List<(string NodeId, StatsResponse Stats)> nodes)
    {
        var nodeIds = nodes.Where(node => node.Stats.ConditionalWrites is { IsClusterTimeKnown: false })
            .Select(node => node.NodeId).ToList();
        return nodeIds.Count == 0 ? null : new(
            $"Conditional writes with a TTL, such as locks, are unavailable on {HealthWording.List(nodeIds)}",
            "The cluster time is not known there. A node learns it from a majority of members whose clocks agree. "
            + "Start the members that are down, and synchronize the system clocks.");
    }
}
