using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// How far a stream has delivered changes: a position in each member's change log. Clients hold it as an event ID, and can resume from it
/// on any node.
/// </summary>
public sealed class ChangePosition
{
    private const byte Version = 1;
    private const int MaxMembers = 1000;
    private const int MaxTextLength = 64 * 1024;

    private string? _text;

    internal ChangePosition(ImmutableSortedDictionary<string, FeedPosition> feeds) => FeedPositionsByNode = feeds;

    /// <summary>The position in each member's change log, keyed by node ID.</summary>
    public ImmutableSortedDictionary<string, FeedPosition> FeedPositionsByNode { get; }

    internal static ChangePosition Of(IEnumerable<KeyValuePair<string, FeedPosition>> feeds) =>
        new(feeds.ToImmutableSortedDictionary(StringComparer.Ordinal));

    /// <summary>Parses the result of <see cref="ToString"/>.</summary>
    /// <returns>False for any other text.</returns>
    public static bool TryParse(string text, [NotNullWhen(true)] out ChangePosition? position)
    {
        ArgumentNullException.ThrowIfNull(text);
        position = null;
        if (text.Length > MaxTextLength || !Base64Url.IsValid(text))
        {
            return false;
        }

        ReadOnlySpan<byte> remaining = Base64Url.DecodeFromChars(text);
        if (remaining.IsEmpty || remaining[0] != Version)
        {
            return false;
        }

        remaining = remaining[1..];
        var feeds = ImmutableSortedDictionary.CreateBuilder<string, FeedPosition>(StringComparer.Ordinal);
        while (!remaining.IsEmpty)
        {
            var idLength = remaining[0];
            if (remaining.Length < 1 + idLength + (2 * sizeof(ulong)) || feeds.Count == MaxMembers)
            {
                return false;
            }

            var nodeId = Encoding.ASCII.GetString(remaining.Slice(1, idLength));
            var feed = BinaryPrimitives.ReadUInt64LittleEndian(remaining[(1 + idLength)..]);
            var number = BinaryPrimitives.ReadInt64LittleEndian(remaining[(1 + idLength + sizeof(ulong))..]);
            if (!NodeId.IsValid(nodeId) || number < 0 || feeds.ContainsKey(nodeId))
            {
                return false;
            }

            feeds.Add(nodeId, new(feed, number));
            remaining = remaining[(1 + idLength + (2 * sizeof(ulong)))..];
        }

        position = new(feeds.ToImmutable());
        return position.ToString() == text;
    }

    /// <summary>The position in URL-safe base64. It is opaque to clients.</summary>
    public override string ToString() => _text ??= Encode();

    private string Encode()
    {
        var bytes = new ArrayBufferWriter<byte>();
        bytes.Write([Version]);
        foreach (var (nodeId, (feed, number)) in FeedPositionsByNode)
        {
            var part = bytes.GetSpan(1 + nodeId.Length + (2 * sizeof(ulong)));
            part[0] = (byte)Encoding.ASCII.GetBytes(nodeId, part[1..]);
            BinaryPrimitives.WriteUInt64LittleEndian(part[(1 + nodeId.Length)..], feed);
            BinaryPrimitives.WriteInt64LittleEndian(part[(1 + nodeId.Length + sizeof(ulong))..], number);
            bytes.Advance(1 + nodeId.Length + (2 * sizeof(ulong)));
        }

        return Base64Url.EncodeToString(bytes.WrittenSpan);
    }
}
