using System.Buffers.Binary;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>How far the background check for corrupt data has come.</summary>
/// <param name="Fraction">The completed part of the current pass, from 0 to 1.</param>
/// <param name="LastPassEndedAt">When the last complete pass ended; null if none has.</param>
public sealed record ScrubProgress(double Fraction, DateTimeOffset? LastPassEndedAt);

/// <summary>The persisted state of the <see cref="Scrubber"/>.</summary>
/// <param name="Step">The current step of the pass.</param>
/// <param name="After">Where the step continues; null at its beginning.</param>
/// <param name="LastPassEndedAtMs">When the last pass ended, in milliseconds since 1970; 0 if none has.</param>
internal sealed record ScrubPosition(int Step, Key? After, long LastPassEndedAtMs)
{
    internal static readonly ScrubPosition Start = new(Step: 0, After: null, LastPassEndedAtMs: 0);

    private const int HeaderSizeBytes = sizeof(int) + sizeof(long);

    internal static ScrubPosition Decode(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadInt32LittleEndian(bytes),
        bytes.Length > HeaderSizeBytes ? Key.FromUtf8(bytes[HeaderSizeBytes..]) : null,
        BinaryPrimitives.ReadInt64LittleEndian(bytes[sizeof(int)..]));

    internal byte[] Encode()
    {
        var header = new byte[HeaderSizeBytes];
        BinaryPrimitives.WriteInt32LittleEndian(header, Step);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(sizeof(int)), LastPassEndedAtMs);
        return [.. header, .. (After?.Utf8 ?? default).Span];
    }
}
