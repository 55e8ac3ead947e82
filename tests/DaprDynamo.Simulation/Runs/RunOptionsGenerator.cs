using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Simulation.Backups;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Progress;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Runs;

/// <summary>Generates a run's options from its seed, in layers that each add a feature.</summary>
internal static class RunOptionsGenerator
{
    private static readonly (int Replicas, int Read, int Write)[] OtherQuorums =
        [(3, 1, 3), (3, 3, 1), (3, 1, 1), (3, 1, 2), (3, 2, 3), (2, 1, 2), (2, 2, 1), (1, 1, 1), (4, 2, 3), (5, 3, 3), (5, 2, 3)];

    private static readonly OperatorAction[] DiskDestroyingActions = [OperatorAction.Remove, OperatorAction.Replace];

    private static readonly FaultKind[] DiskDestroyingFaults =
        [FaultKind.DiskLost, FaultKind.BitRot, FaultKind.OlderCopy, FaultKind.RunningCopy];

    /// <summary>Generates a run's complete options from its seed: either a run with pairs of faults, or a general one.</summary>
    internal static RunOptions Of(long seed) => BackupOptions.AddTo(MayHoldUpgrade(ZoneChangeGenerator.AddTo(ProgressOptions.AddTo(
        TransactionOptions.AddTo(MayStartClones(MayCancelLeaves(FocusedOrGeneral(seed))), isForced: false)))));

    private static RunOptions FocusedOrGeneral(long seed) =>
        FaultPairGenerator.FocusOf(seed) is { } focus ? FaultPairGenerator.Of(seed, focus) : General(seed);

    private static RunOptions MayStartClones(RunOptions run) =>
        run with { Faults = run.Faults with { StartsClones = new SeedStreams(run.Seed).Open("clones").Chance(0.2) } };

    private static RunOptions MayCancelLeaves(RunOptions run) => new SeedStreams(run.Seed).Open("cancelled leaves").Chance(0.5)
        ? run with { Changes = run.Changes with { CancelProbability = 0.7 } }
        : run;

    /// <summary>Keeps some runs on the previous release's messages and stored formats.</summary>
    private static RunOptions MayHoldUpgrade(RunOptions run) =>
        new SeedStreams(run.Seed).Open("held upgrade").Chance(0.1)
            ? run with { InitialFeature = Feature.Release9Held }
            : run;

    /// <summary>Generates the options of a general run, which may have every optional feature.</summary>
    private static RunOptions General(long seed) => ScrubRarelyWithoutCorruption(MirrorWorkloadGenerator.Of(
        CapacityGenerator.Of(RenewalWorkloadGenerator.Of(ListingWorkloadGenerator.Of(BatchWorkloadGenerator.Of(WithoutListings(seed)))))));

    /// <summary>A scrub in every second takes a tenth of a run's CPU time, and finds nothing on intact disks.</summary>
    private static RunOptions ScrubRarelyWithoutCorruption(RunOptions run) =>
        run.Faults.Kinds.Contains(FaultKind.BitRot) ? run : run with { Engine = run.Engine with { ScrubIntervalMs = 20_000 } };

    /// <summary>
    /// Generates a run's options, which may include linearizable operations and TTLs, but no key listings, batches or watching clients
    /// (mirrors).
    /// </summary>
    internal static RunOptions WithoutListings(long seed) =>
        ExpiryWorkloadGenerator.Of(LinearizableWorkloadGenerator.Of(WithoutLinearizableOperations(seed)));

    /// <summary>Generates options that can include every kind of fault, but no linearizable operations or TTLs.</summary>
    internal static RunOptions WithoutLinearizableOperations(long seed) => StressGenerator.Of(WithoutStress(seed));

    /// <summary>
    /// Generates a run's options without three stress conditions: lowered engine limits, long network partitions, and rollbacks of a disk
    /// to a snapshot that was taken while its node ran.
    /// </summary>
    internal static RunOptions WithoutStress(long seed) => SeedListGenerator.Of(RunAimGenerator.Of(GenerateBaseOptions(seed)));

