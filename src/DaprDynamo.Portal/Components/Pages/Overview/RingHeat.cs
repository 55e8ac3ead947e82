using System.Text;
using DaprDynamo.Core.Ring;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>Computes the ring's heat map: a level per partition, from 0 (none) to <see cref="MaxHeatLevel"/> (the maximum).</summary>
public static class RingHeat
{
    /// <summary>The highest heat level.</summary>
    public const int MaxHeatLevel = 5;

    /// <summary>Computes each partition's heat map level from the number of recent requests to it.</summary>
    public static IReadOnlyList<int> LevelsByRequestCount(IEnumerable<RequestTrace> requests, int partitions)
    {
        var space = new PartitionSpace(partitions);
        var counts = new double[partitions];
        foreach (var operation in requests.SelectMany(request => request.KeyOperations).Where(each => each.Key != KeyHiding.HiddenKey))
        {
            if (Key.TryFromUtf8(Encoding.UTF8.GetBytes(operation.Key), out var key))
            {
                counts[space.PartitionOf(key)]++;
            }
        }

        return ToHeatLevels(counts);
    }

    /// <summary>Computes each partition's heat map level from the store size of the node that is its primary replica.</summary>
    public static IReadOnlyList<int> LevelsByStoreSize(RingView view)
    {
        var sizes = view.Nodes.ToDictionary(node => node.NodeId, node => node.SizeBytes ?? 0, StringComparer.Ordinal);
        return ToHeatLevels([.. view.PreferenceLists.Select(list => list.Count == 0 ? 0.0 : sizes.GetValueOrDefault(list[0]))]);
    }

    private static int[] ToHeatLevels(double[] amounts)
    {
        var max = amounts.DefaultIfEmpty(0).Max();
        return [.. amounts.Select(amount => max == 0 ? 0 : (int)Math.Ceiling(MaxHeatLevel * amount / max))];
    }
}
