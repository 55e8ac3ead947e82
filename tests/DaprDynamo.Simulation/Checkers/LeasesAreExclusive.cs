using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that locks are mutually exclusive. After a lock is acquired, or a TTL is renewed with If-Match, no linearizable operation may
/// find the key empty before the lease ends, unless a client may have replaced or deleted the value.
/// </summary>
internal sealed class LeasesAreExclusive : IChecker
{
    /// <summary>How long before the end of the TTL a client gives up its lease.</summary>
    private static readonly TimeSpan LeaseMargin = TimeSpan.FromSeconds(2);

    public string? ExcuseFor(CheckedRun run) => run.History.Any(IsGrant) ? null : "no leases";

    public IEnumerable<string> Check(CheckedRun run) =>
        from key in run.History.GroupBy(entry => entry.Key)
        from grant in key
        where IsGrant(grant)
        from rival in key
        where rival.Number != grant.Number && HasFoundNoValue(rival) && IsWithinLease(run, rival, grant)
        where !key.Any(other => other.InvokedAt < rival.CompletedAt && MayHaveRemoved(run, other, grant))
        select $"key '{key.Key}': {rival} found no value before the expiry set by {grant}.";

    private static bool IsGrant(HistoryEntry entry) =>
        entry.IsAcknowledgedRenewal || entry is { LeaseTtl: not null, IsAcknowledgedWrite: true, Result.Versions.IsLive: true };

    private static bool IsAcquisition(HistoryEntry entry) => entry.Operation is WriteKey { IsLinearizable: true, Verb: Verb.Create };

    private static bool HasFoundNoValue(HistoryEntry entry) => IsAcquisition(entry)
        ? entry.IsAcknowledgedWrite
        : entry is { Operation: ReadKey { IsLinearizable: true }, Result.Status: OperationStatus.NotFound };

    /// <summary>
    /// Returns whether another client's operation ran while a lock was still held: the operation is ordered after the write that
    /// acquired the lock, and completed before the lease ended.
    /// </summary>
    private static bool IsWithinLease(CheckedRun run, HistoryEntry rival, HistoryEntry grant)
    {
        // Find the writes that the competing client's operation saw. If that operation is a write, use the causal context of its Paxos
        // proposal, because the response to a retry reports the key's context at the time of the retry.
        var known = rival.Operation is ReadKey
            ? rival.Result!.Versions.Context
            : run.Writes[rival.Key].Writes.FirstOrDefault(write => ReferenceEquals(write.Entry, rival))?.Context;
        var isLater = rival.InvokedAt > grant.CompletedAt
            || grant.Result!.Versions.Siblings.All(sibling => known?.Contains(sibling.Dot) == true);
        var latestMs = SimulatedClock.UnixMsAt(rival.CompletedAt!.Value) + ValuesExpireOnTime.ClockToleranceMs;
        var isBeforeExpiry = latestMs < (grant.Operation as ReadKey)?.ExtendExpiryToMs;

        // The holder counts the TTL on its own monotonic clock, so its lease must last even if a node with a wrong time set the expiry.
        var isHolderUnaware = rival.CompletedAt + LeaseMargin < grant.InvokedAt + grant.LeaseTtl;
        return isLater && (isBeforeExpiry || isHolderUnaware);
    }

    private static bool MayHaveRemoved(CheckedRun run, HistoryEntry entry, HistoryEntry grant)
    {
        if (entry.Operation is not WriteKey || IsAcquisition(entry) || entry.IsCertainlyNotApplied)
        {
            return false;
        }

        var writers = grant.Result!.Versions.Siblings.Select(sibling => run.Writes[entry.Key].Find(sibling.Dot)?.Entry);
        var isOlder = !entry.IsInDoubt && writers.All(writer => ReferenceEquals(writer, entry) || entry.CompletedAt < writer?.InvokedAt);
        var namesOtherValue = entry.IfMatch is { } tag && tag != RecordTag.Of(grant.Result.Versions);
        return !isOlder && !namesOtherValue;
    }
}