    /// <summary>
    /// Generates the options of a simulation run from a seed. Unless a focus is given, an injected bug gets its tuned workload.
    /// </summary>
    internal static RunOptions Of(long seed, InjectedBug bug, PairFocus? focus = null) => (bug, focus) switch
    {
        (InjectedBug.None, { } chosen) =>
            BackupOptions.AddTo(ZoneChangeGenerator.AddTo(ProgressOptions.AddTo(MayCancelLeaves(FaultPairGenerator.Of(seed, chosen))))),
        (_, { } chosen) => FaultPairGenerator.Of(seed, chosen) with { Bug = bug },
        (InjectedBug.None, _) => Of(seed),
        _ => BugWorkloads.Of(bug, seed) with { Bug = bug },
    };

    /// <summary>Generates the base options, before they are tuned to a <see cref="RunAim"/>.</summary>
    internal static RunOptions GenerateBaseOptions(long seed)
    {
        var random = new SeedStreams(seed).Open("options");
        var nodes = random.Next(3, 8);
        var (replicas, read, write) = random.Chance(0.6)
            ? (3, 2, 2)
            : random.Pick([.. OtherQuorums.Where(quorum => quorum.Replicas <= nodes)]);
        var kinds = Enum.GetValues<FaultKind>().Where(kind => kind < FaultKind.OlderCopy && random.Chance(0.45)).ToList();
        if (new SeedStreams(seed).Open("older copies").Chance(0.3))
        {
            // Add disk rollbacks. They are chosen from a separate random stream, so that the choice does not shift the run's other random
            // values.
            kinds.Add(FaultKind.OlderCopy);
        }

        if (write < 2)
        {
            // Inject no disk losses with W = 1, because losing a disk may then legitimately lose an acknowledged write.
            kinds.RemoveAll(kind => DiskDestroyingFaults.Contains(kind));
        }

        // Ring changes have their own random stream, so that omitting them leaves the rest of the run unchanged.
        var changeRandom = new SeedStreams(seed).Open("changes");
        var changes = GenerateChanges(changeRandom, write);
        var losesDisk = kinds.Exists(kind => DiskDestroyingFaults.Contains(kind)) || changes.Kinds.Intersect(DiskDestroyingActions).Any();
        var maxFaultDuration = random.BetweenMs(500, 5_000);

        // Tune a quarter of the runs so that delayed messages often arrive after a tombstone was reaped, which is when they can resurrect a
        // value. That is otherwise rare, because tombstones are reaped only while all members are up.
        var reapsOften = random.Chance(0.25);
        return new RunOptions
        {
            Seed = seed,
            Nodes = nodes,
            Partitions = random.Pick([8, 16, 32]),
            Quorum = new QuorumSettings(replicas, read, write),
            Engine = GenerateEngine(random, reapsOften) with
            {
                DownAfterMs = changeRandom.Next(2_000, 6_000),
                MembershipSyncTimeoutMs = changeRandom.Next(1_000, 4_000),
                MaxRingChangeBackoffMs = changeRandom.Pick([50, 500]),
                MaxTransfers = changeRandom.Pick([1, 4]),
                TransferPageSizeBytes = changeRandom.Pick([1, 200, 256 * 1024]),
            },
            Clients = GenerateClients(random, losesDisk, reapsOften),
            Network = GenerateNetwork(random, maxFaultDuration, reapsOften),
            Disks = GenerateDisks(random),
            Faults = new FaultOptions(
                kinds,
                reapsOften ? random.BetweenMs(3_000, 8_000) : random.BetweenMs(200, 3_000),
                reapsOften ? maxFaultDuration / 4 : maxFaultDuration,
                IsNetworkUnreliable: reapsOften || random.Chance(0.6)),
            Changes = changes,
        };
    }

    private static RingChangeOptions GenerateChanges(Random random, int write)
    {
        if (random.Chance(0.4))
        {
            return RingChangeOptions.None;
        }

        var kinds = Enum.GetValues<OperatorAction>().Except([OperatorAction.ChangeZones]).Where(_ => random.Chance(0.6)).ToList();
        if (write < 2)
        {
            kinds.RemoveAll(kind => DiskDestroyingActions.Contains(kind));
        }

        return new(kinds, random.BetweenMs(300, 4_000), random.Next(1, 6));
    }

