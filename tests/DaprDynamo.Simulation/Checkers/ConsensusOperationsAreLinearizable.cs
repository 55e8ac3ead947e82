using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that the conditional writes, overwrites and strong reads of each key are linearizable. An operation must see everything that was
/// seen by operations that completed before it began. Of any two writes, exactly one must supersede the other. A write must replace the
/// values that its condition names and no others, and a condition may fail only if it was not met. Writes that were deleted and reaped may
/// be missing.
/// <para>No search for a linearization is needed: dots identify the writes, and causal contexts give their order.</para>
/// </summary>
internal sealed class ConsensusOperationsAreLinearizable : IChecker
{
    public string? ExcuseFor(CheckedRun run) =>
        run.History.Any(static entry => entry.Operation.IsLinearizable) ? null : Excuses.NoLinearizableOperations;

    public IEnumerable<string> Check(CheckedRun run) =>
        run.History.Where(entry => entry.Operation.IsLinearizable).GroupBy(entry => entry.Key).SelectMany(key => CheckKey(run, key));

    private static IEnumerable<string> CheckKey(CheckedRun run, IGrouping<Key, HistoryEntry> key)
    {
        var writes = run.Writes[key.Key].Writes.Where(write => write.Entry.IsLinearizableWrite && IsContextKnown(run, write)).ToList();
        var seen = key.Select(entry => Transition.Of(entry, writes, run.Registers)).OfType<Transition>().ToList();
        return CheckRealTimeOrder(run, key.Key, seen)
            .Concat(CheckWritesAreTotallyOrdered(run, writes))
            .Concat(CheckConditions(run, key.Key, [.. key], seen))
            .Select(violation => $"key '{key.Key}': {violation}");
    }

    private static bool IsContextKnown(CheckedRun run, KnownWrite write) =>
        run.Registers.ContextSupersededBy(write.Key, write.Dot) is not null
            || (run.Registers.IsEmpty && WriteIndex.ReportsStateAtWrite(write.Entry, write.Dot));

    /// <summary>
    /// Checks real-time order. If operation A completed before operation B began, B must see every write that A saw, and must not see a
    /// value that A found already removed.
    /// </summary>
    private static IEnumerable<string> CheckRealTimeOrder(CheckedRun run, Key key, List<Transition> seen)
    {
        List<Transition> byEnd = [.. seen.Where(one => one.IsOutcomeKnown).OrderBy(one => one.Entry.CompletedAt)];
        foreach (var later in seen)
        {
            var completed = byEnd.TakeWhile(one => one.Entry.CompletedAt < later.Entry.InvokedAt).ToList();
            var mayKnow =
                later.Before.Merge(
                    run.Registers.ContextReapedUntil(key, later.IsOutcomeKnown ? later.Entry.CompletedAt!.Value : TimeSpan.MaxValue));
            var known = completed.Aggregate(VersionVector.Empty, (all, one) => all.Merge(one.After));

            // Look for a write that an earlier operation saw but this one missed. Compare individual writes instead of whole causal
            // contexts, because a context also covers the dots of Paxos proposals that were never chosen.
            if (run.Writes[key].Writes.FirstOrDefault(write => known.Contains(write.Dot) && !mayKnow.Contains(write.Dot)) is { } missed)
            {
                yield return $"{later.Entry} saw only {later.Before} and missed {missed}, "
                    + $"which {completed.First(one => one.After.Contains(missed.Dot)).Entry} had seen before it began.";
            }

            foreach (var dot in later.LiveDots)
            {
                if (completed.Find(one => one.After.Contains(dot) && !one.LiveDots.Contains(dot)) is { } earlier)
                {
                    yield return $"{later.Entry} found {dot}, although it had been removed when {earlier.Entry} completed.";
                }
            }
        }
    }

