using DaprDynamo.Simulation.Faults;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Leaves each of the engine's capacity limits at its default, or at random lowers it enough for a run to reach it. Page sizes are the
/// exception: <see cref="StressGenerator"/> picks them, together with enough keys to fill the pages.
/// </summary>
internal static class CapacityGenerator
{
    private const double LoweredLimitProbability = 0.4;

    /// <summary>
    /// A lowered limit for the number of actor epochs (the numbers that make a node's writer IDs unique) that a node keeps in reserve. It
    /// exceeds the number of writes that a run's clients can have in progress on one node, so the reserve does not run out.
    /// </summary>
    private const ulong LoweredSpareActorEpochs = 1_000;

    internal static RunOptions Of(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("capacities");
        var limits = run.Engine.Capacity;
        var hasFewEpochs = random.Chance(LoweredLimitProbability);
        var handoffRounds = (int)Math.Ceiling((double)run.Engine.MaxHandoffInFlight / run.Engine.MaxBackgroundMerges);
        var picked = limits with
        {
            MaxPartitionsPerComparison = Pick(limits.MaxPartitionsPerComparison, 1, 6),
            MaxConcurrentAntiEntropyRepairs = Pick(limits.MaxConcurrentAntiEntropyRepairs, 1, 2),
            MaxCorruptKeysAwaitingRepair = Pick(limits.MaxCorruptKeysAwaitingRepair, 1, 2),
            MaxHintsPerPage = Pick(limits.MaxHintsPerPage, 1, 4),
            MaxCorruptHintsDeletedPerRead = Pick(limits.MaxCorruptHintsDeletedPerRead, 1, 1),
            MaxDigestsPerComparison = Pick(limits.MaxDigestsPerComparison, 1, 4),
            StartupScrubSizeBytes = PickLong(limits.StartupScrubSizeBytes, 0, 600),
            MaxTrackedUnusedRegisters = Pick(limits.MaxTrackedUnusedRegisters, 0, 2),
            ConcurrentTransferMerges = Pick(limits.ConcurrentTransferMerges, 1, 3),
            MaxTransferOverloadRetries = Pick(limits.MaxTransferOverloadRetries, 1, 3),
            MaxHandoffAttemptsPerRecord = Pick(limits.MaxHandoffAttemptsPerRecord, handoffRounds, handoffRounds + 2),
            // Lower the number of seed nodes that are contacted concurrently, except under heavy message loss. Forming a cluster needs one
            // round in which all seeds respond. Under heavy loss that takes many rounds, which would last too long if each contacted only a
            // few seeds at a time.
            MaxConcurrentSeedRequests = Math.Max(
                Pick(limits.MaxConcurrentSeedRequests, 1, 3), run.Network.LossProbability > 0.1 ? limits.MaxConcurrentSeedRequests : 1),
            ConcurrentBatchOperations = Pick(limits.ConcurrentBatchOperations, 1, 4),
            MaxRequestBundleSizeBytes = PickLong(limits.MaxRequestBundleSizeBytes, 1, 12),
            MaxBundleResponseSizeBytes = PickLong(limits.MaxBundleResponseSizeBytes, 1, 12),
            ForwardedResultRetentionMs = PickLong(limits.ForwardedResultRetentionMs, 2_000, 6_000),
            MaxForwardedResultsSizeBytes = PickLong(limits.MaxForwardedResultsSizeBytes, 1_000, 10_000),
            MaxDeduplicationValuesSizeBytes = Pick(limits.MaxDeduplicationValuesSizeBytes, 0, 4),
            MaxKeysPerListScan = Pick(limits.MaxKeysPerListScan, 1, 3),
            MaxTombstonesSkippedPerPage = Pick(limits.MaxTombstonesSkippedPerPage, 1, 3),
            MinBulkStrongReads = Pick(limits.MinBulkStrongReads, 1, 2),
            ConcurrentListReads = Pick(limits.ConcurrentListReads, 1, 2),
            // A node reserves actor epochs (the numbers that make its writer IDs unique) in blocks. Make a block only slightly larger than
            // the minimum reserve, so that the node must reserve the next block after its first few writes.
            MinSpareActorEpochs = hasFewEpochs ? LoweredSpareActorEpochs : limits.MinSpareActorEpochs,
            ActorEpochsPerBlock = hasFewEpochs ? LoweredSpareActorEpochs + (ulong)random.Next(1, 5) : limits.ActorEpochsPerBlock,
        };
        var watches = run.Engine.Watches;
        watches = watches with
        {
            LogSizeBytes = PickLong(watches.LogSizeBytes, 2_000, 20_000),
            LogRetentionMs = Pick(watches.LogRetentionMs, 10_000, 60_000),
            MaxSavedChangeLogSizeBytes = Pick(watches.MaxSavedChangeLogSizeBytes, 500, 5_000),
            PageSizeBytes = Pick(watches.PageSizeBytes, 20, 200),
            MaxPendingKeysPerStream = Pick(watches.MaxPendingKeysPerStream, 1, 4),
            MaxDeduplicatedKeysPerStream = Pick(watches.MaxDeduplicatedKeysPerStream, 1, 3),
            MaxKeysForEventDeduplication = Pick(watches.MaxKeysForEventDeduplication, 0, 8),
            MaxConcurrentReadsPerStream = Pick(watches.MaxConcurrentReadsPerStream, 2, 4),
        };

        // Waiting expedites anti-entropy, which hides other faults. Only a run that rolls disks back depends on the wait.
        var hasRollbacks = run.Faults.Kinds.Any(kind => kind is FaultKind.OlderCopy or FaultKind.RunningCopy);
        picked = picked with
        {
            MaxReapingWaitMs = hasRollbacks ? limits.MaxReapingWaitMs : 0,
            OperationMemorySizeBytes = PickLong(limits.OperationMemorySizeBytes, 1, 200),
            PeerRequestMemorySizeBytes = PickLong(limits.PeerRequestMemorySizeBytes, 1, 100),
            MaxSmallRecordSizeBytes = Pick(limits.MaxSmallRecordSizeBytes, 1, 4),
            IdleBallotsSizeBytes = new SeedStreams(run.Seed).Open("ballots").Pick([0, 1_000, 1_000_000]),
        };
        return run with { Engine = run.Engine with { Capacity = picked, Watches = watches } };

        int Pick(int usual, int min, int max) => (int)PickLong(usual, min, max);

        long PickLong(long usual, int min, int max) => random.Chance(LoweredLimitProbability) ? random.Next(min, max + 1) : usual;
    }
}
