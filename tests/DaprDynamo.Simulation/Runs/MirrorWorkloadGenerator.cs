using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Mirrors;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Adds mirrors (clients that watch a key prefix) to some runs. Most faults make missed or late watch events legitimate, which weakens the
/// checks. Some runs therefore get milder faults or none, unless they are tuned to test another invariant.
/// </summary>
internal static class MirrorWorkloadGenerator
{
    private const double MirrorRunShare = 0.4;

    /// <summary>
    /// The probability that a run with watching clients lasts for hours of simulated time, if it is not tuned for another invariant.
    /// </summary>
    private const double LongRunShare = 0.04;

    private static readonly FaultKind[] IsolatingFaults =
        [FaultKind.CutBothWays, FaultKind.CutOneWay, FaultKind.CutSomeLines, FaultKind.Pause];

    internal static RunOptions Of(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("mirrors");
        if (!random.Chance(MirrorRunShare))
        {
            return run;
        }

        var prefix = random.Pick<Key?>([null, Key.FromText("key-"), Key.FromText("key-1")]);
        var mirrors = new MirrorOptions(random.Next(1, 3), prefix, MirrorGuarantee.Convergence)
        {
            MeanConnectedTime = random.Chance(0.7) ? random.BetweenMs(1_000, 20_000) : null,
            MaxDisconnectedTime = random.BetweenMs(100, 10_000),
            SlowShare = random.Pick([0, 0.3]),
        };
        var kinds = run.Faults.Kinds;
        kinds = kinds.Contains(FaultKind.Crash) ? [.. kinds, FaultKind.GracefulRestart] : kinds;
        run = run with { Mirrors = mirrors, Faults = run.Faults with { Kinds = kinds } };
        if (run is not { Aim: RunAim.Anything, SeedLists: null })
        {
            return run;
        }

        run = random.NextDouble() switch
        {
            < 0.2 => WithoutFaults(random, run),
            < 0.35 => WithoutGaps(run, [FaultKind.GracefulRestart]),
            < 0.5 => WithoutGaps(run, IsolatingFaults),
            _ => run,
        };
        return random.Chance(LongRunShare) ? WithLongPauses(random, run) : run;
    }

    private static RunOptions WithoutGaps(RunOptions run, IReadOnlyList<FaultKind> faults)
    {
        var usual = new WatchLimits();
        var limits = run.Engine.Watches with
        {
            LogSizeBytes = usual.LogSizeBytes,
            LogRetentionMs = usual.LogRetentionMs,
            MaxSavedChangeLogSizeBytes = usual.MaxSavedChangeLogSizeBytes,
        };
        return run with
        {
            Mirrors = run.Mirrors! with { Guarantee = MirrorGuarantee.NoGaps },
            Engine = run.Engine with { Watches = limits },
            Faults = run.Faults with { Kinds = faults },
            Changes = RingChangeOptions.None,
            StepFaults = StepFaultOptions.None,

            // Let the disk queue many writes. A short queue could reject the write that saves the change log at shutdown, and watches would
            // then report missed changes (a gap).
            Disks = run.Disks with { MaxChanges = 1_000 },
        };
    }

    /// <summary>
    /// Removes all faults from a run. It also slows the clients down, so that the watch streams stay open long enough to be checked.
    /// </summary>
    private static RunOptions WithoutFaults(Random random, RunOptions run)
    {
        run = WithoutGaps(run, []);
        return run with
        {
            Mirrors = run.Mirrors! with { Guarantee = MirrorGuarantee.Healthy },
            Engine = run.Engine with { MaxBackgroundTasks = 4096, Watches = new WatchLimits() },
            Faults = run.Faults with { IsNetworkUnreliable = false },
            Network = run.Network with { StragglerProbability = 0 },
            Clients = run.Clients with { ThinkTimeMean = random.BetweenMs(50, 150) * run.Clients.Clients },
        };
    }

    /// <summary>
    /// Stretches a run to two or three hours, with pauses in the workload that outlast the change log's retention. Background work runs
    /// less often, to save real time.
    /// </summary>
    private static RunOptions WithLongPauses(Random random, RunOptions run) => run with
    {
        QuietPhases = new QuietPhases(Count: 6, random.Between(TimeSpan.FromMinutes(20), TimeSpan.FromMinutes(30))),
        Nodes = Math.Max(run.Quorum.Replicas, Math.Min(run.Nodes, 4)),
        Engine = run.Engine with { HeartbeatIntervalMs = 1_000, ExchangeIntervalMs = 20_000, ScrubIntervalMs = 20_000 },
        Clients = run.Clients with { Expiry = run.Clients.Expiry is { } expiry ? expiry with { ClockSkews = [] } : null },
        Changes = run.Changes with { MaxCount = Math.Min(run.Changes.MaxCount, 1) },
        Lists = null,
        Mirrors = run.Mirrors! with { MeanConnectedTime = TimeSpan.FromMinutes(30), MaxDisconnectedTime = TimeSpan.FromMinutes(20) },
        MaxEvents = 30_000_000,
    };
}
