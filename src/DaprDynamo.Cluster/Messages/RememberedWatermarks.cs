using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages.Wire;

namespace DaprDynamo.Cluster.Messages;

/// <summary>What one node remembers of a peer's disk, as values of the peer's <see cref="MemberStatus.DiskWatermark"/>.</summary>
/// <param name="Latest">The highest watermark that the peer has reported. A copy of the disk with a lower one lacks changes.</param>
/// <param name="Received">
/// One version for each recent history of the disk, oldest first. The node has received all writes for its partitions that an earlier
/// version of the same history holds.
/// </param>
internal sealed record RememberedWatermarks(ulong Latest, ImmutableArray<DiskVersion> Received)
{
    /// <summary>Copies from older histories than these are not purged.</summary>
    private const int MaxHistories = 8;

    internal static readonly RememberedWatermarks None = new(0, []);

    internal ulong LatestReceived => Received.LastOrDefault().Watermark;

    internal static RememberedWatermarks Fields(ref FieldCodec f, RememberedWatermarks? m) =>
        new(f.Number(1, m?.Latest), f.List(2, m?.Received, DiskVersion.Fields));

    internal RememberedWatermarks WithReceived(DiskVersion version)
    {
        var otherHistories = Received.Where(received => !received.HasSameHistoryAs(version)).TakeLast(MaxHistories - 1);
        return version.Watermark > LatestReceived ? this with { Received = [.. otherHistories, version] } : this;
    }
}
