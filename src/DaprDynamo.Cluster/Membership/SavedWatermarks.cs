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
            peers = peers.Add(reader.ReadString(), RememberedWatermarks.WithUnknownPast(reader.ReadUInt64()));
        }

        // Releases before 0.4.0 wrote nothing more.
        if (reader.BaseStream.Position == bytes.Length)
        {
            return new(isShutDown, own, peers, Empty.Unconfirmed);
        }

        foreach (var (nodeId, peer) in peers)
        {
            peers = peers.SetItem(nodeId, peer with { Reaped = reader.ReadUInt64(), Received = reader.ReadUInt64() });
        }

        var unconfirmed = Empty.Unconfirmed;
        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            unconfirmed = unconfirmed.Add(reader.ReadString(), ReadRestorePoint(reader));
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
            writer.Write(peer.Reaped);
            writer.Write(peer.Received);
        }

        writer.Write7BitEncodedInt(Unconfirmed.Count);
        foreach (var (nodeId, point) in Unconfirmed)
        {
            writer.Write(nodeId);
            writer.Write(point.Watermark);
            writer.Write(point.PeerWatermark);
            writer.Write7BitEncodedInt(point.LaterGenerations.Count);
            foreach (var generation in point.LaterGenerations)
            {
                writer.Write(generation);
            }
        }

        writer.Flush();
        return bytes.ToArray();
    }

    private static RestorePoint ReadRestorePoint(BinaryReader reader)
    {
        var point = new RestorePoint(reader.ReadUInt64(), []) { PeerWatermark = reader.ReadUInt64() };
        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            point = point.WithGeneration(reader.ReadUInt64());
        }

        return point;
    }
}
