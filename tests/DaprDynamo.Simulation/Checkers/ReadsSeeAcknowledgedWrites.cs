using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks quorum intersection: if R + W &gt; N, a read sees every write that was acknowledged before the read began, unless the key's
/// tombstone may have been reaped. It applies if no disk was lost, other than that of a failed member that was removed.
/// <para>
/// With sloppy quorums it applies only if primary replicas served both operations, because a read can miss a hint that a fallback has not
/// delivered yet.
/// </para>
/// </summary>
internal sealed class ReadsSeeAcknowledgedWrites : IChecker
{
    public string? ExcuseFor(CheckedRun run) =>
        ExcuseForMissedWrites(run) ?? (RequiredWrites(run).Any() ? null : "no intersecting quorums");

    public IEnumerable<string> Check(CheckedRun run)
    {
        var observedDots = run.Writes.ObservedSiblings.GroupBy(seen => seen.Key)
            .ToDictionary(group => group.Key, group => group.Select(seen => seen.Sibling.Dot).ToHashSet());
        foreach (var (read, write) in RequiredWrites(run))
        {
            if (!read.Result!.CausalContext.Contains(write.Dot)
                && !MayBeReaped(run.Writes[read.Key], write, read, observedDots.GetValueOrDefault(read.Key) ?? []))
            {
                yield return $"key '{read.Key}': {read} has not seen {write}, which was acknowledged before it began; "
                    + $"it saw {read.Result.CausalContext}.";
            }
        }
    }

    /// <summary>Returns the reads that had to see at least one acknowledged write. For all other reads, this check is vacuous.</summary>
    internal static IReadOnlyList<HistoryEntry> CheckedReads(CheckedRun run) =>
        [.. RequiredWrites(run).Select(pair => pair.Read).Distinct(ReferenceEqualityComparer.Instance).Cast<HistoryEntry>()];

    /// <summary>
    /// Returns whether reads in this run may miss acknowledged writes: a disk was lost, or sloppy quorums let a ring change proceed without
    /// a quorum of some key's replicas, which were partitioned or paused.
    /// </summary>
    internal static bool MayReadsMissWrites(CheckedRun run) => ExcuseForMissedWrites(run) is not null;

    internal static string? ExcuseForMissedWrites(CheckedRun run) => run switch
    {
        { DisksReplaced: > 0, LostOnlyRemovedMembersDisk: false } => Excuses.DataLoss,
        { RingChangeCount: > 0, MayIsolateNodes: true, UsesStrictQuorums: false } => Excuses.Isolation,
        _ => null,
    };

    /// <summary>Whether a write's quorum intersects every read quorum of the default size.</summary>
    internal static bool IntersectsReadQuorums(QuorumSettings quorum, HistoryEntry write) =>
        EffectiveQuorum(quorum, write, quorum.WriteQuorum) + quorum.ReadQuorum > quorum.Replicas;

    /// <summary>Pairs each read with every write that it must have seen.</summary>
    private static IEnumerable<(HistoryEntry Read, KnownWrite Write)> RequiredWrites(CheckedRun run) =>
        MayReadsMissWrites(run)
            ? []
            : from read in run.History
              where read.IsSuccessfulRead && (run.UsesStrictQuorums || read.IsServedByPrimaries)
              from write in run.Writes[read.Key].Writes
              where WasAcknowledgedBefore(write.Entry, read) && (run.UsesStrictQuorums || write.Entry.IsServedByPrimaries)
                  && QuorumsIntersect(run.Quorum, write.Entry, read) && !MayUseOldRingAlone(run, write.Entry, read)
              select (read, write);

    /// <summary>A ring change may skip a quorum that is smaller than both a majority and the configured ones.</summary>
    private static bool MayUseOldRingAlone(CheckedRun run, HistoryEntry write, HistoryEntry read)
    {
        var quorum = run.Quorum;
        var smallest = Math.Min(EffectiveQuorum(quorum, write, quorum.WriteQuorum), EffectiveQuorum(quorum, read, quorum.ReadQuorum));
        return run is { RingChangeCount: > 0, MayIsolateNodes: true } && !quorum.IsIntersectingQuorum(smallest);
    }

    private static bool WasAcknowledgedBefore(HistoryEntry write, HistoryEntry read) =>
        write.IsAcknowledgedWrite && write.CompletedAt < read.InvokedAt;

    // Returns whether the write's and the read's quorums must intersect (R + W > N). It uses the requested quorums even if the cluster had
    // fewer than N members, because a growing cluster must give the same guarantee as a large one.
    private static bool QuorumsIntersect(QuorumSettings quorum, HistoryEntry write, HistoryEntry read) =>
        EffectiveQuorum(quorum, write, quorum.WriteQuorum) + EffectiveQuorum(quorum, read, quorum.ReadQuorum) > quorum.Replicas;

    /// <summary>
    /// Returns an operation's effective quorum. A linearizable operation reaches a majority even if it requests fewer replicas.
    /// </summary>
    private static int EffectiveQuorum(QuorumSettings quorum, HistoryEntry entry, int fallback)
    {
        var needed = quorum.EffectiveQuorum(entry.Operation.Quorum, fallback);
        var majority = (quorum.Replicas / 2) + 1;
        return entry.Operation switch
        {
            { IsLinearizable: false } => needed,
            ReadKey => majority,
            _ => Math.Max(needed, majority),
        };
    }

    private static bool MayBeReaped(KeyHistory history, KnownWrite write, HistoryEntry read, HashSet<Dot> observedDots)
    {
        var mayBeDeleted = history.Deletes.Exists(delete => delete.Entry.InvokedAt < read.CompletedAt);
        var mayHaveExpired = history.Writes.Any(other => other.MayExpire && other.Entry.InvokedAt < read.CompletedAt);
        return (mayBeDeleted || mayHaveExpired) && history.MayBeMissing(write, observedDots.Contains);
    }
}