    /// <summary>Checks that the writes are totally ordered: of any two, exactly one supersedes the other.</summary>
    private static IEnumerable<string> CheckWritesAreTotallyOrdered(CheckedRun run, List<KnownWrite> writes)
    {
        foreach (var (index, one) in writes.Index())
        {
            foreach (var other in writes.Take(index).Where(other => one.Replaces(other.Dot) == other.Replaces(one.Dot)))
            {
                var forgotten = run.Registers.ContextReapedUntil(one.Key, TimeSpan.MaxValue);
                if (one.Replaces(other.Dot) || !(forgotten.Contains(one.Dot) || forgotten.Contains(other.Dot)))
                {
                    yield return $"{(one.Replaces(other.Dot) ? "each of" : "neither of")} {other} and {one} has replaced the other.";
                }
            }
        }
    }

    /// <summary>
    /// Returns whether a write is known to be stored on a majority of the replicas: it is linearizable, or a majority acknowledged it.
    /// </summary>
    private static bool IsOnMajority(CheckedRun run, Key key, Dot dot) =>
        run.Writes[key].Find(dot)?.Entry is { } entry
            && (entry.IsLinearizableWrite || entry.Result?.Responders.Length * 2 > run.Quorum.Replicas);

    /// <summary>
    /// Returns whether a conditional write failed wrongly: the key's state in its response meets its condition, and neither an expiry nor a
    /// concurrent write explains the failure.
    /// </summary>
    private static bool ShouldHaveSucceeded(CheckedRun run, HistoryEntry failed, List<HistoryEntry> entries)
    {
        var state = failed.Result!.Versions;
        var isMet = ((WriteKey)failed.Operation).Expected.IsMetBy(state);
        if (!isMet || !state.Siblings.All(sibling => IsOnMajority(run, failed.Key, sibling.Dot)))
        {
            return false;
        }

        // The key's state in the response meets the write's condition, so the reported failure looks wrong. However, that state was
        // captured after the condition was evaluated, at the end of the proposer's batch. The failure is therefore valid if a value may
        // have expired or been replaced in between, even a value that no client saw because its write had an unknown outcome.
        var latestMs = SimulatedClock.UnixMsAt(failed.CompletedAt!.Value) + ValuesExpireOnTime.ClockToleranceMs;
        var earlier = entries.FindAll(entry => entry.InvokedAt < failed.CompletedAt);
        var mayHaveExpired = earlier.Exists(entry => entry is { SetsExpiry: true, IsInDoubt: true })
            || run.Writes[failed.Key].Writes.Any(write => state.Context.Contains(write.Dot) && write.MayHaveExpiredBy(latestMs));

        // A delete without a clock can be in the same batch too, but explains only a state without a value.
        var hasConcurrentWrite = run.History.Any(entry => entry.Key == failed.Key && entry != failed
            && entry.InvokedAt < failed.CompletedAt && !(entry.CompletedAt < failed.InvokedAt)
            && (entry.IsLinearizableWrite || (entry.MayBeProposersWrite && !state.IsLive)));
        return !mayHaveExpired && !hasConcurrentWrite;
    }

