using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.History;

/// <summary>
/// Stores activity at four resolutions, so that a query reads a few hundred entries whatever its range. Each finished step of
/// <see cref="ActivityLog"/> is added to every resolution exactly once, so counts are exact in all of them. Saves must not overlap.
/// </summary>
internal sealed class ActivityArchive(ActivityLog log, HistoryDatabase database, TimeProvider time)
{
    /// <summary>The maximum number of steps in the result of a query.</summary>
    internal const int MaxSteps = 362;

    // The time after the end of a step from which no sample is added to it anymore.
    private static readonly TimeSpan StepFinishDelay = TimeSpan.FromSeconds(3);

    private static readonly Tier[] Tiers =
    [
        new(EntryKind.ActivityOf5Seconds, TimeSpan.FromSeconds(5)),
        new(EntryKind.ActivityOf30Seconds, TimeSpan.FromSeconds(30)),
        new(EntryKind.ActivityOf2Minutes, TimeSpan.FromMinutes(2)),
        new(EntryKind.ActivityOf5Minutes, TimeSpan.FromMinutes(5)),
    ];

    private readonly DecodedEntryCache<NodeStep[]> _cache = new(maxEncodedBytes: 2 * 1024 * 1024);
    private readonly UnknownIntervalArchive _unknownIntervals = new(database);

    // The end of the last stored step. It is read and changed only while holding the database, so that a query counts each step once.
    private DateTimeOffset _savedUntil;

    // The steps that the last save saw but did not store. After the machine has slept, the log no longer has them.
    private List<ActivityStep> _unsavedSteps = [];

    /// <summary>Stores the steps that have finished. If the write fails, the next call tries again.</summary>
    /// <param name="isFinal">Whether to include the unfinished steps, because the portal is stopping.</param>
    internal async Task SaveAsync(bool isFinal)
    {
        var now = time.GetUtcNow();
        var window = log.Read(nodeId: null, now);
        _unsavedSteps =
        [
            .. _unsavedSteps.Where(step => step.At < window.Steps[0].At).Concat(window.Steps)
                .Where(step => step.At >= _savedUntil && step.Nodes.Count > 0).TakeLast(ActivityLog.MaxRetainedTimeSteps),
        ];
        var finished = _unsavedSteps.FindAll(step => isFinal || step.At + ActivityLog.StepDuration + StepFinishDelay <= now);
        if (finished.Count > 0)
        {
            await database.WriteAsync(
                table => Array.ForEach(Tiers, tier => AddSteps(table, tier, finished, now)),
                onCommitted: () => _savedUntil = finished[^1].At + ActivityLog.StepDuration);
        }

        await _unknownIntervals.SaveAsync(window, now);
    }

    /// <summary>Follows a jump of the clock, as the log does with its steps. Call it while holding the database.</summary>
    internal void ShiftTimes(TimeSpan jump)
    {
        _savedUntil = _savedUntil == default ? default : _savedUntil + jump;
        _unsavedSteps = [];
    }

    /// <summary>Returns the activity in the steps that overlap a time range, at the finest resolution that is available for it.</summary>
    internal async Task<ActivityWindow> ReadAsync(string? nodeId, TimeRange range, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var retained = TimeRange.EndingAt(now, database.Retention.Duration);
        range = new TimeRange(range.From > retained.From ? range.From : retained.From, range.To < retained.To ? range.To : retained.To);
        var recent = log.Read(nodeId, now);
        if (range.From >= range.To)
        {
            return new ActivityWindow([], recent.LatestNodeSamples);
        }

        var stored = await database.ReadAsync(table => ReadEntries(table, range, now), cancellationToken)
            ?? new StoredSteps(FittingTiers(range).First(), [], SavedUntil: default);
        var tier = stored.Tier;
        var partsByStart = stored.Entries.AsEnumerable().Reverse()
            .Select(entry => new ActivityStep(entry.At, _cache.Decode(entry) ?? []))
            .Concat(recent.Steps.Where(step => step.At >= stored.SavedUntil))
            .SelectMany(step => step.Nodes, (step, node) => (step.At, Node: node))
            .Where(part => nodeId is null || part.Node.NodeId == nodeId)
            .ToLookup(part => tier.StartOf(part.At), part => part.Node);
        var steps = new List<ActivityStep>();
        for (var start = tier.StartOf(range.From); start < range.To; start += tier.StepDuration)
        {
            steps.Add(new ActivityStep(start, MergeByNode(partsByStart[start])));
        }

        return new ActivityWindow(steps, recent.LatestNodeSamples)
        {
            UnknownIntervals = await _unknownIntervals.ReadAsync(nodeId, range, recent.UnknownIntervals, cancellationToken),
        };
    }

    private static IEnumerable<Tier> FittingTiers(TimeRange range) =>
        Tiers.Where(tier => (range.To - range.From) / tier.StepDuration < MaxSteps - 1);

    /// <summary>Returns whether a tier has lost steps in a range to its quota, which shows in older steps of the coarsest tier.</summary>
    private static bool HasLostSteps(EntryTable table, Tier tier, TimeRange range, DateTimeOffset now)
    {
        var coarsest = Tiers[^1];
        if (tier == coarsest || table.FindOldestTime(coarsest.Kind, coarsest.StartOf(range.From)) is not { } first || first >= range.To)
        {
            return false;
        }

        var hasExpired = tier == Tiers[0] && range.From < now - EntryQuota.FinestActivityMaxAge;
        return hasExpired || table.FindOldestTime(tier.Kind) is not { } oldest || first + coarsest.StepDuration <= oldest;
    }

    private static NodeStep[] MergeByNode(IEnumerable<NodeStep> oldestFirst) =>
    [
        .. oldestFirst.GroupBy(node => node.NodeId, StringComparer.Ordinal).OrderBy(parts => parts.Key, StringComparer.Ordinal)
            .Select(parts => parts.Count() == 1 ? parts.First() : NodeStep.Merge(parts)),
    ];

    private static void AddSteps(EntryTable table, Tier tier, List<ActivityStep> steps, DateTimeOffset now)
    {
        foreach (var added in steps.GroupBy(step => tier.StartOf(step.At)))
        {
            var existing = table.Read(tier.Kind, added.Key, added.Key + tier.StepDuration);
            existing.Reverse();
            existing.ForEach(entry => table.Delete(entry.Id));
            var parts = existing.SelectMany(entry => HistoryJson.Decode<NodeStep[]>(entry.Body) ?? [])
                .Concat(added.SelectMany(step => step.Nodes));
            table.Put(new NewEntry(tier.Kind, added.Key, HistoryJson.Encode(MergeByNode(parts))), now);
        }
    }

    private StoredSteps ReadEntries(EntryTable table, TimeRange range, DateTimeOffset now)
    {
        var tier = FittingTiers(range).First(tier => !HasLostSteps(table, tier, range, now));
        return new StoredSteps(tier, table.Read(tier.Kind, tier.StartOf(range.From), range.To), _savedUntil);
    }

    private sealed record StoredSteps(Tier Tier, List<StoredEntry> Entries, DateTimeOffset SavedUntil);

    private sealed record Tier(EntryKind Kind, TimeSpan StepDuration)
    {
        internal DateTimeOffset StartOf(DateTimeOffset time) => new(time.UtcTicks - (time.UtcTicks % StepDuration.Ticks), TimeSpan.Zero);
    }
}
