namespace DaprDynamo.Cluster.Scheduling;

/// <summary>The range in which the right time lies, as offsets from the local wall clock in milliseconds.</summary>
internal readonly record struct ClockRange(long EarliestMs, long LatestMs)
{
    /// <summary>
    /// The widest range that is still used. Values expire late by up to its width, so a clock that is wrong by years must not count.
    /// </summary>
    private const long MaxWidthMs = 20_000;

    internal long WidthMs => LatestMs - EarliestMs;

    /// <summary>
    /// Bounds the right time on the assumption that only a minority of the members' clocks is wrong. With all clocks of an odd number of
    /// members, the range is just their median. With two clocks of three, it spans both, because either may be the wrong one.
    /// </summary>
    /// <param name="sortedOffsets">The offsets of the sampled clocks, including the local one, in ascending order.</param>
    /// <param name="members">The number of members, sampled or not.</param>
    /// <returns>Null if the clocks are too few or too far apart.</returns>
    internal static ClockRange? Of(IReadOnlyList<long> sortedOffsets, int members)
    {
        if (sortedOffsets.Count * 2 <= members)
        {
            return null;
        }

        // Any maxWrong + 1 clocks include a right one. That holds for the slowest ones and for the fastest ones, which gives both bounds.
        var maxWrong = (members - 1) / 2;
        var (lastOfSlowest, firstOfFastest) = (sortedOffsets[maxWrong], sortedOffsets[^(maxWrong + 1)]);
        var range = new ClockRange(Math.Min(lastOfSlowest, firstOfFastest), Math.Max(lastOfSlowest, firstOfFastest));
        if (range.WidthMs <= MaxWidthMs)
        {
            return range;
        }

        // If all clocks are sampled, they are split evenly, and waiting cannot break the tie. Every node then picks the slower half.
        return sortedOffsets.Count == members ? range with { LatestMs = range.EarliestMs } : null;
    }

    /// <summary>Returns how far an offset is ahead of the range; negative if it is behind, and 0 if it is inside.</summary>
    internal long SkewOf(long offsetMs) => offsetMs - Math.Clamp(offsetMs, EarliestMs, LatestMs);

    internal ClockRange ShiftedBy(long ms) => new(EarliestMs + ms, LatestMs + ms);
}
