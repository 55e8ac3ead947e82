namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>A node's arc in the ring diagram.</summary>
/// <param name="Start">The start angle, as a fraction of a full circle.</param>
/// <param name="Length">The angular length, as a fraction of a full circle.</param>
/// <param name="PartitionCapacity">The number of partitions that fit in the arc, including those that the node is about to gain.</param>
/// <param name="Partitions">The partitions for which the node is the primary replica, in clockwise order.</param>
public sealed record NodeArc(string NodeId, double Start, double Length, int PartitionCapacity, IReadOnlyList<int> Partitions)
{
    /// <summary>The angle of the arc's midpoint, where the node's label is placed.</summary>
    public double MidpointAngle => Start + (Length / 2);

    /// <summary>The angular length that the node's current partitions occupy.</summary>
    public double OccupiedLength => Length * Partitions.Count / PartitionCapacity;
}

/// <summary>A section of the ring diagram that covers adjacent partitions with the same highlight level, and is drawn as one arc.</summary>
/// <param name="Start">The start angle, as a fraction of a full circle.</param>
/// <param name="Length">The angular length, as a fraction of a full circle.</param>
/// <param name="Level">What the partitions have in common, such as their heat level; 1 for a plain highlight.</param>
public readonly record struct RingRun(double Start, double Length, int Level);

/// <summary>
/// Positions nodes and partitions on the ring diagram. In hash order, the nodes' partitions would interleave and hide each node's share.
/// Instead, each node gets one contiguous arc, in which partitions with the same replicas are adjacent.
/// </summary>
public sealed class RingLayout
{
    private const double MaxGapBetweenArcs = 0.006;
    private const double MaxTotalGapFractionOfCircle = 0.15;

    // The fraction of the circle that is reserved for a node without partitions, so that there is space for its label.
    private const double EmptyNodeArcFraction = 0.03;

    private readonly Dictionary<int, double> _angleByPartition = [];

    private RingLayout(IReadOnlyList<NodeArc> arcs)
    {
        Arcs = arcs;
        foreach (var arc in arcs)
        {
            foreach (var (position, partition) in arc.Partitions.Index())
            {
                _angleByPartition[partition] = arc.Start + (arc.Length * (position + 0.5) / arc.PartitionCapacity);
            }
        }
    }

    /// <summary>The nodes' arcs, in clockwise order.</summary>
    public IReadOnlyList<NodeArc> Arcs { get; }

    /// <summary>The partitions, in clockwise order.</summary>
    public IEnumerable<int> Partitions => Arcs.SelectMany(arc => arc.Partitions);

