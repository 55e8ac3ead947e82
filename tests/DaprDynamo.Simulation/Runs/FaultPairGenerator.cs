using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Transactions;
using static DaprDynamo.Simulation.Runs.WorkloadBuilder;

namespace DaprDynamo.Simulation.Runs;

/// <summary>The protocols that a run with pairs of faults exercises.</summary>
internal enum PairFocus
{
    /// <summary>Linearizable operations and their retries, under many short faults.</summary>
    Consensus,

    /// <summary>Joins and leaves in a cluster of at least N members.</summary>
    RingChanges,

    /// <summary>Joins and leaves in a cluster of at most N members.</summary>
    Shrinking,

    /// <summary>Locks and expiry while one clock is some seconds wrong.</summary>
    Clocks,

    /// <summary>Restores of one, several or all data directories, in most runs amid ring changes.</summary>
    Restores,

    /// <summary>Joins and leaves whose steps and aborts a crash or a network partition hides from the other members.</summary>
    HiddenChanges,

    /// <summary>Transactions, under the faults of any other focus.</summary>
    Transactions,
}

/// <summary>
/// Generates short runs of small clusters in which protocol steps trigger pairs of faults. Each seed enables only a few kinds of faults and
/// some of the steps (swarm testing): with all of them enabled, a particular combination would hardly ever occur undisturbed.
/// </summary>
internal static class FaultPairGenerator
{
    private const double PairRunShare = 0.35;
    private const int MaxFaults = 2_000;

    private static readonly PairFocus[] FaultFocuses = [.. Enum.GetValues<PairFocus>().Except([PairFocus.Transactions])];

    private static readonly FaultKind[] NetworkFaults =
        [FaultKind.RequestsFail, FaultKind.SomeRequestsFail, FaultKind.GossipFails, FaultKind.CutSomeLines];

    private static readonly FaultKind[] MachineFaults = [FaultKind.Crash, FaultKind.Pause, FaultKind.DiskFull, FaultKind.DiskSlow];

    private static readonly ProtocolStep[] RequestSteps =
    [
        ProtocolStep.Forward, ProtocolStep.Read, ProtocolStep.Prepare, ProtocolStep.Promised, ProtocolStep.Accept, ProtocolStep.Accepted,
        ProtocolStep.Commit, ProtocolStep.Write,
    ];

    private static readonly ProtocolStep[] RingSteps =
    [
        ProtocolStep.RingNew, ProtocolStep.RingPrepared, ProtocolStep.RingSaved, ProtocolStep.RingCopying, ProtocolStep.RingSwitched,
        ProtocolStep.RingFinished,
    ];

    private static readonly ProtocolStep[] BackgroundSteps =
        [ProtocolStep.Transfer, ProtocolStep.CatchUp, ProtocolStep.Reap, ProtocolStep.Purge, ProtocolStep.Restart];

    /// <returns>The seed's focus; null if the seed is a general run.</returns>
    internal static PairFocus? FocusOf(long seed)
    {
        var random = new SeedStreams(seed).Open("focus");
        return random.Chance(PairRunShare) ? random.Pick(FaultFocuses) : null;
    }

    internal static RunOptions Of(long seed, PairFocus focus)
    {
        var random = new SeedStreams(seed).Open($"pairs in {focus}");
        var run = SmallCluster(seed, random) with { Focus = focus };
        return focus switch
        {
            PairFocus.Consensus => ForConsensus(run, random),
            PairFocus.RingChanges => ForRingChanges(run, random),
            PairFocus.Shrinking => ForShrinking(run, random),
            PairFocus.Clocks => ForClocks(run, random),
            PairFocus.Restores => ForRestores(run, random),
            PairFocus.HiddenChanges => ForHiddenChanges(run, random),
            PairFocus.Transactions => ForTransactions(seed, random),
        };
    }

