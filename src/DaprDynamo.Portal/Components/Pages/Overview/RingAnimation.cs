namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>The transfer of one partition replica between two nodes.</summary>
/// <param name="FromId">The previous owner, or the primary if the partition gains a replica without losing one.</param>
/// <param name="ToId">The new owner.</param>
public sealed record RingMove(int Partition, string FromId, string ToId);

/// <summary>The animation state of a ring change: the replicas that move, and how many are shown as arrived.</summary>
public sealed record RingAnimation
{
    /// <summary>The preference lists before the change.</summary>
    public required IReadOnlyList<IReadOnlyList<string>> PreferenceListsBefore { get; init; }

    /// <summary>The preference lists after the change.</summary>
    public required IReadOnlyList<IReadOnlyList<string>> PreferenceListsAfter { get; init; }

    /// <summary>The moves by destination node, in the order in which that node copies them.</summary>
    public required IReadOnlyDictionary<string, IReadOnlyList<RingMove>> Moves { get; init; }

    /// <summary>The number of replicas shown as arrived, by destination node.</summary>
    public required IReadOnlyDictionary<string, int> ArrivedReplicaCountByNode { get; init; }

    /// <summary>The total number of replicas that move.</summary>
    public int MoveCount => Moves.Values.Sum(moves => moves.Count);

    /// <summary>The total number of replicas shown as arrived.</summary>
    public int ArrivedReplicaCount => ArrivedReplicaCountByNode.Values.Sum();

    /// <summary>Returns the partitions that have a replica that is not yet shown as arrived.</summary>
    public IReadOnlySet<int> FindMovingPartitions() =>
        Moves.SelectMany(node => node.Value.Skip(ArrivedReplicaCountByNode[node.Key])).Select(move => move.Partition).ToHashSet();

    /// <summary>Computes the moves between two sets of preference lists; returns null if nothing moves.</summary>
    public static RingAnimation? Between(IReadOnlyList<IReadOnlyList<string>> before, IReadOnlyList<IReadOnlyList<string>> after)
    {
        var moves = before.Zip(after).Index().SelectMany(list => MovesOf(list.Index, list.Item.First, list.Item.Second))
            .GroupBy(move => move.ToId, StringComparer.Ordinal)
            .ToDictionary(group => group.Key, group => (IReadOnlyList<RingMove>)[.. group], StringComparer.Ordinal);
        return moves.Count == 0 ? null : new RingAnimation
        {
            PreferenceListsBefore = before,
            PreferenceListsAfter = after,
            Moves = moves,
            ArrivedReplicaCountByNode = moves.Keys.ToDictionary(nodeId => nodeId, _ => 0, StringComparer.Ordinal),
        };
    }

    /// <summary>Advances the animation by one frame toward the reported progress, at a limited speed so that it stays visible.</summary>
    /// <param name="copiedReplicaCountOf">Returns the number of replicas that a node has copied.</param>
    /// <param name="minFrameCount">The minimum number of frames for the whole animation.</param>
    public RingAnimation Advance(Func<string, int> copiedReplicaCountOf, int minFrameCount)
    {
        return this with { ArrivedReplicaCountByNode = Moves.Keys.ToDictionary(nodeId => nodeId, NextArrived, StringComparer.Ordinal) };

        int NextArrived(string nodeId)
        {
            var total = Moves[nodeId].Count;
            var maxPerFrame = (total + minFrameCount - 1) / minFrameCount;
            var reported = Math.Min(total, copiedReplicaCountOf(nodeId));
            return Math.Clamp(reported, ArrivedReplicaCountByNode[nodeId], ArrivedReplicaCountByNode[nodeId] + maxPerFrame);
        }
    }

    private static IEnumerable<RingMove> MovesOf(int partition, IReadOnlyList<string> before, IReadOnlyList<string> after)
    {
        if (before.Count == 0)
        {
            return [];
        }

        var formerOwners = before.Except(after, StringComparer.Ordinal).ToList();
        return after.Except(before, StringComparer.Ordinal)
            .Select((newOwner, index) => new RingMove(partition, index < formerOwners.Count ? formerOwners[index] : before[0], newOwner));
    }
}
