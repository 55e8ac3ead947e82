using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Runs;

/// <summary>Adds linearizable operations to most runs.</summary>
internal static class LinearizableWorkloadGenerator
{
    private const double LinearizableRunShare = 0.7;
    private const double ContendedShare = 0.3;

    internal static RunOptions Of(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("decided operations");
        return random.Chance(LinearizableRunShare) ? WithLinearizableWorkload(random, run) : run;
    }

    private static RunOptions WithLinearizableWorkload(Random random, RunOptions run)
    {
        var decided = new LinearizableOptions
        {
            KeyShare = random.Pick([0.3, 1]),
            Share = random.Pick([0.3, 0.7, 1]),
            OverwriteShare = random.Pick([0, 0.1, 0.3]),
            RetryProbability = random.Pick([0, 0.5, 1]),
        };

        // Concentrate many clients on a few keys, so that their conditional writes conflict.
        var isContended = random.Chance(ContendedShare);
        return run with
        {
            Engine = WithPaxosOptions(run.Engine, random),
            Clients = run.Clients with
            {
                Linearizable = decided,
                Clients = isContended ? random.Next(4, 9) : run.Clients.Clients,
                Keys = isContended ? random.Next(1, 4) : run.Clients.Keys,
            },
        };
    }

    /// <summary>Leaves each Paxos limit at its default, or at random lowers it enough for a run to reach it.</summary>
    private static StorageNodeOptions WithPaxosOptions(StorageNodeOptions engine, Random random)
    {
        var defaults = new PaxosLimits();
        var maxBatch = random.Pick([1, 3, defaults.MaxOperationsPerProposal]);
        var driverCount = random.Pick([1, 1, 3]);
        var limits = new PaxosLimits
        {
            MaxOperationsPerProposal = maxBatch,
            MaxQueuedOperationsPerKey = random.Pick([3, defaults.MaxQueuedOperationsPerKey, defaults.MaxQueuedOperationsPerKey]),
            MaxIdleQueues = random.Pick([0, 2, defaults.MaxIdleQueues]),
            MaxConcurrentRecoveries = random.Pick([2, defaults.MaxConcurrentRecoveries]),
            ReceiptRetentionMs = random.Pick([random.Next(20_000, 40_000), defaults.ReceiptRetentionMs]),
            ReceiptsPerPage = random.Pick([4, defaults.ReceiptsPerPage]),
        };
        return engine with { Paxos = limits, ProposerDriverCount = driverCount };
    }
}
