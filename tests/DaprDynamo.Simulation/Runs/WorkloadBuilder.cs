using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Mirrors;
using DaprDynamo.Simulation.Network;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Builds the workloads that reveal injected bugs: baseline run options, and extension methods that each add one condition.
/// <see cref="BugWorkloads"/> combines them.
/// </summary>
internal static class WorkloadBuilder
{
    /// <summary>Returns the baseline options: a run without faults or ring changes.</summary>
    internal static RunOptions Baseline(long seed) => new()
    {
        Seed = seed,
        Nodes = 6,
        Partitions = 8,
        Quorum = new QuorumSettings(3, 2, 2),
        Engine = new StorageNodeOptions
        {
            SloppyQuorum = false,
            MaxHedgeDelayMs = 20,
            HeartbeatIntervalMs = 300,
            HeartbeatTimeoutMs = 300,
            MaxHandoffInFlight = 1,
            ExchangeIntervalMs = 60_000,
            MessageLifetimeMs = 8_000,
            DownAfterMs = 2_000,
            MembershipSyncTimeoutMs = 1_000,
            MaxRingChangeBackoffMs = 50,
            MaxTransfers = 1,
            TransferPageSizeBytes = 1,
            TombstoneGraceMs = 1_000,

            // Waiting expedites anti-entropy, which would repair what a fault or an injected bug has caused.
            Capacity = new() { MaxReapingWaitMs = 0 },
        },
        Clients = new ClientOptions
        {
            Clients = 4,
            Keys = 8,
            Operations = 300,
            ThinkTimeMean = Ms(20),
            MinTimeout = Ms(1_000),
            MaxTimeout = Ms(2_000),
            QuorumOverrideProbability = 0,
            MinWriteQuorum = 1,
            StaleContextProbability = 0,
            BlindWriteProbability = 0.2,
            GetShare = 0.3,
            CreateShare = 0.1,
            DeleteShare = 0,
            AbandonProbability = 0,
        },
        Network = new NetworkOptions
        {
            MinDelay = Ms(0.1),
            MaxDelay = Ms(5),
            StragglerProbability = 0,
            MaxStragglerDelay = TimeSpan.Zero,
            LossProbability = 0,
            DuplicateProbability = 0,
            LateDuplicateProbability = 0,
            OverloadProbability = 0,
            MessageLifetime = Ms(5_000),
            CrashResetsConnections = true,
            TimeoutCancelsHandlers = false,
        },
        Disks = new DiskOptions
        {
            MaxReadDelay = Ms(1),
            MinSyncDelay = Ms(0.2),
            MaxSyncDelay = Ms(5),
            MaxChanges = 1_000,
            RepeatProbability = 0,
        },
        Faults = new FaultOptions([], Ms(1_000), Ms(1_000), IsNetworkUnreliable: true),
    };

    internal static RunOptions With(this RunOptions run, FaultKind kind, double everyMs, double maxForMs) =>
        run.With([kind], everyMs, maxForMs);

    internal static RunOptions With(this RunOptions run, IReadOnlyList<FaultKind> kinds, double everyMs, double maxForMs) =>
        run with { Faults = run.Faults with { Kinds = kinds, Interval = Ms(everyMs), MaxDuration = Ms(maxForMs) } };

    /// <summary>
    /// Adds process pauses that affect one node at a time, and last long enough for ring changes to proceed without the paused node.
    /// </summary>
    internal static RunOptions WithPauses(this RunOptions run, double maxForMs) => run with
    {
        Engine = run.Engine with { DownAfterMs = 500 },
        Faults = run.Faults with { Kinds = [FaultKind.Pause], MaxDuration = Ms(maxForMs), PausesOneNodeAtATime = true },
    };

    /// <summary>
    /// Adds a network partition that isolates some members while the ring changes, so that they acknowledge writes for keys that they no
    /// longer own afterwards.
    /// </summary>
    internal static RunOptions WithLongPartition(
        this RunOptions run, int leavers, int members = 2, bool removesOneMember = false,
        OperatorAction kind = OperatorAction.Join) => run with
        {
            Nodes = 5,
            Engine = run.Engine with { DownAfterMs = 500 },
            LongPartition = new LongNetworkPartitionOptions(members, Ms(8_000)) { Leavers = leavers, RemovesOneMember = removesOneMember },
            Changes = new RingChangeOptions([kind], Ms(kind == OperatorAction.Join ? 500 : 3_000), MaxCount: removesOneMember ? 1 : 5),
        };

    internal static RunOptions With(this RunOptions run, OperatorAction kind, double everyMs = 500) =>
        run with { Changes = new RingChangeOptions([kind], Ms(everyMs), MaxCount: 3) };