    private static RunOptions SmallCluster(long seed, Random random)
    {
        var run = Baseline(seed);
        return run with
        {
            Nodes = 3,
            Engine = run.Engine with
            {
                SloppyQuorum = random.Chance(0.5),
                HeartbeatIntervalMs = random.Pick([250, 500]),
                DownAfterMs = random.Next(300, 1_000),
                ExchangeIntervalMs = random.Pick([10_000, 60_000]),
                TransferPageSizeBytes = random.Pick([1, 10_000]),
            },
            Network = run.Network with { MessageLifetime = Ms(1_000), OverloadProbability = random.Pick([0, 0.1, 0.25]) },
            Clients = run.Clients with
            {
                Keys = random.Pick([20, 60]),
                MinTimeout = Ms(200),
                MaxTimeout = Ms(600),
                MinWriteQuorum = 2,
                GetShare = 0.2,
                Linearizable = new LinearizableOptions
                {
                    KeyShare = random.Pick([0.7, 1]),
                    Share = 1,
                    OverwriteShare = random.Pick([0.3, 0.9]),
                    RetryProbability = random.Pick([0, 0.5]),
                },
            },
        };
    }

    private static RunOptions ForConsensus(RunOptions run, Random random)
    {
        var clients = run.Clients with
        {
            Clients = random.Next(1, 5),
            Keys = random.Pick([3, 20]),
            Operations = 400,
            DeleteShare = random.Pick([0, 0.1]),
            Linearizable = run.Clients.Linearizable! with { KeyShare = 1, RetryProbability = 1, MaxRetries = 8 },
        };

        // Failing requests interrupt a proposer without erasing its memory, and cost no timeouts, so they reach the most states.
        var kinds = random.Pick<FaultKind[]>([[FaultKind.RequestsFail], PickKinds(random)]);
        var triggers = PickTriggers(random, RequestSteps, kinds, [0.05, 0.3], random.Pick([50, 100]));
        return WithTriggers(run with { Clients = clients }, random, triggers);
    }

    private static RunOptions ForRingChanges(RunOptions run, Random random)
    {
        // Transfers are slow, so that many operations fall between the copying of a partition and the next phase.
        run = run with
        {
            Engine = run.Engine with { TransferPageSizeBytes = 1 },
            Network = run.Network with { OverloadProbability = random.Pick([0.1, 0.2]) },
            Changes = new([OperatorAction.Join, OperatorAction.Leave], Ms(500), MaxCount: 5) { MaxMembers = random.Pick([4, 4, 5]) },
            Clients = run.Clients with { Keys = 40, Operations = 500, ThinkTimeMean = Ms(60) },
        };
        var kinds = random.Pick<FaultKind[]>([[FaultKind.GossipFails], PickKinds(random)]);

        // One long fault lets a change proceed without a member. Short faults at several phases hit one change twice.
        var ringTriggers = random.Chance(0.75)
            ? [new(random.Pick(RingSteps), kinds, Probability: 1, Ms(8_000)) { LeaderShare = 0.2 }]
            : PickTriggers(random, RingSteps, kinds, [0.5, 1], maxDurationMs: 3_000);
        return WithTriggers(run, random,
        [
            .. ringTriggers,
            .. PickTriggers(random, [.. RequestSteps, .. BackgroundSteps], PickKinds(random), [0.002, 0.02], maxDurationMs: 300),
        ]);
    }

    private static RunOptions ForHiddenChanges(RunOptions run, Random random)
    {
        // A fault lasts long enough for its victim to abort its change, and for the others to run one without it.
        var nodes = random.Pick([4, 4, 5]);
        OperatorAction[] actions = [OperatorAction.Leave, OperatorAction.Leave, OperatorAction.Leave, OperatorAction.Join];
        run = run with
        {
            Nodes = nodes,
            Partitions = 32,
            Engine = run.Engine with { TransferPageSizeBytes = 10_000, MaxTransfers = 4 },
            Network = run.Network with { OverloadProbability = random.Pick([0.05, 0.15]) },
            Changes = new(actions, Ms(500), MaxCount: random.Pick([2, 2, 4])) { MaxMembers = nodes + 1 },
            Clients = run.Clients with { Keys = 40, Operations = 700, ThinkTimeMean = Ms(110), GetShare = 0.3 },
        };
        var kinds = random.Pick<FaultKind[]>([[FaultKind.CutOff], [FaultKind.CutOff], [FaultKind.CutOff, FaultKind.Crash]]);
        return WithTriggers(run, random,
        [
            new(ProtocolStep.RingSaved, kinds, Probability: random.Pick([0.5, 1, 1]), Ms(30_000)),
            new(ProtocolStep.Restart, [FaultKind.CutOff], Probability: 1, Ms(10_000)) { LeaderShare = 1 },
            .. PickTriggers(random, [ProtocolStep.Transfer, .. RequestSteps], PickKinds(random), [0.002], maxDurationMs: 1_000),
        ]);
    }

