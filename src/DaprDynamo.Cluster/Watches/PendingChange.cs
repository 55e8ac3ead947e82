using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Watches;

/// <summary>The reason for a log entry. When entries are merged, the highest value takes precedence.</summary>
internal enum ChangeReason
{
    Renewal,
    Expiry,
    Write,
}

/// <summary>A change of one key that a watch stream has yet to process. It combines all change log entries received for that key.</summary>
/// <param name="Reason">The most significant reason for the change among those entries.</param>
/// <param name="Reporters">The IDs of the members whose change logs contained the entries.</param>
internal readonly record struct PendingChange(ChangeReason Reason, ImmutableArray<string> Reporters)
{
    /// <summary>
    /// The hash of the key's record, if all the merged change log entries report the same one; 0 if they differ, or if one of them reports
    /// none.
    /// </summary>
    internal ulong RecordDigest { get; init; }

    /// <summary>
    /// The latest time at which one of the key's values expired, according to the merged log entries, in milliseconds since 1970; 0 if they
    /// report no expiry.
    /// </summary>
    internal long ExpiredAtMs { get; init; }

    /// <summary>Whether all of the merged log entries report that the key had a value before their change.</summary>
    internal bool HadValueBeforeChange { get; init; }

    /// <summary>Whether any of the change log entries merged into this pending change may have left the key without a value.</summary>
    internal bool MayHaveRemovedValue { get; init; }

    /// <summary>Whether all of the merged log entries only report that some of the key's siblings have expired.</summary>
    internal bool IsPartialExpiry { get; init; }

    /// <summary>Creates a pending change from one entry of a member's change log.</summary>
    /// <param name="entry">A log entry.</param>
    /// <param name="reporter">The member that logged it.</param>
    internal static PendingChange Of(in PackedChange entry, ImmutableArray<string> reporter)
    {
        var wasLive = entry.Flags.HasFlag(ChangeTraits.WasLive);
        var change = new PendingChange(entry.Flags.HasFlag(ChangeTraits.IsRenewal) ? ChangeReason.Renewal : ChangeReason.Write, reporter)
        {
            HadValueBeforeChange = wasLive,
            IsPartialExpiry = entry.Flags.HasFlag(ChangeTraits.IsPartialExpiry),
            MayHaveRemovedValue = wasLive && !entry.Flags.HasFlag(ChangeTraits.HasValue),
        };
        if (!entry.Flags.HasFlag(ChangeTraits.IsExpiry))
        {
            return change with { RecordDigest = entry.RecordDigestOrExpiryMs };
        }

        return change with { Reason = ChangeReason.Expiry, ExpiredAtMs = (long)entry.RecordDigestOrExpiryMs };
    }

    /// <summary>
    /// Merges two pending changes of the same key. The result must not depend on their order, because replicas may log the same writes in
    /// different orders.
    /// </summary>
    internal PendingChange Merge(PendingChange other) => new(Reason > other.Reason ? Reason : other.Reason, MergeReporters(other))
    {
        RecordDigest = RecordDigest == other.RecordDigest ? RecordDigest : 0,
        ExpiredAtMs = Math.Max(ExpiredAtMs, other.ExpiredAtMs),
        HadValueBeforeChange = HadValueBeforeChange && other.HadValueBeforeChange,
        IsPartialExpiry = IsPartialExpiry && other.IsPartialExpiry,
        MayHaveRemovedValue = MayHaveRemovedValue || other.MayHaveRemovedValue,
    };

    private ImmutableArray<string> MergeReporters(PendingChange other) =>
        other.Reporters.Aggregate(Reporters, static (all, nodeId) => all.Contains(nodeId) ? all : all.Add(nodeId));
}
