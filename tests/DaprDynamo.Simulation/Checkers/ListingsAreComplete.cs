using System.Globalization;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that a listing is sorted in its direction, has no duplicates, and stays within its range. It must include every key of the range
/// that had a value throughout: a write was acknowledged before the listing began, and no delete or write with a TTL began before it ended.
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
        foreach (var list in run.Listings)
        {
            foreach (var key in list.Keys.Where(key => !IsRequested(list, key)))
            {
                yield return $"{Describe(list)} returns '{key}', which is outside its range.";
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
            var firstWrite = ofKey.Where(
                entry => entry.IsAcknowledgedWrite && (run.UsesStrictQuorums || entry.IsServedByPrimaries)
                    && ReadsSeeAcknowledgedWrites.IntersectsReadQuorums(run.Quorum, entry))
                .MinBy(entry => entry.CompletedAt);
            if (firstWrite is null)
            {
                continue;
            }

            var firstEnd =
                ofKey.Where(entry => entry.MayRemoveRecord).Select(entry => entry.InvokedAt).DefaultIfEmpty(TimeSpan.MaxValue).Min();
            var duringValue = run.Listings.Where(list => firstWrite.CompletedAt < list.BeganAt && list.EndedAt < firstEnd);
            foreach (var list in duringValue.Where(list => IsRequested(list, ofKey.Key)))
            {
                yield return (list, ofKey.Key, firstWrite);
            }
        }
    }

    /// <summary>Does not use <see cref="ScanRange.Contains"/>, which is under test.</summary>
    private static bool IsRequested(ReceivedListing list, Key key) =>
        key.StartsWith(list.Range.Prefix) && key >= list.Range.Start && (list.Range.End is null || key < list.Range.End);

    private static string Describe(ReceivedListing list) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"the listing of {list.Range} from {list.BeganAt.TotalSeconds:F3} s to {list.EndedAt.TotalSeconds:F3} s "
            + $"({string.Join(", ", list.Pages)})");
}
