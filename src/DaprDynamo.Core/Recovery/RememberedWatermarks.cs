using System.Collections.Immutable;

namespace DaprDynamo.Core.Recovery;

/// <summary>One node's record of a peer's disk; see <see cref="DiskWatermarks"/>.</summary>
/// <param name="Latest">The highest watermark that the peer has reported. A copy of the disk with a lower one lacks changes.</param>
/// <param name="Received">
/// One version for each recent history of the disk, oldest first. The node has received all writes for its partitions that an earlier
/// version of the same history holds.
/// </param>
public sealed record RememberedWatermarks(ulong Latest, ImmutableArray<DiskVersion> Received)
{
    /// <summary>Copies from older histories than these are not purged.</summary>
    private const int MaxHistories = 8;

    /// <summary>What a node remembers of a peer that has never responded.</summary>
    public static readonly RememberedWatermarks None = new(0, []);

    /// <summary>The ring epoch in which the node received the last version, which determines the partitions that it covers.</summary>
    public ulong LatestRingEpoch { get; init; }

    /// <summary>The watermark of the last version that the node has received; 0 for none.</summary>
    public ulong LatestReceived => Received.LastOrDefault().Watermark;

    /// <summary>Returns <see cref="LatestReceived"/> if it covers the node's partitions in a ring; otherwise 0.</summary>
    public ulong LatestReceivedIn(ulong ringEpoch) => LatestRingEpoch == ringEpoch ? LatestReceived : 0;

    internal RememberedWatermarks WithReceived(DiskVersion version, ulong ringEpoch)
    {
        var otherHistories = Received.Where(received => !received.HasSameHistoryAs(version)).TakeLast(MaxHistories - 1);
        var isLatest = version.Watermark > LatestReceived || (Received is [.., var latest] && latest == version);
        return isLatest ? this with { Received = [.. otherHistories, version], LatestRingEpoch = ringEpoch } : this;
    }
}