    /// <summary>Takes one consistent backup after another, during transfers and single writes.</summary>
    internal static RunOptions WithBackups(this RunOptions run, int pageLimit = 8) => run with
    {
        Transactions = new(Clients: 4, Accounts: 12, ThinkTimeMean: Ms(30), Timeout: Ms(2_000)) { Requests = 200 },
        Backups = new(IntervalMean: Ms(20), pageLimit, PageDelayMean: Ms(10)) { CatchUpInterval = Ms(100) },
    };

    internal static RunOptions WithSlowDisks(this RunOptions run) => run with { Disks = run.Disks with { MaxSyncDelay = Ms(60) } };

    internal static RunOptions WithMessageLoss(this RunOptions run, double share) =>
        run with { Network = run.Network with { LossProbability = share } };

    /// <summary>
    /// Rejects a fifth of the peer requests as overloaded, so that many writes reach only two of their three replicas. Also makes transfers
    /// use large pages.
    /// </summary>
    internal static RunOptions WithOverload(this RunOptions run) =>
        run with { Network = run.Network with { OverloadProbability = 0.2 }, Engine = run.Engine with { TransferPageSizeBytes = 10_000 } };

    /// <summary>Makes many clients send only linearizable operations to a few keys.</summary>
    internal static RunOptions WithLinearizableOperations(
        this RunOptions run, int keys = 2, int replicas = 3, int operations = 600) => run with
        {
            Nodes = replicas,
            Quorum = new QuorumSettings(replicas, (replicas / 2) + 1, (replicas / 2) + 1),
            Clients = run.Clients with
            {
                Clients = 8,
                Keys = keys,
                Operations = operations,
                GetShare = 0.2,
                MinTimeout = Ms(100),
                MaxTimeout = Ms(500),
                Linearizable = new LinearizableOptions { KeyShare = 1, Share = 1, OverwriteShare = 0.1, RetryProbability = 0 },
            },
        };

    /// <summary>Mixes linearizable writes with quorum reads, on disks that are slow enough for reads to meet uncommitted writes.</summary>
    internal static RunOptions WithPendingWrites(this RunOptions run, int keys = 8) => run with
    {
        Disks = run.Disks with { MaxSyncDelay = Ms(40) },
        Engine = run.Engine with { HeartbeatTimeoutMs = 1_000 },
        Clients = run.Clients with
        {
            Clients = 8,
            Keys = keys,
            Operations = 300,
            GetShare = 0.6,
            ThinkTimeMean = Ms(5),
            Linearizable = new LinearizableOptions { KeyShare = 1, Share = 0.5, OverwriteShare = 1, RetryProbability = 0 },
        },
    };

    /// <summary>Loses messages so that several replicas propose for the same keys.</summary>
    internal static RunOptions WithCompetingProposers(this RunOptions run, int keys) =>
        run.WithLinearizableOperations(keys).WithSlowClients().WithMessageLoss(0.3);

    internal static RunOptions WithReadShare(this RunOptions run, double share) =>
        run with { Clients = run.Clients with { GetShare = share } };

    /// <summary>Spreads the operations over more time, so that they outlast several faults.</summary>
    internal static RunOptions WithSlowClients(this RunOptions run, double thinkMs = 100) =>
        run with { Clients = run.Clients with { ThinkTimeMean = Ms(thinkMs) } };

    /// <summary>Makes Paxos proposers evict a key's in-memory state as soon as no operation is queued for it.</summary>
    internal static RunOptions WithImmediateProposerEviction(this RunOptions run) =>
        run with { Engine = (run.Engine with { Paxos = new PaxosLimits() }).RememberingIdleKeys(0) };

    /// <summary>
    /// Adds many unconditional deletes and delays some messages, so that deletes reach the Paxos proposer late. No message is lost, so the
    /// proposer keeps its ballot.
    /// </summary>
    internal static RunOptions WithUnconditionalDeletes(this RunOptions run, double share = 1) => run with
    {
        Engine = run.Engine with { TombstoneGraceMs = 20_000, HeartbeatTimeoutMs = 1_000 },
        Network = run.Network with { StragglerProbability = 0.15, MaxStragglerDelay = Ms(400) },
        Clients = run.Clients with
        {
            Clients = 2,
            GetShare = 0,
            CreateShare = 0,
            DeleteShare = share,
            ThinkTimeMean = Ms(30),
            MinTimeout = Ms(1_000),
            MaxTimeout = Ms(2_000),
            Linearizable = run.Clients.Linearizable! with { Share = 0.7, OverwriteShare = 0 },
        },
    };

    /// <summary>Gives every linearizable write an idempotency key, and makes clients retry it while its outcome is unknown.</summary>
    internal static RunOptions WithIdempotentRetries(this RunOptions run) =>
        run with
        {
            Clients =
            run.Clients with { Linearizable = run.Clients.Linearizable! with { RetryProbability = 1, OverwriteShare = 0.5 } }
        };