    /// <summary>Computes the layout of a ring.</summary>
    /// <param name="nodeIds">The nodes, in clockwise order.</param>
    /// <param name="preferenceLists">Each partition's replicas, primary first.</param>
    /// <param name="listsAfter">
    /// The preference lists after the current ring change, used to reserve space; null if there is no change.
    /// </param>
    public static RingLayout Of(
        IReadOnlyList<string> nodeIds,
        IReadOnlyList<IReadOnlyList<string>> preferenceLists,
        IReadOnlyList<IReadOnlyList<string>>? listsAfter = null)
    {
        var positions = nodeIds.Index().ToDictionary(node => node.Item, node => node.Index, StringComparer.Ordinal);
        var owned = preferenceLists.Index().Where(list => list.Item.Count > 0)
            .OrderBy(list => Distance(list.Item, 1)).ThenBy(list => Distance(list.Item, 2)).ThenBy(list => list.Index)
            .GroupBy(list => list.Item[0], list => list.Index, StringComparer.Ordinal)
            .ToDictionary(group => group.Key, group => (IReadOnlyList<int>)[.. group], StringComparer.Ordinal);
        var ownedAfter = (listsAfter ?? []).Where(list => list.Count > 0).CountBy(list => list[0], StringComparer.Ordinal)
            .ToDictionary(StringComparer.Ordinal);
        var slots = nodeIds.Select(nodeId => Math.Max(owned.GetValueOrDefault(nodeId)?.Count ?? 0, ownedAfter.GetValueOrDefault(nodeId)))
            .ToList();
        var empty = Math.Max(1, slots.Sum() * EmptyNodeArcFraction);
        var total = slots.Sum(count => count == 0 ? empty : count);
        var gap = nodeIds.Count < 2 ? 0 : Math.Min(MaxGapBetweenArcs, MaxTotalGapFractionOfCircle / nodeIds.Count);
        var arcs = new List<NodeArc>(nodeIds.Count);
        var start = 0.0;
        foreach (var (nodeId, count) in nodeIds.Zip(slots))
        {
            var length = (1 - (gap * nodeIds.Count)) * (count == 0 ? empty : count) / total;
            arcs.Add(new NodeArc(nodeId, start + (gap / 2), length, Math.Max(1, count), owned.GetValueOrDefault(nodeId) ?? []));
            start += length + gap;
        }

        return new RingLayout(arcs);

        // Returns the clockwise distance, in nodes, from a partition's primary replica to the replica at the given position in its
        // preference list. The partitions in every node's arc are sorted by this distance.
        int Distance(IReadOnlyList<string> list, int position) => list.Count <= position ? 0
            : (positions.GetValueOrDefault(list[position]) - positions.GetValueOrDefault(list[0]) + nodeIds.Count) % nodeIds.Count;
    }

    /// <summary>
    /// Returns the angle of a partition's midpoint, as a fraction of a full circle; null if the partition has no replica.
    /// </summary>
    public double? AngleOf(int partition) => _angleByPartition.TryGetValue(partition, out var turn) ? turn : null;

    /// <summary>The node's arc; null when it has none.</summary>
    public NodeArc? ArcOf(string nodeId) => Arcs.FirstOrDefault(arc => arc.NodeId == nodeId);

    /// <summary>Returns the partition at an angle; null in a gap between arcs or in an empty slot.</summary>
    public int? PartitionAt(double angleInTurns)
    {
        foreach (var arc in Arcs)
        {
            if (angleInTurns >= arc.Start && angleInTurns < arc.Start + arc.Length)
            {
                var position = (int)((angleInTurns - arc.Start) / arc.Length * arc.PartitionCapacity);
                return position < arc.Partitions.Count ? arc.Partitions[position] : null;
            }
        }

        return null;
    }

    /// <summary>Returns the partition that is a number of positions further around the ring; null if there are no partitions.</summary>
    /// <param name="partition">The starting partition; null to start between the last and the first.</param>
    /// <param name="steps">The number of positions clockwise; negative for counterclockwise.</param>
    public int? PartitionAtOffset(int? partition, int steps)
    {
        var order = Partitions.ToList();
        var startWithoutPartition = steps > 0 ? -1 : 0;
        var position = partition is { } from ? order.IndexOf(from) : startWithoutPartition;
        return order.Count == 0 ? null : order[(((position + steps) % order.Count) + order.Count) % order.Count];
    }

    /// <summary>
    /// Merges adjacent partitions with the same highlight level into sections that can each be drawn as one arc. Partitions at level 0 are
    /// omitted.
    /// </summary>
    public IReadOnlyList<RingRun> MergeIntoSegments(Func<int, int> levelOf)
    {
        var runs = new List<RingRun>();
        foreach (var arc in Arcs)
        {
            var slot = arc.Length / arc.PartitionCapacity;
            for (int first = 0, next; first < arc.Partitions.Count; first = next)
            {
                var level = levelOf(arc.Partitions[first]);
                next = first + 1;
                while (next < arc.Partitions.Count && levelOf(arc.Partitions[next]) == level)
                {
                    next++;
                }

                if (level > 0)
                {
                    runs.Add(new RingRun(arc.Start + (slot * first), slot * (next - first), level));
                }
            }
        }

        return runs;
    }
}
