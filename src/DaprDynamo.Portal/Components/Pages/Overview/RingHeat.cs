using System.Buffers.Binary;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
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
        ArgumentNullException.ThrowIfNull(requests);
        var counts = new double[partitions];
        foreach (var operation in requests.SelectMany(request => request.KeyOperations).Where(each => each.Key != KeyHiding.HiddenKey))
        {
            counts[PartitionOf(operation.Key, partitions)]++;
        }

        return ToHeatLevels(counts);
    }

    /// <summary>Computes each partition's heat map level from the store size of the node that is its primary replica.</summary>
    public static IReadOnlyList<int> LevelsByStoreSize(RingView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        var sizes = view.Nodes.ToDictionary(node => node.NodeId, node => node.SizeBytes ?? 0, StringComparer.Ordinal);
        return ToHeatLevels([.. view.PreferenceLists.Select(list => list.Count == 0 ? 0.0 : sizes.GetValueOrDefault(list[0]))]);
    }

    /// <summary>Returns a key's partition, using the same hash as the nodes.</summary>
    /// <param name="partitions">The number of partitions (Q), a power of two.</param>
    public static int PartitionOf(string key, int partitions)
    {
        Span<byte> hash = stackalloc byte[MD5.HashSizeInBytes];
#pragma warning disable CA5351 // MD5 only distributes keys here; it is not used for security.
        MD5.HashData(Encoding.UTF8.GetBytes(key), hash);
#pragma warning restore CA5351
        return (int)((ulong)BinaryPrimitives.ReadUInt32BigEndian(hash) >> (32 - BitOperations.Log2((uint)partitions)));
    }

    private static int[] ToHeatLevels(double[] amounts)
    {
        var max = amounts.DefaultIfEmpty(0).Max();
        return [.. amounts.Select(amount => max == 0 ? 0 : (int)Math.Ceiling(MaxHeatLevel * amount / max))];
    }
}
