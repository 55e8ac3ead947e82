using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Core.Ring;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemFactory;
using static DaprDynamo.HttpApi.Health.ProblemText;

namespace DaprDynamo.HttpApi.Health;

/// <summary>Finds the requests that fail because of the members' state. <see cref="MemberRules"/> names those members.</summary>
internal static class AvailabilityRules
{
    private static readonly RemedyStep RestoreMembers = Run("Start or repair the members that have problems; {0} shows them.", "members");

    /// <summary>Finds the requests that fail although there is no outage.</summary>
    internal static IEnumerable<ClusterProblem> ListRisks(ClusterFacts facts)
    {
        ClusterProblem?[] problems = [FindTooFewCopies(facts), FindMissingMajorities(facts), FindUnknownTime(facts)];
        return problems.OfType<ClusterProblem>();
    }

    internal static ClusterProblem? FindOutage(ClusterFacts facts)
    {
        // An outage alone does not make the node unready, because a node that lacks only the space for writes is still ready.
        var isUnready = facts.Members.Trouble is not null || facts.Members.Members.Any(self => self is { IsSelf: true, IsReady: false });
        var outage = FindNotServing(facts) ?? FindLostQuorums(facts);
        return outage is not null && isUnready ? outage with { Condition = MemberCondition.NotReady } : outage;
    }

    private static HashSet<string> SelectIds(ClusterFacts facts, Func<MemberCondition, bool> isSelected) =>
        [.. facts.Members.Members.Where(member => isSelected(MemberConditions.Of(member))).Select(member => member.NodeId)];

    private static ClusterProblem? FindNotServing(ClusterFacts facts) => facts.Members.Trouble is not { } trouble ? null : Create(
        NotServing, Outage, facts.NodeId, "Not serving clients", detail: trouble, impact: "All requests to such a node fail.",
        [new("If the node is not just starting, start the other members, and read its log.")]);

    /// <summary>Finds out whether too few members work for any quorum, even with fallbacks.</summary>
    private static ClusterProblem? FindLostQuorums(ClusterFacts facts)
    {
        var ownerIds = facts.Ring.Members.Where(member => member.ReplicaPartitions > 0).Select(member => member.NodeId).ToList();
        var readerCount = SelectIds(facts, MemberConditions.CanRead).Count(ownerIds.Contains);
        var writerCount = SelectIds(facts, MemberConditions.CanWrite).Count(ownerIds.Contains);
        var readQuorum = Math.Min(facts.Ring.ReadQuorum, ownerIds.Count);
        var writeQuorum = Math.Min(facts.Ring.WriteQuorum, ownerIds.Count);
        return (readerCount < readQuorum, writerCount < writeQuorum) switch
        {
            (true, true) => Describe("Reads and writes fail", "read", readQuorum, readerCount),
            (true, false) => Describe("Reads fail", "read", readQuorum, readerCount),
            (false, true) when readerCount < writeQuorum => Describe("Writes fail", "write", writeQuorum, writerCount),
            (false, true) => Describe("Writes fail for lack of space", "write", writeQuorum, writerCount)
                .WithSteps([new("Free space on the members whose disk is full, and start any that are down.")]) with
            {
                Impact = "Reads and deletes work, but overwrites, conditional writes and transactions fail. "
                    + "Other writes succeed only while they fit into the last free space.",
            },
            _ => null,
        };

        ClusterProblem Describe(string title, string request, int quorum, int count) => Create(
            NoQuorum, Outage, facts.NodeId, title,
            detail: $"A {request} needs {CountText.Of(quorum, "node")}, but {count} of {ownerIds.Count} can serve it.",
            impact: "All keys are affected.",
            [RestoreMembers]);
    }

