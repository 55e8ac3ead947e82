using System.Buffers;
using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// Encodes a register's receipts as release 0.2.0 did, without a fingerprint or an expiry. Registers of that release stay on disk until
/// their key is written again, and a register without receipts still has this format.
/// </summary>
internal static class LegacyReceipts
{
    /// <summary>Returns whether <see cref="WriteList"/> can encode these receipts.</summary>
    internal static bool AreAllLegacy(ImmutableArray<Receipt> receipts) => receipts.All(static receipt => IsLegacy(receipt));

    /// <summary>
    /// Writes a table of the distinct actors, and then each receipt's request ID and dot. A dot is the actor's number in the table, or 0 if
    /// nothing was written, and the counter.
    /// </summary>
    internal static void WriteList(IBufferWriter<byte> to, ImmutableArray<Receipt> receipts)
    {
        if (receipts.IsEmpty)
        {
            Varint.Write(to, 0);
            Varint.Write(to, 0);
            return;
        }

        List<Actor> actors = [.. receipts.Select(static receipt => receipt.Write?.Actor).OfType<Actor>().Distinct().Order()];
        VersionVectorCodec.Write(to, VersionVector.FromRanges(actors.Select(static actor => new DotRange(actor, 1, 1))));
        Varint.Write(to, (ulong)receipts.Length);
        foreach (var (requestId, write) in receipts)
        {
            Fixed64.Write(to, requestId);
            Varint.Write(to, write is { } dot ? (ulong)actors.BinarySearch(dot.Actor) + 1 : 0);
            Varint.Write(to, write?.Counter ?? 0);
        }
    }

    internal static ImmutableArray<Receipt> ReadList(ReadOnlySpan<byte> from, ref int offset)
    {
        var actors = VersionVectorCodec.ReadVector(from, ref offset).Ranges;
        var receipts = new Receipt[ReceiptCodec.ReadCount(from, ref offset)];
        for (var i = 0; i < receipts.Length; i++)
        {
            var requestId = Fixed64.Read(from, ref offset);
            var actor = checked((int)Varint.Read(from, ref offset));
            var counter = Varint.Read(from, ref offset);
            receipts[i] = new(requestId, actor == 0 ? null : new Dot(actors[actor - 1].Actor, counter));
        }

        return [.. receipts];
    }

    private static bool IsLegacy(Receipt receipt) => receipt is { RequestFingerprint: 0, IsOutcomeUnknown: false, Patch: null };
}
