using System.Buffers;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// Serializes a <see cref="TransactionRole"/> within a register. Layout: kind and flag, attempt, and then an intent's ID, anchor, start
/// order and receipts, or a decision's number of intents and the key and ID of each.
/// </summary>
internal static class TransactionRoleCodec
{
    private const ulong IntentKind = 1;
    private const ulong DecisionKind = 2;
    private const ulong MayBeAcknowledgedFlag = 4;

    internal static void Write(IBufferWriter<byte> to, TransactionRole role)
    {
        var kind = role switch
        {
            Intent => IntentKind,
            Decision => DecisionKind,
        };
        Varint.Write(to, kind | (role.MayBeAcknowledged ? MayBeAcknowledgedFlag : 0));
        Fixed64.Write(to, role.AttemptId);
        if (role is Intent intent)
        {
            Fixed64.Write(to, intent.Id);
            WriteKey(to, intent.Anchor);
            Fixed64.Write(to, intent.StartOrder);
            ReceiptCodec.WriteList(to, intent.Receipt is { } receipt ? [receipt] : []);
            return;
        }

        var intents = ((Decision)role).Intents;
        Varint.Write(to, (ulong)intents.Length);
        foreach (var (key, id) in intents)
        {
            WriteKey(to, key);
            Fixed64.Write(to, id);
        }
    }

    /// <exception cref="ArgumentException">The bytes are malformed.</exception>
    internal static TransactionRole Read(ReadOnlySpan<byte> from, ref int offset)
    {
        var kind = Varint.Read(from, ref offset);
        var attemptId = Fixed64.Read(from, ref offset);
        TransactionRole role = (kind & ~MayBeAcknowledgedFlag) switch
        {
            IntentKind => ReadIntent(attemptId, from, ref offset),
            DecisionKind => ReadDecision(attemptId, from, ref offset),
            _ => throw new ArgumentException("Unknown role in a transaction."),
        };
        return role with { MayBeAcknowledged = (kind & MayBeAcknowledgedFlag) != 0 };
    }

    private static Intent ReadIntent(ulong attemptId, ReadOnlySpan<byte> from, ref int offset) =>
        new(attemptId, Fixed64.Read(from, ref offset), ReadKey(from, ref offset), Fixed64.Read(from, ref offset))
        {
            Receipt = ReceiptCodec.ReadList(from, ref offset) is [var receipt] ? receipt : null,
        };

    private static Decision ReadDecision(ulong attemptId, ReadOnlySpan<byte> from, ref int offset)
    {
        var intents = new IntentReference[ReceiptCodec.ReadCount(from, ref offset)];
        for (var i = 0; i < intents.Length; i++)
        {
            intents[i] = new(ReadKey(from, ref offset), Fixed64.Read(from, ref offset));
        }

        return new(attemptId, [.. intents]);
    }

    private static void WriteKey(IBufferWriter<byte> to, Key key)
    {
        Varint.Write(to, (ulong)key.Utf8.Length);
        to.Write(key.Utf8.Span);
    }

    private static Key ReadKey(ReadOnlySpan<byte> from, ref int offset)
    {
        var length = checked((int)Varint.Read(from, ref offset));
        var utf8 = from.Slice(offset, length);
        offset += length;
        return Key.TryFromUtf8(utf8, out var key) ? key : throw new ArgumentException("A transaction's key is malformed.");
    }
}