    private static ClusterProblem? FindTooFewCopies(ClusterFacts facts)
    {
        var readyIds = SelectIds(facts, MemberConditions.CanWrite);
        readyIds.ExceptWith(facts.Members.Members.Where(MemberConditions.IsCatchingUp).Select(member => member.NodeId));
        var quorum = Math.Max(facts.Ring.ReadQuorum, facts.Ring.WriteQuorum);
        var count = FindPartitions(facts, readyIds, facts.Ring.PreferenceLists, replicaCount => Math.Min(replicaCount, quorum)).Count();
        return count == 0 ? null : Create(
            TooFewCopies, Critical, nodeId: null, "Too few copies are available",
            detail: $"{Partitions(count, facts.Ring)} have fewer than a quorum.",
            impact: "Reads may fail or miss writes. Other nodes act as fallbacks, unless Dynamo:SloppyQuorum is false.",
            [RestoreMembers]);
    }

    /// <summary>
    /// Finds the partitions without enough replicas for Paxos. A proposal needs the votes of a majority with complete copies, and its
    /// commit needs the write quorum. Fallbacks never count, but a member that is merely not ready does, because it votes while it catches
    /// up. During a ring change, that applies to the old and the new replicas.
    /// </summary>
    private static ClusterProblem? FindMissingMajorities(ClusterFacts facts)
    {
        var ring = facts.Ring;
        var writerIds = SelectIds(facts, MemberConditions.CanWrite);
        var count = FindBlocked(ring.PreferenceLists).Union(FindBlocked(ring.PreferenceListsAfter ?? [])).Count();
        var need = ring.WriteQuorum > Majority.Of(ring.Replicas)
            ? CountText.Of(ring.WriteQuorum, "working replica")
            : "a majority of replicas";
        return count == 0 ? null : Create(
            NoMajority, Critical, nodeId: null, "Conditional writes are unavailable",
            detail: $"{Partitions(count, ring)} lack {need}.",
            impact: "Transactions, overwrites and strong reads of their keys fail too.",
            [RestoreMembers]);

        IEnumerable<int> FindBlocked(IReadOnlyList<IReadOnlyList<string>> lists) => FindPartitions(facts, writerIds, lists, Majority.Of)
            .Concat(ring.WriteQuorum > Majority.Of(ring.Replicas) ? FindBelowWriteQuorum(lists) : []);

        IEnumerable<int> FindBelowWriteQuorum(IReadOnlyList<IReadOnlyList<string>> lists) => Enumerable.Range(0, lists.Count)
            .Where(partition => lists[partition].Count(writerIds.Contains) < Math.Min(lists[partition].Count, ring.WriteQuorum));
    }

    /// <summary>Returns the partitions that have too few complete copies on the given members.</summary>
    /// <param name="neededOf">Returns the number of needed copies for a number of replicas.</param>
    private static IEnumerable<int> FindPartitions(
        ClusterFacts facts, HashSet<string> nodeIds, IReadOnlyList<IReadOnlyList<string>> lists, Func<int, int> neededOf)
    {
        // Heartbeats carry only the number of a peer's incomplete copies. Unless that is all of them, the peer must report them itself.
        var empty = facts.Members.Members.Where(member => member.IncompleteCopies is { } copies
            && facts.Ring.Members.Any(owner => owner.NodeId == member.NodeId && copies.Partitions >= owner.ReplicaPartitions));
        var usableIds = nodeIds.Except(empty.Select(member => member.NodeId)).ToHashSet(StringComparer.Ordinal);
        var incomplete = facts.IncompletePartitions.ToHashSet();
        var isIntact = incomplete.Count == 0 && facts.Ring.Members.All(member => usableIds.Contains(member.NodeId));
        return isIntact ? [] : Enumerable.Range(0, lists.Count).Where(partition => lists[partition].Count > 0
            && lists[partition].Count(nodeId => IsUsable(nodeId, partition)) < neededOf(lists[partition].Count));

        bool IsUsable(string nodeId, int partition) =>
            usableIds.Contains(nodeId) && !(nodeId == facts.NodeId && incomplete.Contains(partition));
    }

    private static ClusterProblem? FindUnknownTime(ClusterFacts facts) => facts.IsClusterTimeKnown ? null : Create(
        ClusterTimeUnknown, Warning, facts.NodeId, "Cluster time unknown", detail: null,
        impact: "Requests for values with a TTL, such as locks, fail there.",
        [new("Start the members that are down, and synchronize the system clocks. A majority of the clocks must agree.")]);
}