    private static RunOptions ForShrinking(RunOptions run, Random random)
    {
        // Ring changes are fast and a key is rarely used twice, so that a change overtakes the recovery of an interrupted operation.
        run = run with
        {
            Partitions = 4,
            Engine = run.Engine with { TransferPageSizeBytes = 10_000, MaxTransfers = 4, MaxHandoffInFlight = 8 },
            Network = run.Network with { MaxDelay = Ms(1), OverloadProbability = 0 },
            Disks = run.Disks with { MaxReadDelay = Ms(0.1), MaxSyncDelay = Ms(1) },
            Changes = new([OperatorAction.Join, OperatorAction.Leave], Ms(500), MaxCount: 15)
            {
                MinMembers = random.Pick([1, 2, 2, 2]),
                MaxMembers = run.Quorum.Replicas,
            },
            Clients = run.Clients with { Keys = 100, Operations = 300, ThinkTimeMean = Ms(200) },
        };
        FaultKind[] kinds = [random.Pick(NetworkFaults), random.Pick([FaultKind.Crash, FaultKind.DiskFull])];
        return WithTriggers(run, random,
        [
            .. PickTriggers(random, [random.Pick([.. RingSteps, .. BackgroundSteps])], PickKinds(random), [0.1], maxDurationMs: 2_000),
            .. PickTriggers(random, [ProtocolStep.Accept, ProtocolStep.Accepted, ProtocolStep.Commit], kinds, [0.1, 0.4], 40),
        ]);
    }

    private static RunOptions ForClocks(RunOptions run, Random random)
    {
        var expiry = new ExpiryOptions
        {
            Share = 0.7,
            ExtendShare = random.Pick([0, 0.3]),
            KeepShare = 0,
            MinTtl = Ms(1_000),
            MaxTtl = Ms(10_000),
            LockContenders = 3,
            ExtraLockTtl = random.BetweenMs(3_000, 10_000),
        };
        run = run with
        {
            Nodes = random.Pick([3, 3, 3, 4, 5]),
            Engine = run.Engine with { TombstoneGraceMs = 3_000 },
            Clients = run.Clients with { Clients = 1, Keys = 4, Operations = 400, ThinkTimeMean = Ms(200), Expiry = expiry },
        };
        ProtocolStep[] steps = [.. RequestSteps.OrderBy(_ => random.Next())];
        return WithTriggers(run, random,
        [
            .. PickTriggers(random, steps[..2], PickKinds(random), [0.05], maxDurationMs: 8_000),
            .. PickTriggers(random, [.. steps[2..], .. BackgroundSteps], [FaultKind.ClockSkew], [0.03], maxDurationMs: 8_000),
        ]);
    }

