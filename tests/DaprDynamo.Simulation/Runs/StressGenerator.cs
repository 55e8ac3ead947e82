using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Simulation.Faults;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Adds conditions that a small cluster with few keys would otherwise never meet: limits that are low enough for background work to reach
/// them, rollbacks of a disk to a snapshot that was taken while its node ran, and long network partitions during ring changes.
/// </summary>
internal static class StressGenerator
{
    private const double LongPartitionShare = 0.2;
    private const double SmallLimitsShare = 0.6;
    private const double OnePartitionShare = 0.3;

    private static readonly FaultKind[] ExcludedByLongPartition =
        [
            FaultKind.CrashAll, FaultKind.CutBothWays, FaultKind.CutOneWay, FaultKind.Pause, FaultKind.DiskLost, FaultKind.BitRot,
            FaultKind.OlderCopy, FaultKind.SlowNode,
        ];

    internal static RunOptions Of(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("trouble");
        var isLongCut = random.Chance(LongPartitionShare);
        if (run.Aim is RunAim.Anything && random.Chance(0.3))
        {
            run = run with { Faults = run.Faults with { Kinds = [.. run.Faults.Kinds, FaultKind.CutSomeLines] } };
        }

        if (run.Aim is RunAim.Anything && run.Faults.Kinds.Contains(FaultKind.DiskSlow))
        {
            run = run with { Faults = run.Faults with { Kinds = [.. run.Faults.Kinds, FaultKind.DiskStalls, FaultKind.DiskFails] } };
        }

        return WithLoweredLimits(
            random, isLongCut && run.SeedLists is null ? WithLongPartition(random, run) : WithLiveSnapshots(random, run));
    }

    /// <summary>Adds a long network partition to a run, changing its other options as little as possible.</summary>
    internal static RunOptions WithLongPartition(Random random, RunOptions run)
    {
        var isOneTakenOut = random.Chance(0.4);
        var nodes = random.Next(5, 8);

        // Make the nodes mark the isolated members as down quickly, so that ring changes proceed without them.
        var engine = run.Engine with { DownAfterMs = random.Next(1_000, 2_500), SloppyQuorum = random.Chance(0.7) };
        var members = random.Next(1, 3);
        return run with
        {
            Aim = RunAim.LongCut,
            Nodes = nodes,
            Quorum = new QuorumSettings(3, 2, 2),
            Engine = engine,
            LongPartition = new LongNetworkPartitionOptions(isOneTakenOut ? 2 : members, random.BetweenMs(8_000, 25_000))
            {
                RemovesOneMember = isOneTakenOut,
                Leavers = random.Next(0, 3),
            },
            Faults = run.Faults with { Kinds = [.. run.Faults.Kinds.Except(ExcludedByLongPartition)], Interval = run.Faults.Interval * 3 },
            StepFaults = StepFaultOptions.None,
            Changes = new RingChangeOptions(
                isOneTakenOut ? [OperatorAction.Join] : [OperatorAction.Join, OperatorAction.Join, OperatorAction.Leave],
                random.BetweenMs(500, 2_500),
                random.Next(2, 6)),
            Clients = run.Clients with
            {
                Clients = random.Next(3, 7),
                Operations = random.Next(200, 401),
                ThinkTimeMean = random.BetweenMs(100, 300),
                MinWriteQuorum = 2,
                DeleteShare = random.Pick([0, 0, 0.1]),
                // Sometimes use many keys, so that some of them are written only on the isolated side of the network partition.
                Keys = random.Pick([8, 60]),
            },
        };
    }

    private static RunOptions WithLiveSnapshots(Random random, RunOptions run)
    {
        var usesRunningCopies = random.Chance(0.5);
        if (!usesRunningCopies || !run.Faults.Kinds.Contains(FaultKind.OlderCopy))
        {
            return run;
        }

        var kinds = run.Faults.Kinds.Select(kind => kind == FaultKind.OlderCopy ? FaultKind.RunningCopy : kind);
        return run with { Faults = run.Faults with { Kinds = [.. kinds] } };
    }

    /// <summary>
    /// Lowers the limits of background work, and sometimes puts enough keys into one ring partition to exceed those limits.
    /// </summary>
    private static RunOptions WithLoweredLimits(Random random, RunOptions run)
    {
        var limits = new CapacityLimits
        {
            MaxRecordsPerPage = random.Next(1, 9),
            MaxDifferingKeysPerResponse = random.Next(1, 9),
            MaxDifferingPartitionsPerResponse = random.Next(1, 5),
            MaxTombstonesPerMessage = random.Next(1, 5),
            MaxDigestsPerComparison = random.Next(2, 20),
            MaxTombstonesPerMessageWhenBehind = random.Next(5, 50),
        };
        if (!random.Chance(SmallLimitsShare))
        {
            return run;
        }

        var isCrowded = random.Chance(OnePartitionShare);
        return run with
        {
            Engine = run.Engine with { Capacity = limits },
            Clients = isCrowded
                ? run.Clients with { UsesOnePartition = true, Keys = Math.Max(run.Clients.Keys, random.Next(12, 30)) }
                : run.Clients,
        };
    }
}
