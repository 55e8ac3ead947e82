using System.Buffers.Binary;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>How far the background check for corrupt data has come.</summary>
/// <param name="Fraction">The completed part of the current pass, from 0 to 1.</param>
/// <param name="LastPassEndedAt">When the last pass that checked all data ended; null if none has.</param>
public sealed record ScrubProgress(double Fraction, DateTimeOffset? LastPassEndedAt);

/// <summary>The persisted state of the <see cref="Scrubber"/>.</summary>
/// <param name="Step">The current step of the pass.</param>
/// <param name="After">Where the step continues; null at its beginning.</param>
/// <param name="LastPassEndedAtMs">When the last pass without a failed step ended, in milliseconds since 1970; 0 if none has.</param>
/// <param name="HasFailedStep">Whether the current pass has left data unchecked.</param>
internal sealed record ScrubPosition(int Step, Key? After, long LastPassEndedAtMs, bool HasFailedStep = false)
{
    internal static readonly ScrubPosition Start = new(Step: 0, After: null, LastPassEndedAtMs: 0);

    private const int HeaderSizeBytes = sizeof(int) + sizeof(long);

    internal static ScrubPosition Decode(ReadOnlySpan<byte> bytes)
    {
        var storedTime = BinaryPrimitives.ReadInt64LittleEndian(bytes[sizeof(int)..]);
        var hasFailedStep = storedTime < 0;
        return new(
            BinaryPrimitives.ReadInt32LittleEndian(bytes),
            bytes.Length > HeaderSizeBytes ? Key.FromUtf8(bytes[HeaderSizeBytes..]) : null,
            hasFailedStep ? ~storedTime : storedTime,
            hasFailedStep);
    }

    internal byte[] Encode()
    {
        var header = new byte[HeaderSizeBytes];
        BinaryPrimitives.WriteInt32LittleEndian(header, Step);

        // The format has no space for a flag, so a failed step inverts the time.
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(sizeof(int)), HasFailedStep ? ~LastPassEndedAtMs : LastPassEndedAtMs);
        return [.. header, .. (After?.Utf8 ?? default).Span];
    }
}
