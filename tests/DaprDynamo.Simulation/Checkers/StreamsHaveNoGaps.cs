using DaprDynamo.Simulation.Mirrors;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that a watch never reports a gap (possibly missed changes) when it resumes from a position that is at most ten minutes old. The
/// check applies only to runs whose faults cannot lose change log entries. Those faults are network partitions, pauses and graceful
/// restarts.
/// </summary>
internal sealed class StreamsHaveNoGaps : IChecker
{
    private static readonly TimeSpan PositionLifetime = TimeSpan.FromMinutes(10);

    public string? ExcuseFor(CheckedRun run) => run switch
    {
        { Mirrors.Events.Count: 0 } => Excuses.NoMirrors,
        { MirrorGuarantee: < MirrorGuarantee.NoGaps } => Excuses.OtherFaults,
        _ => null,
    };

    public IEnumerable<string> Check(CheckedRun run) =>
        from gap in run.MirrorGuarantee >= MirrorGuarantee.NoGaps ? run.Mirrors.Gaps : []
        where gap.PositionAge <= PositionLifetime
        select FormattableString.Invariant(
            $"{gap.Stream} received a gap at {gap.At.TotalSeconds:F3} s, {gap.PositionAge.TotalSeconds:F3} s after its last position.");
}
