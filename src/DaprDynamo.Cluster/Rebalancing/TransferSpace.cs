using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Estimates whether the partitions that a ring change copies fit on their new owners. A change that fills them never finishes, blocks all
/// other changes, and makes writes fail.
/// </summary>
public static class TransferSpace
{
    // Partitions differ in size, and clients keep writing during the copy, so require more space than the average suggests.
    private const double SafetyFactor = 1.2;
    private const double BytesPerMebibyte = 1024 * 1024;

    /// <summary>Checks each new owner whose space is known. The partitions that it gives up free nothing until the change ends.</summary>
    /// <param name="ring">The ring before the change.</param>
    /// <param name="gains">The replicas that the change copies.</param>
    /// <param name="spaceOf">Returns a member's space; null if it is unknown.</param>
    /// <returns>The verdict. A denial names the members that would be full.</returns>
    public static Approval Check(Placement ring, IEnumerable<ReplicaGain> gains, Func<string, StoreSpace?> spaceOf)
    {
        var partitionBytes = EstimatePartitionBytes(ring, spaceOf);
        var shortages = new List<string>();
        foreach (var gained in gains.GroupBy(gain => gain.NodeId).OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            var neededBytes = gained.Count() * partitionBytes * SafetyFactor;
            if (spaceOf(gained.Key) is { } space && neededBytes > space.AvailableBytes)
            {
                var needed = Math.Ceiling(neededBytes / BytesPerMebibyte);
                var available = Math.Floor(space.AvailableBytes / BytesPerMebibyte);
                shortages.Add(FormattableString.Invariant($"{gained.Key} needs about {needed:N0} MiB, but can take {available:N0} MiB"));
            }
        }

        return shortages.Count == 0 ? Approval.Granted : Approval.Denied($"The data will not fit: {string.Join("; ", shortages)}.");
    }

    /// <summary>Takes the median of the members' averages, so that one that is refilling or holds many hints does not distort it.</summary>
    private static double EstimatePartitionBytes(Placement ring, Func<string, StoreSpace?> spaceOf)
    {
        var averages = Enumerable.Range(0, ring.PartitionSpace.Count)
            .SelectMany(partition => ring.PreferenceListOf(partition).ReplicaIds)
            .CountBy(nodeId => nodeId, StringComparer.Ordinal)
            .Select(owner => spaceOf(owner.Key)?.DataBytes / (double)owner.Value)
            .OfType<double>().Order().ToList();
        return averages.Count == 0 ? 0 : averages[averages.Count / 2];
    }
}
