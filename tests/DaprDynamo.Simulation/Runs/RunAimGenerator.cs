using DaprDynamo.Core.Quorum;
using DaprDynamo.Simulation.Faults;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Tunes some of the runs with ring changes so that a chosen invariant (see <see cref="RunAim"/>) can be checked throughout the run.
/// </summary>
internal static class RunAimGenerator
{
    private const double ReadVisibilityRunShare = 0.3;
    private const double CopyCountRunShare = 0.35;

    // The probability that a run is tuned to have fewer members than the replication factor. It applies only to runs that have not already
    // been tuned to check that reads see acknowledged writes, or that writes keep their copies.
    private const double SmallClusterShare = 0.3;
    private const double RemovalShare = 0.3;

    private static readonly (int Replicas, int Read, int Write)[] OtherQuorums =
        [(3, 1, 3), (3, 3, 1), (3, 2, 3), (2, 1, 2), (2, 2, 1), (4, 2, 3), (5, 3, 3)];

    private static readonly OperatorAction[] GracefulChanges =
        [OperatorAction.Join, OperatorAction.JoinTwo, OperatorAction.Leave, OperatorAction.Rebalance];

    private static readonly FaultKind[] Crashes =
        [FaultKind.Crash, FaultKind.CrashSeveral, FaultKind.CrashAll, FaultKind.CrashWhileWriting];

    // The faults that are removed from a run that is tuned to test one invariant, because that invariant need not hold under them. They
    // include process pauses, because a paused node looks partitioned to its peers.
    private static readonly FaultKind[] ExemptingFaults =
        [FaultKind.CutBothWays, FaultKind.CutOneWay, FaultKind.Pause, FaultKind.DiskLost, FaultKind.BitRot, FaultKind.OlderCopy];

    /// <summary>Picks the invariant to test (<see cref="RunAim"/>) from the seed, and returns the options tuned for it.</summary>
    internal static RunOptions Of(RunOptions general)
    {
        var random = new SeedStreams(general.Seed).Open("aim");
        var drawn = random.NextDouble();
        var drawnOfTheRest = new SeedStreams(general.Seed).Open("the rest of the aims").NextDouble();
        if (general.Changes.Kinds.Count == 0)
        {
            return general;
        }

        return (drawn, drawnOfTheRest) switch
        {
            ( < ReadVisibilityRunShare, _) => TuneFor(RunAim.ReadBack, general),
            ( < ReadVisibilityRunShare + CopyCountRunShare, _) => TuneFor(RunAim.Copies, general),
            (_, < SmallClusterShare) => TuneFor(RunAim.Few, general),
            (_, < SmallClusterShare + RemovalShare) => TuneFor(RunAim.TakenOut, general),
            _ => general with { StepFaults = PickCrashes(random, general, probability: 0.3) },
        };
    }

    /// <summary>Tunes the options so that the given invariant can be checked, changing as little as possible.</summary>
    internal static RunOptions TuneFor(RunAim aim, RunOptions general) => aim switch
    {
        RunAim.Few => WithFewMembers(WithGracefulChanges(aim, general)),
        RunAim.TakenOut => WithRemoval(WithGracefulChanges(aim, general)),
        _ => WithGracefulChanges(aim, general),
    };

    private static StepFaultOptions PickCrashes(Random random, RunOptions run, double probability) => random.Chance(probability)
        ? StepFaultOptions.CrashesInRingChanges(random.Next(1, 5), run.Faults.MaxDuration)
        : StepFaultOptions.None;

    private static RunOptions WithFewMembers(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("few members");
        return run with
        {
            Nodes = random.Next(1, run.Quorum.Replicas + 1),
            Changes = run.Changes with
            {
                Kinds = [.. run.Changes.Kinds.Append(OperatorAction.Join).Append(OperatorAction.Leave).Distinct()],
                MinMembers = random.Next(1, run.Quorum.Replicas),
            },
        };
    }

    private static RunOptions WithRemoval(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("taken out");
        return run with
        {
            Nodes = Math.Max(run.Nodes, run.Quorum.Replicas + 1),
            Quorum = run.Quorum.WriteQuorum < 2 ? new QuorumSettings(3, 2, 2) : run.Quorum,
            Changes =
                run.Changes with { Kinds = [.. run.Changes.Kinds.Append(random.Pick([OperatorAction.Remove, OperatorAction.Replace]))] },
            Clients = run.Clients with { MinWriteQuorum = 2 },
        };
    }

    private static RunOptions WithGracefulChanges(RunAim aim, RunOptions general)
    {
        var random = new SeedStreams(general.Seed).Open($"made for {aim}");
        var (replicas, read, write) = random.Chance(0.6)
            ? (3, 2, 2)
            : random.Pick([.. OtherQuorums.Where(quorum => quorum.Replicas <= general.Nodes)]);
        var kinds = GracefulChanges.Where(_ => random.Chance(0.7)).ToList();
        return general with
        {
            Aim = aim,
            Quorum = new QuorumSettings(replicas, read, write),
            Faults = general.Faults with
            {
                Kinds = [.. general.Faults.Kinds.Except(ExemptingFaults).Except(aim is RunAim.Copies or RunAim.TakenOut ? Crashes : [])],
            },
            Changes = new RingChangeOptions(
                kinds.Count > 0 ? kinds : [OperatorAction.Join], random.BetweenMs(300, 3_000), random.Next(2, 7)),
            StepFaults = PickCrashes(random, general, probability: aim is RunAim.ReadBack or RunAim.Few ? 0.6 : 0),
            Clients = general.Clients with
            {
                // Run long enough for several ring changes. Use many reads and few deletes, because a read of a key that may have been
                // deleted cannot be checked for a missing value.
                Operations = random.Next(300, 601),
                ThinkTimeMean = random.BetweenMs(20, 120),
                GetShare = random.Pick([0.4, 0.6]),
                DeleteShare = random.Pick([0, 0, 0.1]),
                MinWriteQuorum = 1,
            },
        };
    }
}
