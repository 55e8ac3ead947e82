using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// Whether, and where, a watch stream has missed entries of a member's change log. The numbers are encoded in the event IDs that clients
/// hold, and must not change.
/// </summary>
internal enum ChangeLogLoss
{
    None = 0,

    /// <summary>
    /// The watch stream had no saved position in this change log and had to read it from the beginning, but the first entries were no
    /// longer available.
    /// </summary>
    AtBeginning = 1,

    /// <summary>The member's change log no longer has some entries that follow the last one that the watch stream has read.</summary>
    AfterPosition = 2,
}

/// <summary>
/// Records in a watch's resume position that the stream has missed entries of a member's change log (<see cref="ChangeLogLoss"/>), without
/// changing the format of event IDs. The kind of loss goes into the top bits of the entry number. In addition, the bits of the feed ID,
/// which identifies the member's process, are inverted. Clients keep event IDs across upgrades, so this encoding must not change.
/// </summary>
internal static class LossMark
{
    private const int LogLossKindBitOffset = 61;

    internal static FeedPosition EncodeLoss(FeedPosition at, ChangeLogLoss loss) =>
        loss == ChangeLogLoss.None ? at : new(~at.FeedId, at.Number | ((long)loss << LogLossKindBitOffset));

    internal static (FeedPosition At, ChangeLogLoss Loss) DecodeLoss(FeedPosition marked)
    {
        var loss = (ChangeLogLoss)(marked.Number >> LogLossKindBitOffset);
        return (loss == ChangeLogLoss.None ? marked : new(~marked.FeedId, marked.Number & ((1L << LogLossKindBitOffset) - 1)), loss);
    }
}
