using System.Globalization;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that a listing is sorted in its direction, has no duplicates, and stays within its range. It must include every key of the range
/// that had a value throughout: a write was acknowledged before the listing began, and no delete or write with a TTL began before it ended.
/// With a filter, the value must also have matched throughout, and each returned key must have had a matching value at some time of it.
/// Only writes that a read must see count; see <see cref="ReadsSeeAcknowledgedWrites"/>.
/// </summary>
internal sealed class ListingsAreComplete : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run switch
    {
        { Listings.Count: 0 } => "no listings",
        _ when ReadsSeeAcknowledgedWrites.ExcuseForMissedWrites(run) is { } excuse => excuse,
        _ when !RequiredKeys(run).Any() => "no key that had to be listed",
        _ => null,
    };

    public IEnumerable<string> Check(CheckedRun run)
    {
        var ofKeys = run.History.ToLookup(static entry => entry.Key);
        foreach (var list in run.Listings)
        {
            foreach (var key in list.Keys.Where(key => !IsRequested(list, key)))
            {
                yield return $"{Describe(list)} returns '{key}', which is outside its range.";
            }

            foreach (var key in list.Keys.Where(key => !MayHaveMatched(run, list, ofKeys[key], key)))
            {
                yield return $"{Describe(list)} returns '{key}', which had no matching value.";
            }

            for (var i = 1; i < list.Keys.Count; i++)
            {
                if (list.Range.IsReversed ? list.Keys[i] >= list.Keys[i - 1] : list.Keys[i] <= list.Keys[i - 1])
                {
                    yield return $"{Describe(list)} returns '{list.Keys[i]}' after '{list.Keys[i - 1]}'.";
                }
            }
        }

        foreach (var (list, key, write) in RequiredKeys(run))
        {
            if (!list.Keys.Contains(key))
            {
                yield return $"{Describe(list)} omits '{key}', which had a value since {write}.";
            }
        }
    }

    /// <summary>
    /// Counts the listings that had to include at least one key. For all other listings, the completeness check is vacuous.
    /// </summary>
    internal static int CountCheckedListings(CheckedRun run) => RequiredKeys(run).Select(bound => bound.List).Distinct().Count();

    private static IEnumerable<(ReceivedListing List, Key Key, HistoryEntry Write)> RequiredKeys(CheckedRun run)
    {
        if (run.Listings.Count == 0 || ReadsSeeAcknowledgedWrites.MayReadsMissWrites(run))
        {
            yield break;
        }

        foreach (var ofKey in run.History.GroupBy(entry => entry.Key))
        {
            var firstEnd =
                ofKey.Where(entry => entry.MayRemoveRecord).Select(entry => entry.InvokedAt).DefaultIfEmpty(TimeSpan.MaxValue).Min();
            foreach (var list in run.Listings.Where(list => list.EndedAt < firstEnd && IsRequested(list, ofKey.Key)))
            {
                if (ofKey.FirstOrDefault(write => MustSee(run, list, write) && MatchesThroughout(list, write, ofKey)) is { } lasting)
                {
                    yield return (list, ofKey.Key, lasting);
                }
            }
        }
    }

    private static bool MustSee(CheckedRun run, ReceivedListing list, HistoryEntry write) =>
        write.IsAcknowledgedWrite && write.CompletedAt < list.BeganAt && ((list.IsStrong && write.IsLinearizableWrite)
            || ((run.UsesStrictQuorums || write.IsServedByPrimaries)
                && ReadsSeeAcknowledgedWrites.IntersectsReadQuorums(run.Quorum, write)));

    /// <summary>
    /// Returns whether a write matches, and either so does every value that may have replaced it before the listing ended, or all of the
    /// later values are its siblings.
    /// </summary>
    private static bool MatchesThroughout(ReceivedListing list, HistoryEntry write, IEnumerable<HistoryEntry> ofKey)
    {
        var later = ofKey.Where(other => other.Number != write.Number && MayHaveBeenStored(list, other) && !Precedes(other));
        return list.Filter is not { } filter || (filter.Accepts(write) && (later.All(filter.Accepts) || later.All(IsSibling)));

        bool IsSibling(HistoryEntry other) => other is { SentContext: { } context, IsLinearizableWrite: false }
            && WriteIndex.DotOf(write) is { } dot && !context.Contains(dot);

        // A write with a context replaces only what existed when it was sent. Any other may take effect until it is acknowledged.
        bool Precedes(HistoryEntry other) => other is { SentContext: not null, IsLinearizableWrite: false }
            ? other.InvokedAt < write.InvokedAt
            : other.IsAcknowledgedWrite && other.CompletedAt < write.InvokedAt;
    }

    /// <summary>Returns false only if the history proves it. The keys of transactions, backups and probes have no history.</summary>
    private static bool MayHaveMatched(CheckedRun run, ReceivedListing list, IEnumerable<HistoryEntry> ofKey, Key key)
    {
        return list.Filter is not { } filter || !ofKey.Any()
            || ofKey.Any(write => filter.Accepts(write) && MayHaveBeenStored(list, write) && !WasReplaced(write));

        // Whether a value may return after a removal is for DeletedDataStaysDeleted to judge.
        bool WasReplaced(HistoryEntry write) =>
            !ReadsSeeAcknowledgedWrites.MayReadsMissWrites(run) && run.Writes[key] is { MayBeRemoved: false, Writes: var known }
            && known.FirstOrDefault(each => each.Entry.Number == write.Number) is { } replaced
            && known.Any(later => later.ReplacesObservedWrite(replaced.Dot) && MustSee(run, list, later.Entry));
    }

    private static bool MayHaveBeenStored(ReceivedListing list, HistoryEntry entry) =>
        entry is { Value: not null, IsCertainlyNotApplied: false } && entry.InvokedAt <= list.EndedAt;

    /// <summary>Does not use <see cref="ScanRange.Contains"/>, which is under test.</summary>
    private static bool IsRequested(ReceivedListing list, Key key) =>
        key.StartsWith(list.Range.Prefix) && key >= list.Range.Start && (list.Range.End is null || key < list.Range.End);

    private static string Describe(ReceivedListing list) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"the listing of {list.Range} from {list.BeganAt.TotalSeconds:F3} s to {list.EndedAt.TotalSeconds:F3} s "
            + $"({string.Join(", ", list.Pages)}{(list.Filter is null ? "" : $"; filter {list.Filter.Filter.Text}")})");
}