    private static IEnumerable<string> CheckConditions(CheckedRun run, Key key, List<HistoryEntry> entries, List<Transition> seen)
    {
        foreach (var failed in entries.Where(entry => entry is { Result.Status: OperationStatus.ConditionFailed, IsRetried: false }))
        {
            if (ShouldHaveSucceeded(run, failed, entries))
            {
                yield return $"{failed} failed its condition, though it was met by {failed.Result!.Versions}.";
            }
        }

        var history = run.Writes[key];
        var expected = run.History.Where(entry => entry.Key == key && entry.Result is { Versions.IsLive: true })
            .Select(entry => entry.Result!.Versions).DistinctBy(RecordTag.Of)
            .ToDictionary(versions => RecordTag.Of(versions)!.Value, Transition.DotsOf);
        var winners = new Dictionary<RecordTag, HistoryEntry>();
        foreach (var done in seen.Where(one => one.Entry.IsLinearizableWrite && one.HasChanged))
        {
            var condition = ((WriteKey)done.Entry.Operation).Expected;
            if (condition.IfMatchTags is [var tag] && !winners.TryAdd(tag, done.Entry))
            {
                yield return $"{winners[tag]} and {done.Entry} have both replaced {tag}.";
            }

            if (!done.IsAtLinearizationPoint || (condition.IfMatchTags.IsEmpty && condition.Requirement != ValueRequirement.Absent))
            {
                continue;
            }

            var shown = condition.IfMatchTags is [var one] ? expected[one] : [];
            if (shown.Any(dot => !done.Before.Contains(dot)))
            {
                yield return $"{done.Entry} expected {string.Join(", ", shown)}, and replaced {done.Before}.";
            }

            // Compute the latest time at which this write can have taken effect; if its outcome is unknown, that is far in the future. The
            // check below needs it to explain missing values: another write may have replaced them, and then expired and been reaped before
            // this time.
            var byMs = SimulatedClock.UnixMsAt(done.IsOutcomeKnown ? done.Entry.CompletedAt!.Value : TimeSpan.FromDays(1))
                + ValuesExpireOnTime.ClockToleranceMs;
            foreach (var write in history.Writes.Where(write => done.Before.Contains(write.Dot) && !shown.Contains(write.Dot)))
            {
                var wasReplaced = history.Writes.Any(other => other.Entry != done.Entry
                    && (done.Before.Contains(other.Dot) || other.MayHaveExpiredBy(byMs))
                    && other.Replaces(write.Dot));
                var wasDeleted = history.Deletes.Exists(delete => delete.Entry != done.Entry
                    && (delete.Entry.InvokedAt < done.Entry.CompletedAt || !done.IsOutcomeKnown)
                    && delete.Covers(write));
                if (!write.MayHaveExpiredBy(byMs) && !wasReplaced && !wasDeleted)
                {
                    yield return $"{done.Entry} has replaced {write}, which its client did not expect.";
                }
            }
        }
    }

    /// <summary>The state of a key just before and after an operation's linearization point.</summary>
    /// <param name="Entry">The operation.</param>
    /// <param name="Before">The causal context before the operation.</param>
    /// <param name="After">The causal context after the operation.</param>
    /// <param name="LiveDots">The dots of the live values after the operation.</param>
    private sealed record Transition(HistoryEntry Entry, VersionVector Before, VersionVector After, ImmutableHashSet<Dot> LiveDots)
    {
        /// <summary>Whether the client knows the outcome.</summary>
        internal bool IsOutcomeKnown => Entry.Operation is ReadKey || !Entry.IsInDoubt;

        /// <summary>
        /// Whether this transition is known to show the key's state at the operation's linearization point. It is false if the response may
        /// have reported a later state.
        /// </summary>
        internal bool IsAtLinearizationPoint { get; init; } = true;

        internal bool HasChanged => Entry.Result is not { Status: OperationStatus.ConditionFailed };

        internal static ImmutableHashSet<Dot> DotsOf(DottedVersionVectorSet versions) =>
            [.. versions.Siblings.Select(sibling => sibling.Dot)];

        /// <summary>Derives the key's state before and after an operation from the operation's result.</summary>
        /// <returns>Null if it is unknown whether the operation took effect.</returns>
        internal static Transition? Of(HistoryEntry entry, IReadOnlyList<KnownWrite> writes, RegisterLog registers)
        {
            if (writes.FirstOrDefault(write => ReferenceEquals(write.Entry, entry)) is { } write)
            {
                return new(entry, write.Context, write.Context.With(write.Dot), [write.Dot]);
            }

            return entry.Result switch
            {
                { Status: OperationStatus.Found or OperationStatus.NotFound or OperationStatus.ConditionFailed, Versions: var found }
                    when entry.Operation is ReadKey || !entry.IsRetried =>
                    new(entry, found.Context, found.Context, DotsOf(found)),
                { Status: OperationStatus.Deleted, CausalContext: var reported } =>
                    new(entry, reported, reported, []) { IsAtLinearizationPoint = registers.WasDeleteProposed(entry.Key, reported) },
                _ => null,
            };
        }
    }
}
