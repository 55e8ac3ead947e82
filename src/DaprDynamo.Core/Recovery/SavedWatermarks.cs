using System.Collections.Immutable;
using System.Text;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Core.Recovery;

/// <summary>
/// The persistent evidence per peer for <see cref="RecoveryState"/>, and its encoding. While its data changes, a node increments its
/// watermark, persists it, and only then reports it in heartbeat responses. Peers persist the highest watermark of each member.
/// </summary>
/// <param name="IsShutDown">Whether the process that saved this state shut down cleanly.</param>
/// <param name="Own">This node's watermark.</param>
/// <param name="Peers">What this node remembers of each peer's disk.</param>
/// <param name="Unconfirmed">For each peer that has not yet ruled out a rollback of this node, the earliest start in question.</param>
public sealed record SavedWatermarks(
    bool IsShutDown,
    ulong Own,
    ImmutableSortedDictionary<string, RememberedWatermarks> Peers,
    ImmutableSortedDictionary<string, RestorePoint> Unconfirmed)
{
    /// <summary>The watermarks of a new disk.</summary>
    public static readonly SavedWatermarks Empty = new(
        IsShutDown: false,
        Own: 0,
        ImmutableSortedDictionary.Create<string, RememberedWatermarks>(StringComparer.Ordinal),
        ImmutableSortedDictionary.Create<string, RestorePoint>(StringComparer.Ordinal));

    /// <summary>
    /// The number of low bits of a watermark that hold the count. The higher bits hold the disk generation, which increases when the node's
    /// disk is replaced, so a new, empty disk is not mistaken for a rollback.
    /// </summary>
    private const int DiskGenerationShift = 40;

    /// <summary>See <see cref="DiskVersion.HistoryId"/>.</summary>
    public ulong HistoryId { get; init; }

    /// <summary>The peers that may still hold the values that this node has purged, because they may have been restored too.</summary>
    public ImmutableSortedSet<string> PossiblyStaleIds { get; init; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Reads the result of <see cref="Encode"/>, in this or an earlier release.</summary>
    public static SavedWatermarks Decode(byte[] bytes)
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
            var received = ReadList(reader, () => ReadVersion(reader));
            peers = peers.SetItem(nodeId, peer with { Received = [.. received], LatestRingEpoch = reader.ReadUInt64() });
        }

        var unconfirmed = Empty.Unconfirmed;
        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            unconfirmed = unconfirmed.Add(reader.ReadString(), new(ReadVersion(reader), [.. ReadList(reader, reader.ReadUInt64)]));
        }

        return new(isShutDown, own, peers, unconfirmed)
        {
            HistoryId = reader.ReadUInt64(),
            PossiblyStaleIds = Empty.PossiblyStaleIds.Union(ReadList(reader, reader.ReadString)),
        };
    }

    /// <summary>Returns the stored form.</summary>
    public byte[] Encode()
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
            WriteList(writer, peer.Received, version => WriteVersion(writer, version));
            writer.Write(peer.LatestRingEpoch);
        }

        writer.Write7BitEncodedInt(Unconfirmed.Count);
        foreach (var (nodeId, point) in Unconfirmed)
        {
            writer.Write(nodeId);
            WriteVersion(writer, point.Version);
            WriteList(writer, point.LaterGenerations, writer.Write);
        }

        writer.Write(HistoryId);
        WriteList(writer, PossiblyStaleIds, writer.Write);
        writer.Flush();
        return bytes.ToArray();
    }

    /// <summary>Returns this node's watermark, on the disk that its member record describes.</summary>
    public ulong OwnWatermark(MemberRecord? self) => Math.Max(Own, (self?.DiskGeneration ?? 0) << DiskGenerationShift);

    /// <summary>Returns what this node remembers of a peer's disk.</summary>
    public RememberedWatermarks RememberedOf(string peerId) => Peers.GetValueOrDefault(peerId) ?? RememberedWatermarks.None;

    internal SavedWatermarks WithReportOf(string peerId, RollbackEvidence report)
    {
        var peer = RememberedOf(peerId);
        return this with
        {
            Peers = report.Watermark > peer.Latest ? Peers.SetItem(peerId, peer with { Latest = report.Watermark }) : Peers,
            PossiblyStaleIds = report.MayBeRolledBack ? PossiblyStaleIds : PossiblyStaleIds.Remove(peerId),
        };
    }

    /// <summary>Keeps the instance of an unchanged dictionary, so that a heartbeat without news causes no write.</summary>
    internal SavedWatermarks WithGeneration(ulong generation) => Unconfirmed.IsEmpty ? this : this with
    {
        Unconfirmed = Unconfirmed.Aggregate(Unconfirmed, (all, peer) => all.SetItem(peer.Key, peer.Value.WithGeneration(generation))),
    };

    private static DiskVersion ReadVersion(BinaryReader reader) => new(reader.ReadUInt64(), reader.ReadUInt64());

    private static void WriteVersion(BinaryWriter writer, DiskVersion version)
    {
        writer.Write(version.HistoryId);
        writer.Write(version.Watermark);
    }

    private static List<T> ReadList<T>(BinaryReader reader, Func<T> readItem) =>
        [.. Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => readItem())];

    private static void WriteList<T>(BinaryWriter writer, IReadOnlyCollection<T> items, Action<T> writeItem)
    {
        writer.Write7BitEncodedInt(items.Count);
        foreach (var item in items)
        {
            writeItem(item);
        }
    }
}
