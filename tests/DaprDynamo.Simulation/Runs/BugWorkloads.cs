using DaprDynamo.Core.Quorum;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Mirrors;
using static DaprDynamo.Simulation.Runs.WorkloadBuilder;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Builds a small workload for each injected bug, tuned so that most seeds reach the state in which the bug causes a violation. The general
/// runs of <see cref="RunOptionsGenerator"/> rarely reach that state, and their other faults would mask the bug.
/// </summary>
internal static class BugWorkloads
{
    /// <summary>Quorum settings with N = R = W = 1, under which no second replica can hide the loss of a write.</summary>
    private static readonly QuorumSettings OneCopy = new(1, 1, 1);

    internal static RunOptions Of(InjectedBug bug, long seed) => bug switch
    {
        InjectedBug.AbortsAfterRead or InjectedBug.ForgetsRejectedTransactions or InjectedBug.RepeatsTransactions
            or InjectedBug.RemovesDecisionEarly or InjectedBug.UnlocksChecksEarly or InjectedBug.IgnoresChangesBetweenPasses =>
            Baseline(seed) with { Transactions = new(Clients: 6, Accounts: 4, ThinkTimeMean: Ms(10), Timeout: Ms(2_000)) },
        InjectedBug.LeavesDeletesUnordered or InjectedBug.LeavesRenewalsUnordered => Baseline(seed) with
        {
            Transactions = new(Clients: 4, Accounts: 4, ThinkTimeMean: Ms(10), Timeout: Ms(2_000)) { Requests = 10, SessionRequests = 200 },
        },
        InjectedBug.SkipsDrainInPause => Baseline(seed).WithBackups().WithSlowDisks(),
        InjectedBug.OverlooksEndOfPause or InjectedBug.HidesDeletesFromBackups => Baseline(seed).WithBackups(),
        InjectedBug.HidesRenewalsFromBackups => Baseline(seed).WithBackups().WithExpiry(share: 0),

        // With more replicas, the others have logged what a crash erases.
        InjectedBug.HidesGapsFromBackups =>
            Baseline(seed).WithBackups(pageLimit: 2).With(FaultKind.Crash, everyMs: 400, maxForMs: 20) with { Quorum = OneCopy },
        InjectedBug.AcknowledgesBeforeSync =>
            Baseline(seed).WithWriteWorkload(everyMs: 10).With(FaultKind.CrashAll, everyMs: 300, maxForMs: 100),
        InjectedBug.DropsHintsOnRestart =>
            Baseline(seed).WithWriteWorkload(everyMs: 20).WithSloppyQuorum(OneCopy).With(FaultKind.Crash, everyMs: 300, maxForMs: 2_000),
        InjectedBug.RemovesNewerHints => Baseline(seed).WithWriteWorkload(everyMs: 10, keys: 3).WithSloppyQuorum().WithMessageLoss(0.2),
        InjectedBug.HandsHintsToOldOwnersOnly =>
            Baseline(seed).WithWriteWorkload(everyMs: 20, keys: 30)
                .WithSloppyQuorum(OneCopy).WithMessageLoss(0.15).WithSlowTransfers().With(OperatorAction.Leave),
        InjectedBug.WritesToOldOwnersOnly =>
            Baseline(seed).WithWriteWorkload(everyMs: 20, keys: 30).WithSlowTransfers().With(OperatorAction.Leave) with
            { Quorum = OneCopy },
        InjectedBug.CountsItsDiskTwice =>
            Baseline(seed).WithWriteWorkload(everyMs: 20, keys: 20).WithSloppyQuorum().WithMessageLoss(0.25).With(OperatorAction.Join),
        InjectedBug.ConfirmsTombstonesUnseen =>
            Baseline(seed).WithManyDeletes(messageLifetimeMs: 500).WithAntiEntropy(everyMs: 60_000).WithMessageLoss(0.2),
        InjectedBug.ReapsTombstonesAtOnce => Baseline(seed).WithManyDeletes(messageLifetimeMs: 2_000).WithDuplicates(lateMs: 3_000),
        InjectedBug.TakesOldRecords =>
            Baseline(seed).WithManyDeletes(messageLifetimeMs: 500).WithAntiEntropy(everyMs: 5_000).WithDuplicates(lateMs: 25_000),

        // A node with an empty disk reuses dots only until it gets the key's record back, through a transfer or another node's write. To
        // delay that, make transfers slow and writes rare. Most writes also send no causal context.
        InjectedBug.KeepsItsGenerationWithoutItsDisk =>
            Baseline(seed).WithWriteWorkload(everyMs: 500, keys: 4, operations: 300, blindShare: 0.9).WithSlowTransfers(partitions: 128)
                .With(FaultKind.DiskLost, everyMs: 5_000, maxForMs: 100) with
            { Nodes = 3 },
        InjectedBug.SkipsRepairs =>
            Baseline(seed).WithWriteWorkload(everyMs: 20).WithSloppyQuorum(OneCopy).With(FaultKind.Crash, everyMs: 300, maxForMs: 2_000),
        InjectedBug.StoresNoPulledPages =>
            Baseline(seed).WithWriteWorkload(everyMs: 10, keys: 12, operations: 120).With(OperatorAction.Leave, everyMs: 50),
        InjectedBug.SkipsOnePartition => Baseline(seed).WithSingleReplicaReads().With(OperatorAction.Leave),
        InjectedBug.ClaimsToHaveCopied => Baseline(seed).WithSingleReplicaReads().WithSlowTransfers().With(OperatorAction.Leave),

        // Keep many reads in flight at the step of the ring change that redirects reads to the new owners. The leaving node learns of that
        // step first, and the bug shows only if another node, which has not learned of it yet, reads from the leaving node. With
        // strict quorums, that node would read from the new owner too.
        InjectedBug.LetsGoAtSwitch => Baseline(seed).WithSingleReplicaReads(clients: 16, operations: 2_000).WithSloppyQuorum()
            .WithSlowTransfers().With(OperatorAction.Leave),
        InjectedBug.AgreesToEveryChange => Baseline(seed).With(OperatorAction.Leave, everyMs: 50),

        // Grow the cluster from three to nine members while one node is paused. When that node resumes, it serves its queued requests with
        // the old ring.
        InjectedBug.TakesStaleEpochs => Baseline(seed).WithSingleReplicaReads(clients: 16, operations: 3_000).WithPauses(maxForMs: 10_000)
            .With(OperatorAction.JoinTwo, everyMs: 300) with
        {
            Nodes = 3,
            Quorum = new QuorumSettings(3, 2, 2),
        },
        InjectedBug.ComparesRingsByEpoch => FaultPairGenerator.Of(seed, PairFocus.HiddenChanges),
        InjectedBug.OverlooksThatItsDiskIsOlder =>
            Baseline(seed).WithWriteWorkload(everyMs: 20, keys: 8, operations: 1_000, blindShare: 0.9)
                .With(FaultKind.OlderCopy, everyMs: 500, maxForMs: 300) with
            { Nodes = 3 },
        InjectedBug.AsksAboutTombstonesForEver => Baseline(seed).WithManyDeletes(messageLifetimeMs: 500),
        InjectedBug.CutsComparisonsShort =>
            Baseline(seed).WithWriteWorkload(everyMs: 100, keys: 40, blindShare: 0.9).WithSloppyQuorum().WithLongPartition(leavers: 0),
        InjectedBug.LeavesWithRecords =>
            Baseline(seed).WithWriteWorkload(everyMs: 100, keys: 20, blindShare: 0.9).WithSloppyQuorum().WithLongPartition(leavers: 2),
        InjectedBug.TakesReturnsForNewer =>
            Baseline(seed).WithWriteWorkload(everyMs: 100).WithLongPartition(leavers: 0, removesOneMember: true),
        InjectedBug.ForgetsDiskMarks =>
            Baseline(seed).WithWriteWorkload(everyMs: 20, keys: 8, operations: 1_000, blindShare: 0.9)
                .With(FaultKind.RunningCopy, everyMs: 500, maxForMs: 300) with
            { Nodes = 3 },
        InjectedBug.AcceptsRecordsFromBeforeCutoff =>
            Baseline(seed).WithManyDeletes(messageLifetimeMs: 8_000).WithDuplicates(lateMs: 6_000),
        InjectedBug.IgnoresHintsForOthers =>
            Baseline(seed).WithWriteWorkload(everyMs: 300).WithManyDeletes(messageLifetimeMs: 500).WithSloppyQuorum()
            .With(FaultKind.CutSomeLines, everyMs: 2_000, maxForMs: 20_000) with
            { Nodes = 6 },
        InjectedBug.LosesSomePulledPages =>
            Baseline(seed).WithWriteWorkload(everyMs: 50, keys: 20).With(OperatorAction.Join) with { Aim = RunAim.Copies },
        InjectedBug.RevivesRemovedMembers =>
            Baseline(seed).WithWriteWorkload(everyMs: 100).WithLongPartition(leavers: 0, members: 1, kind: OperatorAction.Remove),
        InjectedBug.CountsFailedHandovers =>
            Baseline(seed).WithWriteWorkload(everyMs: 100, keys: 20, blindShare: 0.9).WithSloppyQuorum().WithLongPartition(leavers: 0),
        InjectedBug.TakesSilenceForAbsence =>
            Baseline(seed).WithWriteWorkload(everyMs: 10).WithSingleReplicaReads().With(FaultKind.Crash, everyMs: 500, maxForMs: 1_000),
        InjectedBug.RestoresFromWhoAnswers =>
            Baseline(seed).WithWriteWorkload(everyMs: 10).WithMessageLoss(0.3).With(FaultKind.BitRot, everyMs: 1_000, maxForMs: 100),
        InjectedBug.CopiesFromOneMember => Baseline(seed).WithWriteWorkload(everyMs: 10, keys: 100, operations: 1_000).WithOverload()
            .With(FaultKind.DiskLost, everyMs: 1_000, maxForMs: 100) with
        { Nodes = 3 },
        InjectedBug.ForgetsIncompleteCopies => Baseline(seed).WithWriteWorkload(everyMs: 30, keys: 400, operations: 700).WithOverload()
            .WithLongPartition(leavers: 0, members: 1).With(OperatorAction.Remove, everyMs: 2_500)
            .With(FaultKind.Crash, everyMs: 1_000, maxForMs: 50) with
        { LongPartition = new LongNetworkPartitionOptions(Members: 1, Ms(20_000)) },
        InjectedBug.ForgetsPromisesOnRestart =>
            Baseline(seed).WithLinearizableOperations(operations: 1_500).WithMessageLoss(0.2).With(
                FaultKind.Crash, everyMs: 300, maxForMs: 100),
        InjectedBug.PromisesBeforeSync => Baseline(seed).WithLinearizableOperations().With(FaultKind.CrashAll, everyMs: 300, maxForMs: 100),
        InjectedBug.AcceptsEveryProposal =>
            Baseline(seed).WithLinearizableOperations().WithMessageLoss(0.3).With(FaultKind.Pause, everyMs: 200, maxForMs: 800),
        InjectedBug.HidesOpenProposals =>
            Baseline(seed).WithLinearizableOperations().WithMessageLoss(0.3).With(FaultKind.CutSomeLines, everyMs: 200, maxForMs: 500),
        InjectedBug.CountsWithoutItsDisk =>
            Baseline(seed).WithLinearizableOperations(keys: 20, operations: 2_000).WithMessageLoss(0.3)
                .With([FaultKind.DiskLost, FaultKind.Crash], everyMs: 300, maxForMs: 50),
        InjectedBug.ShowsUndecidedWrites =>
            Baseline(seed).WithLinearizableOperations(replicas: 5).WithMessageLoss(0.3).With(
                FaultKind.CutSomeLines, everyMs: 200, maxForMs: 500),
        InjectedBug.SkipsKeysWhileTheRingChanges =>
            Baseline(seed).WithWriteWorkload(everyMs: 20, keys: 30).WithSlowTransfers()
                .With(OperatorAction.Leave) with
            { Lists = new ListOptions(Ms(10), PageLimit: 10) },
        InjectedBug.TellsNoEnds => Baseline(seed).WithWriteWorkload(everyMs: 100, blindShare: 0).WithExpiry(share: 1),
        InjectedBug.UncoversWhatWasReplaced => Baseline(seed).WithWriteWorkload(everyMs: 100, blindShare: 0).WithExpiry(share: 0.5),
        InjectedBug.ReusesDotsAfterRestart =>
            Baseline(seed).WithLinearizableOperations().WithSlowClients()
                .With([FaultKind.CrashWhileWriting, FaultKind.CrashAll], everyMs: 200, maxForMs: 20),
        InjectedBug.IgnoresUnconditionalDeletes =>
            Baseline(seed).WithLinearizableOperations(keys: 1, operations: 1_500).WithUnconditionalDeletes(),
        InjectedBug.ForgetsNewestReceipts => Baseline(seed).WithLinearizableOperations().WithIdempotentRetries().WithMessageLoss(0.2),
        InjectedBug.RenewsDespiteMismatch or InjectedBug.RenewsWithoutConsensus =>
            Baseline(seed).WithLinearizableOperations(operations: 400).WithLockContention(),
        InjectedBug.LogsNoHintsOrRepairs => Baseline(seed).WithWriteWorkload(everyMs: 100, keys: 100).WithSloppyQuorum(OneCopy)
            .With(FaultKind.CutBothWays, everyMs: 2_000, maxForMs: 5_000).WithMirrors(MirrorGuarantee.NoGaps),
        InjectedBug.StallsAtRenewedKeys =>
            Baseline(seed).WithWriteWorkload(everyMs: 300, blindShare: 0).WithTtlRenewals().WithMirrors(MirrorGuarantee.Healthy),
        InjectedBug.ReportsNewKeysAsDeleted =>
            Baseline(seed).WithWriteWorkload(everyMs: 100, keys: 100).WithMirrors(MirrorGuarantee.Healthy),
        InjectedBug.HidesPendingWrites or InjectedBug.ClearsMarkWithoutValue => Baseline(seed).WithPendingWrites(),
        InjectedBug.ListsNoPendingKeys =>
            Baseline(seed).WithPendingWrites(keys: 200) with { Lists = new ListOptions(Ms(1), PageLimit: 500) },
        InjectedBug.FiltersNoPendingKeys =>
            Baseline(seed).WithPendingWrites(keys: 50) with { Lists = new ListOptions(Ms(1), PageLimit: 500) { FilterShare = 1 } },
        InjectedBug.OmitsIndexEntries => Baseline(seed).WithWriteWorkload(everyMs: 20, keys: 30) with
        {
            Lists = new ListOptions(Ms(50), PageLimit: 10) { FilterShare = 1, UsesIndex = true },
        },
        InjectedBug.ForgetsPendingWritesOnRestart =>
            Baseline(seed).WithPendingWrites(keys: 200).With(FaultKind.CrashAll, everyMs: 500, maxForMs: 20),
        InjectedBug.ReadsMarkAfterRecord => Baseline(seed).WithPendingWrites(keys: 3),
        InjectedBug.RespondsBeforeAllAccept => Baseline(seed).WithPendingWrites().WithOverload(),
        InjectedBug.RespondsEarlyAboveMajority =>
            Baseline(seed).WithPendingWrites().WithOverload() with { Quorum = new QuorumSettings(3, 1, 3) },
        InjectedBug.ReusesStepsAfterEviction => Baseline(seed).WithPendingWrites().WithImmediateProposerEviction(),
        InjectedBug.SkipsReadBeforeCondition => Baseline(seed).WithLinearizableOperations(keys: 2).WithUnconditionalDeletes(share: 0.4)
            .WithImmediateProposerEviction().WithOverload(),
        InjectedBug.TrustsMajorityAfterTakeover =>
            Baseline(seed).WithCompetingProposers(keys: 20).WithReadShare(0.6),
        _ => throw new ArgumentOutOfRangeException(nameof(bug), bug, "There is no workload for this bug."),
    };
}