    private static StorageNodeOptions GenerateEngine(Random random, bool reapsOften) => new()
    {
        SloppyQuorum = random.Chance(0.6),
        MinHedgeDelayMs = random.Pick([1, 10]),
        MaxHedgeDelayMs = random.Pick([20, 50, 250]),
        MaxBackgroundTasks = random.Pick([4, 4096]),
        MaxBackgroundMerges = random.Pick([2, 64]),
        Limits = random.Chance(0.3) ? new RecordLimits(MaxSiblings: random.Next(2, 8), MaxValuesSizeBytes: 1_000) : RecordLimits.Default,
        // Keep heartbeats infrequent: they dominate the cost of a run, and more frequent ones find no more bugs.
        HeartbeatIntervalMs = random.Pick([250, 500, 1_000]),
        HeartbeatTimeoutMs = random.Pick([100, 300, 1_000]),
        MaxHints = random.Pick([1, 4, 1_000_000, 1_000_000]),
        MaxHintAgeMs = random.Next(500, 20_000),
        MaxHandoffInFlight = random.Pick([1, 8]),
        ExchangeIntervalMs = reapsOften ? random.Next(3_000, 20_000) : random.Next(300, 5_000),
        ScrubIntervalMs = 1_000,
        TombstoneGraceMs = reapsOften ? random.Next(0, 300) : random.Next(0, 5_000),

        // Make the message lifetime much shorter than the network's longest delay, so that nodes have to reject some messages as too old.
        MessageLifetimeMs = reapsOften ? random.Next(500, 2_000) : random.Next(2_000, 8_000),
    };

    private static ClientOptions GenerateClients(Random random, bool losesDisk, bool reapsOften) => new()
    {
        Clients = random.Next(1, 7),
        Keys = reapsOften ? random.Next(10, 40) : random.Pick([1, 2, 3, 5, 8, 12]),
        Operations = random.Next(150, 401),
        ThinkTimeMean = random.BetweenMs(5, 120),
        MinTimeout = TimeSpan.FromMilliseconds(100),
        MaxTimeout = random.BetweenMs(300, 4_000),
        QuorumOverrideProbability = random.Pick([0, 0.05, 0.3]),
        MinWriteQuorum = losesDisk ? 2 : 1,
        StaleContextProbability = random.Pick([0.02, 0.1, 0.3]),
        BlindWriteProbability = random.Pick([0, 0.05, 0.2]),
        GetShare = random.Pick([0.2, 0.35, 0.5]),
        CreateShare = random.Pick([0.05, 0.15]),
        DeleteShare = reapsOften ? 0.3 : random.Pick([0, 0.1, 0.25]),
        AbandonProbability = random.Pick([0, 0.03]),
    };

    private static NetworkOptions GenerateNetwork(Random random, TimeSpan maxPause, bool reapsOften) => new()
    {
        MinDelay = TimeSpan.FromMilliseconds(0.1),
        MaxDelay = random.Pick([TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(40)]),
        StragglerProbability = random.Pick([0, 0.01, 0.1]),
        MaxStragglerDelay = random.BetweenMs(20, 1_500),
        LossProbability = random.Pick([0, 0.01, 0.05, 0.15]),
        DuplicateProbability = reapsOften ? 0.15 : random.Pick([0, 0.02, 0.1]),
        LateDuplicateProbability = reapsOften ? 0.6 : random.Pick([0, 0.1, 0.5]),

        OverloadProbability = random.Pick([0, 0, 0.02]),

        // Make the maximum message delay longer than any process pause, so that it also covers messages that wait for a paused node.
        MessageLifetime = maxPause + random.BetweenMs(5_000, 15_000),
        CrashResetsConnections = random.Chance(0.7),
        TimeoutCancelsHandlers = random.Chance(0.5),
    };

    private static DiskOptions GenerateDisks(Random random) => new()
    {
        MaxReadDelay = random.BetweenMs(0.05, 3),
        MinSyncDelay = TimeSpan.FromMilliseconds(0.2),
        MaxSyncDelay = random.BetweenMs(1, 20),
        MaxChanges = random.Chance(0.2) ? random.Next(3, 10) : 1_000,
        RepeatProbability = random.Pick([0, 0.05]),
    };
}