    private static RunOptions ForRestores(RunOptions run, Random random)
    {
        var nodes = random.Pick([3, 3, 3, 4, 5]);
        var restored = random.Pick([1, 1, random.Next(2, nodes), nodes]);
        var restore = new RestoreOptions(
            restored,
            NodesWithFlag: random.Pick([0, restored, random.Next(restored + 1)]),
            Within: random.BetweenMs(4_000, 10_000),
            StopProbability: random.Pick([0.3, 1, 1]),
            MaxStartGap: Ms(random.Pick([100, 3_000, 3_000, 3_000, 15_000])))
        {
            OutageFrom = random.Chance(0.4) ? random.BetweenMs(0, 2_000) : null,
        };
        var deleteShare = random.Pick([0, 0.3, 0.3]);
        var mayReap = deleteShare > 0 && restore.OutageFrom is null && restored < nodes;
        run = run with
        {
            Nodes = nodes,
            Restore = restore with { WaitsForReaping = mayReap && random.Chance(0.7) },
            Engine = run.Engine with { TombstoneGraceMs = random.Next(0, 1_000), MessageLifetimeMs = 2_000, Capacity = new() },
            Clients = run.Clients with
            {
                Operations = 400,
                ThinkTimeMean = restore.Within / 45,
                BlindWriteProbability = 0.6,
                DeleteShare = deleteShare,

                // Linearizability is promised only if a minority is restored, and with the flag.
                Linearizable = restore is { Nodes: 1, NodesWithFlag: 1 } ? run.Clients.Linearizable : null,
            },
        };
        FaultKind[] kinds = [.. PickKinds(random), random.Pick([FaultKind.Snapshot, FaultKind.Restore])];
        var changesRing = random.Chance(0.6);
        run = changesRing ? run with { Changes = PickChangesAround(restore, run.Clients.Linearizable is null, random) } : run;
        return WithTriggers(run, random,
        [
            .. changesRing ? PickTriggers(random, RingSteps, kinds, [0.1, 0.5], maxDurationMs: 2_000) : [],
            .. PickTriggers(random, RequestSteps, kinds, [0.002, 0.01], maxDurationMs: 4_000),
            .. PickTriggers(random, [.. BackgroundSteps.Except([ProtocolStep.Purge])], kinds, [0.02, 0.1], maxDurationMs: 2_000),

            // A run erases only a few values, if any.
            .. PickTriggers(random, [ProtocolStep.Purge], kinds, [1], maxDurationMs: 2_000),
        ]);
    }

    /// <summary>Changes begin before the snapshots, between them and the restore, and during the recovery.</summary>
    /// <param name="mayLoseMember">False if the run needs a majority of intact disks, which a dead member could cost.</param>
    private static RingChangeOptions PickChangesAround(RestoreOptions restore, bool mayLoseMember, Random random)
    {
        OperatorAction[] others =
            mayLoseMember ? [OperatorAction.Rebalance, OperatorAction.Remove, OperatorAction.Replace] : [OperatorAction.Rebalance];
        OperatorAction[] actions = [OperatorAction.Join, OperatorAction.Leave, OperatorAction.Leave, random.Pick(others)];
        return new(actions, restore.Within / random.Pick([2, 5]), MaxCount: random.Next(1, 5)) { MaxMembers = 5 };
    }

    private static RunOptions ForTransactions(long seed, Random random)
    {
        var run = Of(seed, random.Pick([PairFocus.Consensus, PairFocus.Consensus, .. FaultFocuses]));
        if (run.Clients.Linearizable is null)
        {
            return ForTransactions(seed, random);
        }

        // Fewer and slower other operations leave the faults to the transactions, in a run of the same length.
        var clients = run.Clients with { Operations = run.Clients.Operations / 10, ThinkTimeMean = run.Clients.ThinkTimeMean * 10 };
        var nodes = run.Focus == PairFocus.Consensus ? random.Pick([3, 5]) : run.Nodes;
        return TransactionOptions.AddTo(run with { Nodes = nodes, Clients = clients }, isForced: true);
    }

    /// <summary>Picks a fault of the network, a fault of a machine, or one of each.</summary>
    private static FaultKind[] PickKinds(Random random)
    {
        var (network, machine) = (random.Pick(NetworkFaults), random.Pick(MachineFaults));
        return random.Pick<FaultKind[]>([[network], [machine], [network, machine]]);
    }

    private static List<StepTrigger> PickTriggers(
        Random random, ProtocolStep[] steps, FaultKind[] kinds, double[] probabilities, double maxDurationMs)
    {
        var leaderShare = random.Pick([0.2, 0.6, 1]);
        return
        [
            .. steps.OrderBy(_ => random.Next()).Take(random.Next((steps.Length + 1) / 2, steps.Length + 1)).Order()
                .Select(step => new StepTrigger(step, kinds, random.Pick(probabilities), Ms(maxDurationMs)) { LeaderShare = leaderShare }),
        ];
    }

    /// <summary>Sets the triggers. The same kinds of faults also occur at random times, but rarely.</summary>
    private static RunOptions WithTriggers(RunOptions run, Random random, List<StepTrigger> triggers) => run with
    {
        StepFaults = new(triggers, MaxFaults) { SecondFaultProbability = random.Pick([0.1, 0.5]) },
        Faults = run.Faults with { Kinds = [.. triggers.SelectMany(trigger => trigger.Kinds).Distinct()], Interval = Ms(10_000) },
    };
}