    /// <summary>Makes all clients contend for one lock.</summary>
    internal static RunOptions WithLockContention(this RunOptions run) => run with
    {
        Engine = run.Engine with { TombstoneGraceMs = 3_000 },
        Clients = run.Clients with { Clients = 0, Expiry = run.WithExpiry(share: 1).Clients.Expiry! with { LockContenders = 4 } },
    };

    /// <summary>Gives the given share of the written values a TTL of one or two seconds.</summary>
    internal static RunOptions WithExpiry(this RunOptions run, double share) => run with
    {
        Clients = run.Clients with
        {
            GetShare = 0.5,
            Expiry = new ExpiryOptions
            {
                Share = share,
                ExtendShare = 0,
                KeepShare = 0,
                MinTtl = Ms(1_000),
                MaxTtl = Ms(2_000),
                ClockSkews = [],
            },
        },
    };

    /// <summary>Gives every value a TTL, and makes every read renew it.</summary>
    internal static RunOptions WithTtlRenewals(this RunOptions run) => run with
    {
        Engine = run.Engine with { TombstoneGraceMs = 3_000 },
        Clients = run.Clients with
        {
            GetShare = 0.6,
            Expiry = new ExpiryOptions { Share = 1, ExtendShare = 1, KeepShare = 0, MinTtl = Ms(8_000), MaxTtl = Ms(10_000) },
        },
    };

    internal static RunOptions WithMirrors(this RunOptions run, MirrorGuarantee promise) =>
        run with { Mirrors = new MirrorOptions(Count: 2, Prefix: null, promise) };

    /// <summary>
    /// Sets the anti-entropy interval. Replicas that found a difference compare their data again after a tenth of this interval.
    /// </summary>
    internal static RunOptions WithAntiEntropy(this RunOptions run, int everyMs) =>
        run with { Engine = run.Engine with { ExchangeIntervalMs = everyMs } };

    /// <summary>Makes the network duplicate half of the requests, and delay each duplicate by up to the given time.</summary>
    internal static RunOptions WithDuplicates(this RunOptions run, double lateMs) =>
        run with { Network = run.Network with { DuplicateProbability = 0.5, LateDuplicateProbability = 1, MessageLifetime = Ms(lateMs) } };

    /// <summary>Enables sloppy quorums, so that fallbacks take the writes of unreachable replicas.</summary>
    internal static RunOptions WithSloppyQuorum(this RunOptions run, QuorumSettings? quorum = null) =>
        run with { Quorum = quorum ?? run.Quorum, Engine = run.Engine with { SloppyQuorum = true } };

    internal static RunOptions WithWriteWorkload(
        this RunOptions run, double everyMs, int keys = 8, int operations = 300, double blindShare = 0.2) =>
        run with
        {
            Clients = run.Clients with
            {
                Keys = keys,
                Operations = operations,
                GetShare = 0.1,
                BlindWriteProbability = blindShare,
                ThinkTimeMean = Ms(everyMs),
            },
        };

    /// <summary>
    /// Makes the clients issue many deletes, to reveal bugs that resurrect deleted values. Anti-entropy is postponed, because it would
    /// spread a tombstone again before a resurrected value is noticed.
    /// </summary>
    internal static RunOptions WithManyDeletes(this RunOptions run, int messageLifetimeMs) => run with
    {
        Nodes = 3,
        Clients = run.Clients with { Keys = 20, GetShare = 0.1, DeleteShare = 0.4 },
        Engine = run.Engine with { TombstoneGraceMs = 0, MessageLifetimeMs = messageLifetimeMs, ExchangeIntervalMs = 200_000 },
        MaxConvergenceTime = TimeSpan.FromMinutes(5),
    };

    /// <summary>
    /// Makes the workload mostly reads with R = 1, so that a replica's missing data is not hidden by another replica's response. Writes are
    /// kept rare, because each one sends the key's whole record to all replicas, which would repair the missing data.
    /// </summary>
    internal static RunOptions WithSingleReplicaReads(this RunOptions run, int clients = 4, int operations = 800) => run with
    {
        Quorum = new QuorumSettings(3, 1, 3),
        Clients = run.Clients with { Clients = clients, Keys = 20, Operations = operations, GetShare = 0.8, ThinkTimeMean = Ms(10) },
    };

    /// <summary>
    /// Slows the transfers of ring partitions down, so that they are still in progress if an injected bug advances a ring change too early.
    /// </summary>
    internal static RunOptions WithSlowTransfers(this RunOptions run, int partitions = 32) => run with
    {
        Partitions = partitions,
        Network = run.Network with { MaxDelay = Ms(40) },
        Disks = run.Disks with { MaxSyncDelay = Ms(30) },
    };

    internal static TimeSpan Ms(double ms) => TimeSpan.FromMilliseconds(ms);
}
