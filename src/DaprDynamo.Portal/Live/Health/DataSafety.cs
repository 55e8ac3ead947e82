using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>How well the cluster would tolerate the failure of a node.</summary>
public enum SafetyLevel
{
    /// <summary>The portal lacks a current verdict of at least one node.</summary>
    Unknown,

    /// <summary>Every node has confirmed that it can stop.</summary>
    Safe,

    /// <summary>A ring change is in progress, during which no node should stop.</summary>
    Changing,

    /// <summary>The failure of some node would make keys unavailable.</summary>
    Unsafe,

    /// <summary>Some partitions already have fewer copies than their quorums need.</summary>
    Critical,
}

/// <summary>
/// The answer to "Is my data safe?". It is <see cref="SafetyLevel.Safe"/> only if every member responds and has itself confirmed, under the
/// present conditions, that it can stop. The portal's own observations can only make the answer worse.
/// </summary>
/// <param name="Level">The severity.</param>
/// <param name="Headline">The answer in one sentence, without a final period.</param>
/// <param name="Detail">The explanation, as sentences. It does not repeat <see cref="ClusterHealth.Reasons"/>.</param>
public sealed record DataSafety(SafetyLevel Level, string Headline, string Detail)
{
    private const int MaxQuotedReasons = 2;
    private const string NoContactHeadline = "Cannot tell whether your data is safe";
    private const string UnknownHeadline = "Cannot tell whether a node can be stopped";

    /// <summary>The answer while verdicts are missing or outdated.</summary>
    public static DataSafety Checking { get; } =
        new(SafetyLevel.Unknown, "Checking whether a node can be stopped", "Each node is being asked whether it is safe to stop.");

    /// <summary>Evaluates a snapshot.</summary>
    public static DataSafety Of(ClusterSnapshot cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        if (cluster.Error is { } error)
        {
            return new(SafetyLevel.Unknown, NoContactHeadline, $"The portal cannot read the cluster's state. {error}");
        }

        if (cluster is not { Ring: { } ring, Members: not null })
        {
            return Checking;
        }

        var responsiveIds = StopVerdicts.ListResponsiveIds(cluster);
        if (responsiveIds.Count == 0)
        {
            return new(SafetyLevel.Unknown, NoContactHeadline, "No node is responding to the portal.");
        }

        var current = cluster.GetCurrentSafety();
        var evidence = new Evidence(
            cluster, ring, ReplicaAvailability.Of(cluster), responsiveIds,
            [.. responsiveIds.Where(current.ContainsKey).Select(nodeId => (nodeId, current[nodeId]))]);
        return FindLostQuorums(evidence) ?? FindRingChange(evidence) ?? FindUnsafeNodes(evidence) ?? FindUnknownNodes(evidence)
            ?? new(SafetyLevel.Safe, "Your data survives the loss of any one node", DescribeGuarantee(ring));
    }

    private static DataSafety? FindLostQuorums(Evidence evidence)
    {
        var shortages = evidence.Availability.CountCopiesBelowQuorum(evidence.Ring);
        if (shortages.Count == 0)
        {
            return null;
        }

        var fewest = shortages.Min();
        var count = shortages.Count(copies => copies == fewest);
        var shortage = $"{CountText.Of(count, "partition")} {(count == 1 ? "has" : "have")} {HealthWording.Copies(fewest)}";
        return evidence.Cluster.Members!.Members.Any(member => member.Disk == MemberDisk.Full)
            ? new(SafetyLevel.Critical, $"Do not stop any node: {shortage} available for writes", "Copies on a full disk can be read.")
            : new(SafetyLevel.Critical, $"Do not stop any node: {shortage} available", "Recent writes may exist nowhere else.");
    }

    private static DataSafety? FindRingChange(Evidence evidence)
    {
        var changing = evidence.Cluster.Members!.Members.FirstOrDefault(member => member.Phase != ChangePhase.None);
        if (changing is null && !evidence.Ring.IsChanging)
        {
            return null;
        }

        var change = changing is null ? "the ring is changing" : HealthWording.DescribeChange(changing);
        return new(SafetyLevel.Changing, $"Do not stop any node: {change}", "Partitions are moving. Wait until the ring change completes.");
    }

