namespace DaprDynamo.Core.Recovery;

/// <summary>All that rollback detection knows about one peer. The parameters are stored; a restart resets the other properties.</summary>
/// <param name="Remembered">What this node remembers of the peer's disk; null until the peer reports a watermark.</param>
/// <param name="StartInDoubt">The earliest start of this node for which the peer has yet to rule out a rollback; null for none.</param>
/// <param name="IsPossiblyStale">Whether the peer may have been restored too, and so may hold values that this node has purged.</param>
public sealed record PeerStanding(RememberedWatermarks? Remembered, RestorePoint? StartInDoubt, bool IsPossiblyStale)
{
    /// <summary>The standing of a peer of which this node knows nothing.</summary>
    public static readonly PeerStanding Unknown = new(Remembered: null, StartInDoubt: null, IsPossiblyStale: false);

    /// <summary>Whether this process has seen the peer in the membership. It doubts each member at most once.</summary>
    public bool IsKnownMember { get; init; }

    /// <summary>Whether the peer's own heartbeat showed no rollback, so that it need not wait for this node's link to it.</summary>
    public bool IsAdmitted { get; init; }

    /// <summary>The peer's report of a rollback that has not been handled yet; null for none.</summary>
    public RollbackWitness? Witness { get; init; }

    /// <summary>How records may move between the peer and this node, unless a rollback is pending.</summary>
    internal RecordExchange Exchange => this switch
    {
        { StartInDoubt: not null, IsAdmitted: false } => RecordExchange.Closed,
        { IsPossiblyStale: true } => RecordExchange.LookupsOnly,
        _ => RecordExchange.Open,
    };

    internal ulong LatestWatermark => Remembered?.Latest ?? 0;

    internal bool HasSameStoredFieldsAs(PeerStanding other) =>
        (Remembered, StartInDoubt, IsPossiblyStale) == (other.Remembered, other.StartInDoubt, other.IsPossiblyStale);

    /// <summary>Applies what a heartbeat response says about the peer's own disk.</summary>
    internal PeerStanding WithReport(RollbackEvidence report) => this with
    {
        Remembered = report.Watermark > LatestWatermark
            ? (Remembered ?? RememberedWatermarks.None) with { Latest = report.Watermark }
            : Remembered,
        IsPossiblyStale = IsPossiblyStale && report.MayBeRolledBack,
    };
}
