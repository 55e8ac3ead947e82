using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// A managed MD5 (RFC 1321) for short inputs such as keys and record digests. .NET's MD5 calls a native library, and for short inputs the
/// overhead of that call dominates. In the benchmark <c>codecs</c> (DaprDynamo.Benchmarks, Linux), this class is 3.7 times as fast for up
/// to 48 bytes and twice as fast for 100 bytes. For 1,024 bytes it is slower, so long inputs should use .NET's MD5.
/// </summary>
internal static class Md5
{
    internal const int HashSizeBytes = 16;

    private const int BlockSizeBytes = 64;
    private const int WordsPerBlock = 16;

    /// <summary>The table T of RFC 1321: entry i is the integer part of 2^32 * abs(sin(i + 1)).</summary>
    private static readonly uint[] Sines =
    [
        0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
        0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
        0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
        0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
        0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
        0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
        0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
        0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391,
    ];

    /// <summary>The left rotations, in bits. Each of the four rounds cycles through four of them.</summary>
    private static readonly byte[] Rotations = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];

    /// <summary>Writes the 16-byte hash of the source to the destination.</summary>
    internal static void HashData(ReadOnlySpan<byte> source, Span<byte> destination)
    {
        Span<uint> state = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476];
        var remaining = source;
        for (; remaining.Length >= BlockSizeBytes; remaining = remaining[BlockSizeBytes..])
        {
            ProcessBlock(state, remaining);
        }

        // Pad the remainder with a 1 bit and zeros, and end the last block with the message length in bits.
        Span<byte> padded = stackalloc byte[2 * BlockSizeBytes];
        padded.Clear();
        remaining.CopyTo(padded);
        padded[remaining.Length] = 0x80;
        padded = padded[..(remaining.Length + 1 + sizeof(ulong) <= BlockSizeBytes ? BlockSizeBytes : 2 * BlockSizeBytes)];
        BinaryPrimitives.WriteUInt64LittleEndian(padded[^sizeof(ulong)..], (ulong)source.Length * 8);
        for (; !padded.IsEmpty; padded = padded[BlockSizeBytes..])
        {
            ProcessBlock(state, padded);
        }

        for (var i = 0; i < state.Length; i++)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(destination[(i * sizeof(uint))..], state[i]);
        }
    }

    // Optimize from the first call, because a node hashes many keys while it catches up, before tiered compilation gets to this.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void ProcessBlock(Span<uint> state, ReadOnlySpan<byte> block)
    {
        var (a, b, c, d) = (state[0], state[1], state[2], state[3]);
        for (var step = 0; step < 16; step++)
        {
            (a, b, c, d) = (d, ComputeStep(a, b, (b & c) | (~b & d), step, block, word: step), b, c);
        }

        for (var step = 16; step < 32; step++)
        {
            (a, b, c, d) = (d, ComputeStep(a, b, (d & b) | (~d & c), step, block, word: (5 * step) + 1), b, c);
        }

        for (var step = 32; step < 48; step++)
        {
            (a, b, c, d) = (d, ComputeStep(a, b, b ^ c ^ d, step, block, word: (3 * step) + 5), b, c);
        }

        for (var step = 48; step < 64; step++)
        {
            (a, b, c, d) = (d, ComputeStep(a, b, c ^ (b | ~d), step, block, word: 7 * step), b, c);
        }

        state[0] += a;
        state[1] += b;
        state[2] += c;
        state[3] += d;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint ComputeStep(uint a, uint b, uint mixed, int step, ReadOnlySpan<byte> block, int word)
    {
        var sum = a + mixed + Sines[step] + BinaryPrimitives.ReadUInt32LittleEndian(block[(word % WordsPerBlock * sizeof(uint))..]);
        return b + BitOperations.RotateLeft(sum, Rotations[(step / 16 * 4) + (step % 4)]);
    }
}
