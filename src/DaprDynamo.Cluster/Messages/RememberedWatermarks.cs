using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages.Wire;

namespace DaprDynamo.Cluster.Messages;

/// <summary>What one node remembers of a peer's disk, as values of the peer's <see cref="MemberStatus.DiskWatermark"/>.</summary>
/// <param name="Latest">The highest watermark that the peer has reported. A copy of the disk with a lower one lacks changes.</param>
/// <param name="Received">
/// One watermark for each recent history of the disk, in ascending order. The node has received all writes for its partitions that a copy
/// with a lower watermark of the same history holds.
/// </param>
internal sealed record RememberedWatermarks(ulong Latest, ImmutableArray<ulong> Received)
{
    internal static readonly RememberedWatermarks None = new(0, []);

    internal ulong LatestReceived => Received.LastOrDefault();

    internal static RememberedWatermarks Fields(ref FieldCodec f, RememberedWatermarks? m) =>
        new(f.Number(1, m?.Latest), f.Hashes(2, m?.Received ?? []));
}
