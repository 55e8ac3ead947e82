using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Merkle;

/// <summary>
/// An immutable two-level Merkle tree of one partition on one replica (Dynamo, section 4.7). Each of the <see cref="LeafCount"/> leaves is
/// the XOR of the <see cref="RecordDigest"/>s of its keys, so a write updates one leaf and the order of writes does not matter. Two
/// replicas find their differences by comparing the roots, then the leaves, then the keys of the leaves that differ.
/// </summary>
public sealed class HashTree
{
    /// <summary>The number of leaves. A set of leaves fits in a 64-bit mask.</summary>
    public const int LeafCount = 64;

    /// <summary>The mask of all leaves.</summary>
    public const ulong AllLeaves = ulong.MaxValue;

    // The cached root hash; null until it is first read.
    private StrongBox<ulong>? _root;

    private HashTree(ImmutableArray<ulong> leaves) => Leaves = leaves;

    /// <summary>The hashes of the leaves.</summary>
    public ImmutableArray<ulong> Leaves { get; }

    /// <summary>The hash of all leaves; 0 for an empty tree.</summary>
    public ulong Root => (_root ??= new(RootOf(Leaves.AsSpan()))).Value;

    /// <summary>Creates a tree from its leaves.</summary>
    /// <exception cref="ArgumentException">The number of leaves is not <see cref="LeafCount"/>.</exception>
    public static HashTree FromLeaves(ImmutableArray<ulong> leaves) =>
        leaves.Length == LeafCount ? new(leaves) : throw new ArgumentException($"A hash tree has {LeafCount} leaves.", nameof(leaves));

    /// <summary>
    /// Returns the index of a key's leaf. It uses the low bits of the key's hash, because all keys of a partition share the high bits.
    /// </summary>
    public static int LeafIndexOf(Key key) => (int)(key.RingPosition % LeafCount);

    /// <summary>Returns whether a mask of leaves includes the leaf with the given index.</summary>
    public static bool Includes(ulong leaves, int leafIndex) => (leaves >> leafIndex & 1) == 1;

    /// <summary>Returns a mask in which bit i is set if the two trees differ in leaf i.</summary>
    public static ulong DifferingLeavesMask(HashTree left, HashTree right)
    {
        var different = 0UL;
        for (var leaf = 0; leaf < LeafCount; leaf++)
        {
            different |= left.Leaves[leaf] == right.Leaves[leaf] ? 0 : 1UL << leaf;
        }

        return different;
    }

    private static ulong RootOf(ReadOnlySpan<ulong> leaves)
    {
        if (!leaves.ContainsAnyExcept(0UL))
        {
            return 0;
        }

        Span<byte> bytes = stackalloc byte[LeafCount * sizeof(ulong)];
        for (var leaf = 0; leaf < LeafCount; leaf++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[(leaf * sizeof(ulong))..], leaves[leaf]);
        }

        Span<byte> hash = stackalloc byte[MD5.HashSizeInBytes];
        MD5.HashData(bytes, hash);
        return BinaryPrimitives.ReadUInt64LittleEndian(hash);
    }
}
