using System.Collections.Immutable;
using System.Text;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Core.Recovery;

/// <summary>
/// This node's watermark and one <see cref="PeerStanding"/> per peer, with their encoding. While its data changes, a node increments its
/// watermark, persists it, and only then reports it in heartbeat responses. Peers persist the highest watermark of each member.
/// </summary>
/// <param name="IsShutDown">Whether the process that saved this state shut down cleanly.</param>
/// <param name="Own">This node's watermark.</param>
public sealed record DiskWatermarks(bool IsShutDown, ulong Own)
{
    /// <summary>The watermarks of a new disk.</summary>
    public static readonly DiskWatermarks Empty = new(IsShutDown: false, Own: 0);

    /// <summary>
    /// The number of low bits of a watermark that hold the count. The higher bits hold the disk generation, which increases when the node's
    /// disk is replaced, so a new, empty disk is not mistaken for a rollback.
    /// </summary>
    private const int DiskGenerationShift = 40;

    /// <summary>See <see cref="DiskVersion.HistoryId"/>.</summary>
    public ulong HistoryId { get; init; }

    internal ImmutableSortedDictionary<string, PeerStanding> Peers { get; private init; } =
        ImmutableSortedDictionary.Create<string, PeerStanding>(StringComparer.Ordinal);

    // These two summarize the peers, because every request and every heartbeat needs them.
    internal bool HasWitness { get; private init; }

    internal bool HasStartInDoubt { get; private init; }

    /// <summary>Whether this node's watermark or a peer's has skipped a range on its disk, as it does at a restore.</summary>
    internal bool MayFollowRestore => Peers.Values.Select(static peer => peer.LatestWatermark).Append(Own)
        .Any(static watermark => watermark % (1UL << DiskGenerationShift) >= DiskVersion.FirstAfterRestore(0));

    /// <summary>Replaced whenever a stored field of a peer changes, so that a heartbeat without news causes no write.</summary>
    private object PeersRevision { get; init; } = new();

    /// <summary>Reads the result of <see cref="Encode"/>, in this or an earlier release.</summary>
    public static DiskWatermarks Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes), Encoding.UTF8);
        var read = new DiskWatermarks(IsShutDown: reader.ReadBoolean(), Own: reader.ReadUInt64());
        var latestWatermarks = ReadList(reader, () => (reader.ReadString(), reader.ReadUInt64()));

        // Releases before 0.4.0 wrote nothing more.
        var hasMore = reader.BaseStream.Position < bytes.Length;
        foreach (var (nodeId, latest) in latestWatermarks)
        {
            RememberedWatermarks remembered = hasMore
                ? new(latest, [.. ReadList(reader, () => ReadVersion(reader))]) { LatestRingEpoch = reader.ReadUInt64() }
                : new(latest, []);
            read = read.WithPeer(nodeId, PeerStanding.Unknown with { Remembered = remembered });
        }

        if (!hasMore)
        {
            return read;
        }

        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            var nodeId = reader.ReadString();
            var point = new RestorePoint(ReadVersion(reader), [.. ReadList(reader, reader.ReadUInt64)]);
            read = read.WithPeer(nodeId, read.StandingOf(nodeId) with { StartInDoubt = point });
        }

        read = read with { HistoryId = reader.ReadUInt64() };
        return read.WithPeers(ReadList(reader, reader.ReadString), static (_, peer) => peer with { IsPossiblyStale = true });
    }

    /// <summary>Returns the stored form, which has one list of peers for each stored field.</summary>
    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(IsShutDown);
        writer.Write(Own);
        var remembered = List(static peer => peer.Remembered);
        writer.Write7BitEncodedInt(remembered.Count);
        foreach (var (nodeId, peer) in remembered)
        {
            writer.Write(nodeId);
            writer.Write(peer.Latest);
        }

        foreach (var (_, peer) in remembered)
        {
            WriteList(writer, peer.Received, version => WriteVersion(writer, version));
            writer.Write(peer.LatestRingEpoch);
        }

        var startsInDoubt = List(static peer => peer.StartInDoubt);
        writer.Write7BitEncodedInt(startsInDoubt.Count);
        foreach (var (nodeId, point) in startsInDoubt)
        {
            writer.Write(nodeId);
            WriteVersion(writer, point.Version);
            WriteList(writer, point.LaterGenerations, writer.Write);
        }

        writer.Write(HistoryId);
        WriteList(writer, Peers.Keys.Where(nodeId => Peers[nodeId].IsPossiblyStale).ToList(), writer.Write);
        writer.Flush();
        return bytes.ToArray();
    }

    /// <summary>Returns this node's watermark, on the disk that its member record describes.</summary>
    public ulong OwnWatermark(MemberRecord? self) => Math.Max(Own, (self?.DiskGeneration ?? 0) << DiskGenerationShift);

    /// <summary>Returns what this node remembers of a peer's disk.</summary>
    public RememberedWatermarks RememberedOf(string peerId) => StandingOf(peerId).Remembered ?? RememberedWatermarks.None;

    public PeerStanding StandingOf(string peerId) => Peers.GetValueOrDefault(peerId) ?? PeerStanding.Unknown;

    /// <summary>Returns one field of each peer that has it, ordered by node ID.</summary>
    internal List<KeyValuePair<string, T>> List<T>(Func<PeerStanding, T?> read)
        where T : class
    {
        var found = new List<KeyValuePair<string, T>>();
        foreach (var (peerId, peer) in Peers)
        {
            if (read(peer) is { } value)
            {
                found.Add(new(peerId, value));
            }
        }

        return found;
    }

    /// <summary>Returns whether no stored field has changed since an earlier state.</summary>
    internal bool IsUnchangedSince(DiskWatermarks earlier) =>
        (IsShutDown, Own, HistoryId, PeersRevision) == (earlier.IsShutDown, earlier.Own, earlier.HistoryId, earlier.PeersRevision);

    internal DiskWatermarks WithPeer(string peerId, PeerStanding peer)
    {
        var before = StandingOf(peerId);
        if (peer == before)
        {
            return this;
        }

        var peers = Peers.SetItem(peerId, peer);
        return this with
        {
            Peers = peers,
            HasWitness = peers.Any(static pair => pair.Value.Witness is not null),
            HasStartInDoubt = peers.Any(static pair => pair.Value.StartInDoubt is not null),
            PeersRevision = peer.HasSameStoredFieldsAs(before) ? PeersRevision : new(),
        };
    }

    internal DiskWatermarks WithPeers(IEnumerable<string> peerIds, Func<string, PeerStanding, PeerStanding> change) =>
        peerIds.Aggregate(this, (changed, peerId) => changed.WithPeer(peerId, change(peerId, StandingOf(peerId))));

    internal DiskWatermarks WithAllPeers(Func<string, PeerStanding, PeerStanding> change) => WithPeers(Peers.Keys, change);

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
