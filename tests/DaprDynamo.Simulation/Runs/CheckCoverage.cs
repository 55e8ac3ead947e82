using DaprDynamo.Simulation.Checkers;

namespace DaprDynamo.Simulation.Runs;

/// <summary>Counts how much of a run was checked against the invariants that apply only to some runs, to reveal vacuous checks.</summary>
/// <param name="Reads">The reads that were required to see a write: see <see cref="ReadsSeeAcknowledgedWrites"/>.</param>
/// <param name="ReadsDuringChanges">The checked reads that overlapped a ring change.</param>
/// <param name="RunsWithChanges">The runs with both checked reads and ring changes.</param>
/// <param name="RunsWithCopyChecks">The runs in which <see cref="CopyCountMonitor"/> checked writes during a ring change, before any
/// crash.</param>
/// <param name="WritesChecked">The writes that were checked in those runs.</param>
/// <param name="PollsDuringChanges">The polls of the disks during ring changes.</param>
/// <param name="Lists">The listings that were required to include a key: see <see cref="ListingsAreComplete"/>.</param>
/// <param name="MirrorEvents">Events that mirrors have received: see <see cref="EventsAreReal"/>.</param>
/// <param name="MirrorGaps">Gaps that mirrors have received.</param>
internal sealed record CheckCoverage(
    long Reads, long ReadsDuringChanges, int RunsWithChanges, int RunsWithCopyChecks, long WritesChecked, long PollsDuringChanges,
    long Lists, long MirrorEvents, long MirrorGaps)
{
    internal static readonly CheckCoverage None = new(0, 0, 0, 0, 0, 0, 0, 0, 0);

    /// <summary>The number of runs with each verdict.</summary>
    internal IReadOnlyDictionary<CheckVerdict, int> Verdicts { get; init; } = new Dictionary<CheckVerdict, int>();

    internal static CheckCoverage Of(CheckedRun run, CopyCountMonitor copies)
    {
        var reads = ReadsSeeAcknowledgedWrites.CheckedReads(run);
        return new(
            reads.Count,
            reads.Count(read => read.IsDuringRingChange),
            reads.Count > 0 && run.RingChangeCount > 0 ? 1 : 0,
            copies.WritesChecked > 0 ? 1 : 0,
            copies.WritesChecked,
            copies.PollsDuringChanges,
            ListingsAreComplete.CountCheckedListings(run),
            run.Mirrors.Events.Count,
            run.Mirrors.Gaps.Count);
    }

    internal CheckCoverage Plus(CheckCoverage other) => new(
        Reads + other.Reads,
        ReadsDuringChanges + other.ReadsDuringChanges,
        RunsWithChanges + other.RunsWithChanges,
        RunsWithCopyChecks + other.RunsWithCopyChecks,
        WritesChecked + other.WritesChecked,
        PollsDuringChanges + other.PollsDuringChanges,
        Lists + other.Lists,
        MirrorEvents + other.MirrorEvents,
        MirrorGaps + other.MirrorGaps)
    {
        Verdicts = Verdicts.Concat(other.Verdicts).AggregateBy(pair => pair.Key, 0, (sum, pair) => sum + pair.Value).ToDictionary(),
    };

    internal CheckCoverage With(IEnumerable<CheckVerdict> verdicts) =>
        this with { Verdicts = verdicts.CountBy(verdict => verdict).ToDictionary() };

    /// <summary>Returns a line for each check: the runs that reached it, those that it judged, and its excuses for the others.</summary>
    internal IEnumerable<string> DescribeVerdicts()
    {
        foreach (var check in Verdicts.GroupBy(pair => pair.Key.Check).OrderBy(check => check.Key, StringComparer.Ordinal))
        {
            var judged = $"{check.Key}: {Verdicts.GetValueOrDefault(new(check.Key, null))} of {check.Sum(pair => pair.Value)} judged";
            var excuses = check.Where(pair => pair.Key.Excuse is not null).OrderBy(pair => pair.Key.Excuse, StringComparer.Ordinal)
                .Select(pair => $"{pair.Value} ({pair.Key.Excuse})").ToList();
            yield return excuses.Count == 0 ? judged : $"{judged}; excused: {string.Join(", ", excuses)}";
        }
    }
}
