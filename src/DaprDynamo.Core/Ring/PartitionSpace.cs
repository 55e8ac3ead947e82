using System.Globalization;
using System.Numerics;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// The hash space, divided into Q equal partitions (Dynamo, section 6.2, strategy 3). Q is a power of two and is fixed when the cluster is
/// created. A key's partition is the top log2(Q) bits of its position.
/// </summary>
public sealed record PartitionSpace
{
    /// <summary>The maximum number of partitions. With more, the members' token lists would be too large to gossip.</summary>
    public const int MaxCount = 65_536;

    private readonly int _ringPositionShiftBits;

    /// <summary>Creates a space with the given number of partitions.</summary>
    /// <param name="count">Q: a power of two, 1 to <see cref="MaxCount"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException">The count is not a power of two, or is out of range.</exception>
    public PartitionSpace(int count)
    {
        if (count is < 1 or > MaxCount || !BitOperations.IsPow2(count))
        {
            throw new ArgumentOutOfRangeException(
                nameof(count),
                count,
                string.Create(CultureInfo.InvariantCulture, $"The number of partitions must be a power of two from 1 to {MaxCount}."));
        }

        Count = count;
        _ringPositionShiftBits = 64 - BitOperations.Log2((uint)count);
    }

    /// <summary>The number of partitions, Q.</summary>
    public int Count { get; }

    /// <summary>Returns whether a number is the zero-based index of a partition.</summary>
    public bool Contains(int partition) => partition >= 0 && partition < Count;

    /// <summary>Returns the zero-based index of the partition that contains a key.</summary>
    public int PartitionOf(Key key) => PartitionAt(key.RingPosition);

    // Take the top bits of the hash. Return 0 explicitly if there is only one partition: that case needs a shift by 64, which C# treats as
    // a shift by 0.
    internal int PartitionAt(ulong ringPosition) => Count == 1 ? 0 : (int)(ringPosition >> _ringPositionShiftBits);

    /// <summary>Returns the first and the last ring position (64-bit key hash) of the partition with the given zero-based index.</summary>
    public (ulong First, ulong Last) RingPositionRangeOf(int partition) =>
        Count == 1
            ? (0, ulong.MaxValue)
            : ((ulong)partition << _ringPositionShiftBits, ((ulong)(partition + 1) << _ringPositionShiftBits) - 1);
}
