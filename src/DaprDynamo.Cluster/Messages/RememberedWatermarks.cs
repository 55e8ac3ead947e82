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

    /// <summary>The ring epoch in which the node received the last version, which determines the partitions that it covers.</summary>
    internal ulong LatestRingEpoch { get; init; }

    internal ulong LatestReceived => Received.LastOrDefault().Watermark;

    internal static RememberedWatermarks Fields(ref FieldCodec f, RememberedWatermarks? m) =>
        new(f.Number(1, m?.Latest), f.List(2, m?.Received, DiskVersion.Fields)) { LatestRingEpoch = f.Number(3, m?.LatestRingEpoch) };

    internal RememberedWatermarks WithReceived(DiskVersion version, ulong ringEpoch)
    {
        var otherHistories = Received.Where(received => !received.HasSameHistoryAs(version)).TakeLast(MaxHistories - 1);
        var isLatest = version.Watermark > LatestReceived || (Received is [.., var latest] && latest == version);
        return isLatest ? this with { Received = [.. otherHistories, version], LatestRingEpoch = ringEpoch } : this;
    }
}
