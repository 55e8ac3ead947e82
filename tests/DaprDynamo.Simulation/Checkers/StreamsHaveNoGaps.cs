using DaprDynamo.Simulation.Mirrors;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>Partitions, pauses and graceful restarts lose no log entries, so they cause no gap while the position is valid.</summary>
internal sealed class StreamsHaveNoGaps : IChecker
{
    private static readonly TimeSpan PositionLifetime = TimeSpan.FromMinutes(10);

    public IEnumerable<string> Check(CheckedRun run) =>
        from gap in run.MirrorPromise >= MirrorPromise.NoGaps ? run.Mirrors.Gaps : []
        where gap.PositionAge <= PositionLifetime
        select FormattableString.Invariant(
            $"{gap.Stream} received a gap at {gap.At.TotalSeconds:F3} s, {gap.PositionAge.TotalSeconds:F3} s after its last position.");
}
