using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that an operation with If-Match affects only the values that its ETag identifies. A TTL renewal must not extend any other value,
/// such as another client's lock. The operation must also not succeed, or even be proposed, after a majority has acknowledged an
/// unconditional write or delete that removed those values.
/// </summary>
internal sealed class IfMatchIsHonored : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run.History.Any(static entry => entry.IfMatch is not null) ? null : "no If-Match";

    public IEnumerable<string> Check(CheckedRun run) =>
        from key in run.History.GroupBy(entry => entry.Key)
        from entry in key
        where entry.IfMatch is not null
        let named = DotsNamedBy(entry.IfMatch!.Value, key)
        from violation in CheckRenewal(run, entry, named, key).Concat(CheckRemovals(run, entry, named, key))
        select $"key '{key.Key}': {violation}";

    private static HashSet<Dot> DotsNamedBy(RecordTag tag, IEnumerable<HistoryEntry> entries) =>
    [
        .. entries.Select(entry => entry.Result?.Versions).First(versions => versions is not null && RecordTag.Of(versions) == tag)!
            .Siblings.Select(sibling => sibling.Dot),
    ];

    /// <summary>
    /// Checks that a TTL renewal extended only the values that its ETag identifies. An extended value is recognized by its expiry time, so
    /// the check is skipped if another operation requested the same millisecond.
    /// </summary>
    private static IEnumerable<string> CheckRenewal(
        CheckedRun run, HistoryEntry renewal, HashSet<Dot> named, IEnumerable<HistoryEntry> entries)
    {
        if (renewal.Operation is not ReadKey { ExtendExpiryToMs: var untilMs }
            || entries.Count(entry => entry.RequestedExpiryMs == untilMs) > 1)
        {
            return [];
        }

        return
            from seen in run.Writes.ObservedSiblings
            where seen.Sibling.ExpiresAtMs == untilMs && seen.Key == renewal.Key && !named.Contains(seen.Sibling.Dot)
            where run.Writes[seen.Key].Find(seen.Sibling.Dot)?.Entry.Operation is not WriteKey { KeepsExpiry: true }
            select $"{renewal} extended {seen.Sibling.Dot}, which its ETag does not name, as {seen.Where} shows.";
    }

    private static IEnumerable<string> CheckRemovals(
        CheckedRun run, HistoryEntry conditional, HashSet<Dot> named, IEnumerable<HistoryEntry> entries)
    {
        var keepsMajorities = run is { UsesStrictQuorums: true, DisksReplaced: 0, StorageGenerationsStarted: 0 }
            && !ReadsSeeAcknowledgedWrites.MayReadsMissWrites(run);
        var mayTakeEffect = conditional.IsAcknowledgedDelete || conditional.IsAcknowledgedRenewal
            || run.Writes[conditional.Key].Writes.Any(write => ReferenceEquals(write.Entry, conditional))
            || (conditional.Operation is WriteKey { Value: { } value } && run.Registers.WasProposed(conditional.Key, value));
        if (!keepsMajorities || !mayTakeEffect)
        {
            return [];
        }

        return
            from removal in entries
            where removal is { Operation.IsLinearizable: false, Result.HasWritten: true } && removal.CompletedAt < conditional.InvokedAt
            where removal.Result!.Responders.Length * 2 > run.Quorum.Replicas
            let removed = removal.SentContext ?? (removal.IsAcknowledgedDelete ? removal.Result!.CausalContext : VersionVector.Empty)
            where named.Any(removed.Contains)
            select $"{conditional} was proposed, though {removal} had removed its value before it began.";
    }
}
