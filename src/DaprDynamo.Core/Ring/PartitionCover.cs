using System.Collections.Immutable;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// Selects a small set of members that together store all given partitions, so that a cluster-wide query contacts few nodes.
/// </summary>
public static class PartitionCover
{
    /// <summary>
    /// Assigns each partition to one member by greedy set cover: it repeatedly picks the member that stores the most unassigned partitions.
    /// The result is close to the minimum, which would be expensive to find.
    /// </summary>
    /// <param name="partitions">The distinct partitions to cover.</param>
    /// <param name="replicasOf">Returns the replicas of a partition.</param>
    /// <param name="candidates">The members that may be chosen. Ties go to the earlier one.</param>
    /// <returns>The partitions to query on each chosen member, in order. Those that no candidate stores are omitted.</returns>
    public static ImmutableDictionary<string, ImmutableArray<int>> AssignPartitionsToMembers(
        IEnumerable<int> partitions, Func<int, IEnumerable<string>> replicasOf, IReadOnlyList<string> candidates)
    {
        var uncoveredByMember = candidates.ToDictionary(nodeId => nodeId, _ => new List<int>(), StringComparer.Ordinal);
        List<int> sorted = [.. partitions];
        sorted.Sort();
        foreach (var partition in sorted)
        {
            foreach (var nodeId in replicasOf(partition))
            {
                uncoveredByMember.GetValueOrDefault(nodeId)?.Add(partition);
            }
        }

        // Use an array of flags: every page of a list runs this, and sorted sets would cost more than the page's scan.
        var isAssigned = new bool[sorted.LastOrDefault() + 1];
        var chosen = ImmutableDictionary.CreateBuilder<string, ImmutableArray<int>>(StringComparer.Ordinal);
        while (candidates.MaxBy(nodeId => uncoveredByMember[nodeId].Count) is { } best && uncoveredByMember[best].Count > 0)
        {
            chosen[best] = [.. uncoveredByMember[best]];
            uncoveredByMember[best].ForEach(partition => isAssigned[partition] = true);
            foreach (var uncovered in uncoveredByMember.Values)
            {
                uncovered.RemoveAll(partition => isAssigned[partition]);
            }
        }

        return chosen.ToImmutable();
    }
}
