using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>How well the cluster would tolerate the failure of a node.</summary>
public enum SafetyLevel
{
    /// <summary>The portal lacks a current verdict of at least one node.</summary>
    Unknown,

    /// <summary>Every node that responds can stop.</summary>
    Safe,

    /// <summary>A ring change is in progress, during which no node should stop.</summary>
    Changing,

    /// <summary>The failure of some node would make keys unavailable.</summary>
    Unsafe,

    /// <summary>Some partitions already have fewer copies than their quorums need.</summary>
    Critical,
}

/// <summary>The answer to "Is my data safe?": the <see cref="ClusterAssessment.Stops"/> in one sentence.</summary>
/// <param name="Headline">The answer, without a final period.</param>
/// <param name="Detail">The explanation, as sentences. It does not repeat <see cref="ClusterHealth.Reasons"/>.</param>
public sealed record DataSafety(SafetyLevel Level, string Headline, string Detail)
{
    private const int MaxQuotedReasons = 2;

    /// <summary>The answer while reports are missing, or differ.</summary>
    public static DataSafety Checking { get; } =
        new(SafetyLevel.Unknown, "Checking whether a node can be stopped", "That needs recent reports from all nodes, which must agree.");

    public static DataSafety Of(ClusterSnapshot cluster)
    {
        var assessment = cluster.Assess();
        if (cluster.Error is not null || assessment.Level == HealthLevel.Unreachable)
        {
            var cause = cluster.Error is { } error ? $"The portal cannot read the cluster's state. {error}" : "No node is responding.";
            return new(SafetyLevel.Unknown, "Cannot tell whether your data is safe", cause);
        }

        return cluster.Ring is not { } ring || assessment.Stops.Count == 0
            ? Checking
            : FindLostQuorums(assessment, ring) ?? FindRingChange(assessment) ?? FindUnsafeNodes(assessment, ring)
                ?? FindUnknownNodes(assessment) ?? DescribeGuarantee(assessment, ring);
    }

    private static DataSafety? FindLostQuorums(ClusterAssessment assessment, RingResponse ring)
    {
        var shortages = assessment.Availability.CountCopiesBelowQuorum(ring);
        if (shortages.Count == 0)
        {
            return null;
        }

        var fewest = shortages.Min();
        var count = shortages.Count(copies => copies == fewest);
        var shortage = $"{CountText.Of(count, "partition")} {(count == 1 ? "has" : "have")} {HealthWording.Copies(fewest)}";
        return assessment.Has(ClusterProblemKinds.DiskFull)
            ? new(SafetyLevel.Critical, $"Do not stop any node: {shortage} available for writes", "Copies on a full disk can be read.")
            : new(SafetyLevel.Critical, $"Do not stop any node: {shortage} available", "Recent writes may exist nowhere else.");
    }

    private static DataSafety? FindRingChange(ClusterAssessment assessment) =>
        assessment.Reports.FirstOrDefault(problem => problem.Condition?.IsChange() == true) is not { } change ? null : new(
            SafetyLevel.Changing,
            $"Do not stop any node: {HealthWording.Describe(change.NodeId!, change.Condition!.Value)}",
            "Partitions are moving. Wait until the ring change completes.");

    private static DataSafety? FindUnsafeNodes(ClusterAssessment assessment, RingResponse ring)
    {
        var unsafeStops = assessment.Stops.Where(node => node.Value.Verdict == SafetyVerdict.Unsafe).ToList();
        if (unsafeStops.Count == 0)
        {
            return null;
        }

        // Readers take every node that the sentence omits as safe to stop, so it also names the nodes whose verdict is unknown.
        var nodeIds = assessment.Stops.Where(node => node.Value.Verdict != SafetyVerdict.Safe).Select(node => node.Key).ToList();
        var subject = nodeIds.Count > 1 && nodeIds.Count == assessment.Stops.Count ? "any node" : ProblemText.ListNodes(nodeIds, "or");
        var (worstId, worst) = unsafeStops.MaxBy(node => node.Value.PartitionsAtRisk.Count);
        var isUniform = unsafeStops.Count(node => node.Value.PartitionsAtRisk.Count == worst.PartitionsAtRisk.Count) == nodeIds.Count;
        var remaining = assessment.Availability.Without(worstId);
        var consequence = worst.PartitionsAtRisk.Count == 0
            ? ""
            : $": {(isUniform ? "" : "up to ")}{DescribeConsequence(remaining, ring, worst.PartitionsAtRisk)}";
        var cause = assessment.Availability.FaultCount > 0 ? "Another failure would make keys unavailable." : QuoteReasons(unsafeStops);
        return new(SafetyLevel.Unsafe, $"Do not stop {subject}{consequence}", cause + (worst.NeedsMoreNodes ? DescribeGrowth(ring) : ""));
    }

    /// <summary>A node may judge by a fault that is no problem yet, so the copies are stated only if they explain its verdict.</summary>
    private static string DescribeConsequence(ReplicaAvailability availability, RingResponse ring, IReadOnlyList<int> partitionsAtRisk)
    {
        var lists = ring.PreferenceLists;
        var copies = availability.CountCopies(lists);
        var remaining = partitionsAtRisk.Select(copies.ElementAtOrDefault).Distinct().ToList();
        var isExplained = remaining.Count == 1 && partitionsAtRisk.All(partition =>
            partition < lists.Count && copies[partition] < ReplicaAvailability.CountNeededCopies(ring, lists[partition].Count));
        var outcome = isExplained ? HealthWording.Copies(remaining[0]) : "no quorum";
        return $"{CountText.Of(partitionsAtRisk.Count, "partition")} would have {outcome}";
    }

    private static DataSafety? FindUnknownNodes(ClusterAssessment assessment) =>
        assessment.Stops.Values.All(stop => stop.Verdict == SafetyVerdict.Safe) ? null : QuoteReasons(assessment.Stops) switch
        {
            "" => Checking,
            var reasons => new(SafetyLevel.Unknown, "Cannot tell whether a node can be stopped", reasons),
        };

    private static string QuoteReasons(IEnumerable<KeyValuePair<string, SafetyResponse>> stops) =>
        string.Join(' ', stops.SelectMany(node => node.Value.Reasons).Distinct(StringComparer.Ordinal).Take(MaxQuotedReasons));

    private static string DescribeGrowth(RingResponse ring) => ReplicaAvailability.CountNeededCopies(ring, ring.Replicas) < ring.Replicas
        ? " Add nodes to tolerate a failure."
        : $" With N={ring.Replicas}, R={ring.ReadQuorum} and W={ring.WriteQuorum}, requests need every replica.";

    private static DataSafety DescribeGuarantee(ClusterAssessment assessment, RingResponse ring) => new(
        SafetyLevel.Safe,
        $"Your data survives the loss of {(assessment.Availability.FaultCount > 0 ? "one more node" : "any one node")}",
        "Each node has confirmed that every key keeps its quorums without it."
            + (ring.WriteQuorum == 1 ? " With W=1, however, the latest writes may be on one disk only." : ""));
}