    private static DataSafety? FindUnsafeNodes(Evidence evidence)
    {
        var verdicts = evidence.Verdicts.Where(node => node.Safety.Stop.Verdict == SafetyVerdict.Unsafe).ToList();
        if (verdicts.Count == 0)
        {
            return null;
        }

        // Readers take every node that the sentence omits as safe to stop, so it also names the nodes whose verdict is unknown.
        var combined = StopVerdicts.Of(evidence.Cluster);
        var nodeIds = evidence.ResponsiveIds.FindAll(nodeId => combined[nodeId] != SafetyVerdict.Safe);
        var subject = nodeIds.Count > 1 && nodeIds.Count == evidence.ResponsiveIds.Count
            ? "any node"
            : ProblemText.ListNodes(nodeIds, "or");
        var (worstId, worst) = verdicts.MaxBy(node => node.Safety.Stop.PartitionsAtRisk.Count);
        var isUniform = verdicts.Count == nodeIds.Count
            && verdicts.TrueForAll(node => node.Safety.Stop.PartitionsAtRisk.Count == worst.Stop.PartitionsAtRisk.Count);
        var consequence = worst.Stop.PartitionsAtRisk.Count == 0
            ? ""
            : $": {(isUniform ? "" : "up to ")}{DescribeConsequence(evidence, worstId, worst.Stop.PartitionsAtRisk)}";
        var cause = evidence.Availability.HasUnavailableCopies ? "Another failure would make keys unavailable." : QuoteReasons(verdicts);
        var remedy = worst.Stop.NeedsMoreNodes ? $" {DescribeGrowth(evidence.Ring)}" : "";
        return new(SafetyLevel.Unsafe, $"Do not stop {subject}{consequence}", cause + remedy);
    }

    /// <summary>
    /// Says what stopping a node would do to the partitions that it reported. The node may know of a failure that the portal has not seen
    /// yet, so the number of copies is stated only if it explains the verdict.
    /// </summary>
    private static string DescribeConsequence(Evidence evidence, string nodeId, IReadOnlyList<int> partitionsAtRisk)
    {
        var lists = evidence.Ring.PreferenceLists;
        var copies = evidence.Availability.Without(nodeId).CountCopies(lists);
        var remaining = partitionsAtRisk.Select(copies.ElementAtOrDefault).Distinct().ToList();
        var isExplained = remaining.Count == 1 && partitionsAtRisk.All(partition =>
            partition < lists.Count && copies[partition] < ReplicaAvailability.CountNeededCopies(evidence.Ring, lists[partition].Count));
        var outcome = isExplained ? $"would have {HealthWording.Copies(remaining[0])}" : "would have no quorum";
        return $"{CountText.Of(partitionsAtRisk.Count, "partition")} {outcome}";
    }

    private static DataSafety? FindUnknownNodes(Evidence evidence)
    {
        var undecided = evidence.Verdicts.Where(node => node.Safety.Stop.Verdict != SafetyVerdict.Safe).ToList();
        if (undecided.Count > 0)
        {
            return new(SafetyLevel.Unknown, UnknownHeadline, QuoteReasons(undecided));
        }

        // A member that does not respond has no verdict. It may be down, or cut off only from the portal and still needed by its peers.
        if (evidence.ResponsiveIds.Count < evidence.Cluster.Members!.Members.Count(member => member.IsPresent()))
        {
            return new(SafetyLevel.Unknown, UnknownHeadline, "Other nodes may depend on a node that the portal cannot ask.");
        }

        return evidence.Verdicts.Count < evidence.ResponsiveIds.Count ? Checking : null;
    }

    private static string QuoteReasons(List<(string NodeId, NodeSafety Safety)> verdicts) =>
        string.Join(' ', verdicts.SelectMany(node => node.Safety.Stop.Reasons).Distinct(StringComparer.Ordinal).Take(MaxQuotedReasons));

    private static string DescribeGrowth(RingResponse ring) => ReplicaAvailability.CountNeededCopies(ring, ring.Replicas) < ring.Replicas
        ? "Add nodes to tolerate a failure."
        : $"With N={ring.Replicas}, R={ring.ReadQuorum} and W={ring.WriteQuorum}, requests need every replica.";

    private static string DescribeGuarantee(RingResponse ring) =>
        "Each node has confirmed that every key keeps its quorums without it."
        + (ring.WriteQuorum == 1 ? " With W=1, however, the latest writes may be on one disk only." : "");

    /// <summary>The inputs of the evaluation.</summary>
    /// <param name="Cluster">The snapshot, which has a member list.</param>
    /// <param name="Availability">The copies that the portal sees as available.</param>
    /// <param name="ResponsiveIds">The present members that respond.</param>
    /// <param name="Verdicts">The verdicts of those members that are not outdated.</param>
    private sealed record Evidence(
        ClusterSnapshot Cluster, RingResponse Ring, ReplicaAvailability Availability, List<string> ResponsiveIds,
        List<(string NodeId, NodeSafety Safety)> Verdicts);
}
