using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Watches;

/// <summary>How far this node has read one member's change log.</summary>
/// <param name="Position">The position of the last entry that was passed to this node's watches.</param>
/// <param name="GapFreeSegmentNumber">Identifies the gap-free sequence of entries that ends at <paramref name="Position"/>; 0 if the member
/// has not responded yet. It changes whenever this node skips entries by jumping to the end of the log.</param>
internal sealed record FeedState(FeedPosition Position, long GapFreeSegmentNumber)
{
    /// <summary>
    /// The timestamp up to which this node's watches have received all changes that the member logged; null if this node has not yet read
    /// the member's change log to its end.
    /// </summary>
    internal long? ChangesDeliveredUpToTimestamp { get; init; }

    /// <summary>
    /// The timestamp since which every request for this member's change log has failed; null if the last request succeeded.
    /// </summary>
    internal long? FailingSince { get; init; }

    internal bool IsResponding => GapFreeSegmentNumber != 0 && FailingSince is null;
}
