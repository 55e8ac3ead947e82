using System.Collections.Immutable;
using System.Text;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Membership;

/// <summary>The persistent state of <see cref="DiskWatermarks"/>, and its encoding.</summary>
/// <param name="IsShutDown">Whether the process that saved this state shut down cleanly.</param>
/// <param name="Own">This node's watermark.</param>
/// <param name="Peers">What this node remembers of each peer's disk.</param>
/// <param name="Unconfirmed">For each peer that has not yet ruled out a rollback of this node, the earliest start in question.</param>
internal sealed record SavedWatermarks(
    bool IsShutDown,
    ulong Own,
    ImmutableSortedDictionary<string, RememberedWatermarks> Peers,
    ImmutableSortedDictionary<string, RestorePoint> Unconfirmed)
{
    internal static readonly SavedWatermarks Empty = new(
        IsShutDown: false,
        Own: 0,
        ImmutableSortedDictionary.Create<string, RememberedWatermarks>(StringComparer.Ordinal),
        ImmutableSortedDictionary.Create<string, RestorePoint>(StringComparer.Ordinal));

    internal static SavedWatermarks Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes), Encoding.UTF8);
        var isShutDown = reader.ReadBoolean();
        var own = reader.ReadUInt64();
        var peers = Empty.Peers;
        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            peers = peers.Add(reader.ReadString(), new(reader.ReadUInt64(), []));
        }

        // Releases before 0.4.0 wrote nothing more.
        if (reader.BaseStream.Position == bytes.Length)
        {
            return new(isShutDown, own, peers, Empty.Unconfirmed);
        }

        foreach (var (nodeId, peer) in peers)
        {
            peers = peers.SetItem(nodeId, peer with { Received = [.. ReadNumbers(reader)] });
        }

        var unconfirmed = Empty.Unconfirmed;
        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            unconfirmed = unconfirmed.Add(reader.ReadString(), new(reader.ReadUInt64(), [.. ReadNumbers(reader)]));
        }

        return new(isShutDown, own, peers, unconfirmed);
    }

    internal byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(IsShutDown);
        writer.Write(Own);
        writer.Write7BitEncodedInt(Peers.Count);
        foreach (var (nodeId, peer) in Peers)
        {
            writer.Write(nodeId);
            writer.Write(peer.Latest);
        }

        foreach (var peer in Peers.Values)
        {
            WriteNumbers(writer, peer.Received);
        }

        writer.Write7BitEncodedInt(Unconfirmed.Count);
        foreach (var (nodeId, point) in Unconfirmed)
        {
            writer.Write(nodeId);
            writer.Write(point.Watermark);
            WriteNumbers(writer, point.LaterGenerations);
        }

        writer.Flush();
        return bytes.ToArray();
    }

    private static List<ulong> ReadNumbers(BinaryReader reader) =>
        [.. Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => reader.ReadUInt64())];

    private static void WriteNumbers(BinaryWriter writer, IReadOnlyCollection<ulong> numbers)
    {
        writer.Write7BitEncodedInt(numbers.Count);
        foreach (var number in numbers)
        {
            writer.Write(number);
        }
    }
}
