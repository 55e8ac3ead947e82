using DaprDynamo.Simulation.Backups;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Batches;

/// <summary>Searches for a seed in which a checker detects an injected bug. If there is none, the checkers have a blind spot.</summary>
/// <param name="Bug">The bug to inject.</param>
/// <param name="Checker">The prefix of the expected violation message, usually the name of the checker.</param>
internal sealed record BugSearch(InjectedBug Bug, string Checker)
{
    /// <summary>The number of seeds after which the search for an injected bug gives up and fails.</summary>
    internal const int MaxSeeds = 200;

    /// <summary>The searches to run: one for each bug that the simulator can inject.</summary>
    internal static IReadOnlyList<BugSearch> All { get; } =
    [
        new(InjectedBug.AcknowledgesBeforeSync, nameof(NoAcknowledgedWriteIsLost)),
        new(InjectedBug.DropsHintsOnRestart, nameof(NoAcknowledgedWriteIsLost)),
        new(InjectedBug.RemovesNewerHints, nameof(HintDeletionMonitor)),
        new(InjectedBug.HandsHintsToOldOwnersOnly, nameof(NoAcknowledgedWriteIsLost)),
        new(InjectedBug.WritesToOldOwnersOnly, nameof(LateWriteMonitor)),
        new(InjectedBug.CountsItsDiskTwice, nameof(CopyCountMonitor)),
        new(InjectedBug.ConfirmsTombstonesUnseen, nameof(DeletedDataStaysDeleted)),
        new(InjectedBug.ReapsTombstonesAtOnce, nameof(DeletedDataStaysDeleted)),
        new(InjectedBug.TakesOldRecords, nameof(DeletedDataStaysDeleted)),
        new(InjectedBug.KeepsItsGenerationWithoutItsDisk, nameof(NothingIsInvented)),
        new(InjectedBug.SkipsRepairs, nameof(HintDeletionMonitor)),
        new(InjectedBug.StoresNoPulledPages, nameof(CopyCountMonitor)),
        new(InjectedBug.SkipsOnePartition, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.ClaimsToHaveCopied, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.LetsGoAtSwitch, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.AgreesToEveryChange, nameof(ConcurrentRingChangeMonitor)),
        new(InjectedBug.TakesStaleEpochs, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.ComparesRingsByEpoch, nameof(LateWriteMonitor)),
        new(InjectedBug.OverlooksThatItsDiskIsOlder, nameof(NothingIsInvented)),
        new(InjectedBug.AsksAboutTombstonesForEver, nameof(IdleTrafficMonitor)),
        new(InjectedBug.CutsComparisonsShort, nameof(CopyCountMonitor)),
        new(InjectedBug.TakesReturnsForNewer, "The cluster did not converge"),
        new(InjectedBug.LeavesWithRecords, nameof(CopyCountMonitor)),
        new(InjectedBug.ForgetsDiskMarks, nameof(NothingIsInvented)),
        new(InjectedBug.AcceptsRecordsFromBeforeCutoff, nameof(DeletedDataStaysDeleted)),
        new(InjectedBug.IgnoresHintsForOthers, nameof(DeletedDataStaysDeleted)),
        new(InjectedBug.LosesSomePulledPages, nameof(TransferMonitor)),
        new(InjectedBug.RevivesRemovedMembers, "The cluster did not converge"),
        new(InjectedBug.CountsFailedHandovers, nameof(RecordLossMonitor)),
        new(InjectedBug.TakesSilenceForAbsence, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.RestoresFromWhoAnswers, nameof(RecordLossMonitor)),
        new(InjectedBug.CopiesFromOneMember, nameof(RefillMonitor)),
        new(InjectedBug.ForgetsIncompleteCopies, nameof(MajorityMonitor)),
        new(InjectedBug.ForgetsPromisesOnRestart, nameof(ConsensusOperationsAreLinearizable)),
        new(InjectedBug.PromisesBeforeSync, nameof(ConsensusOperationsAreLinearizable)),
        new(InjectedBug.AcceptsEveryProposal, nameof(ConsensusOperationsAreLinearizable)),
        new(InjectedBug.HidesOpenProposals, nameof(ConsensusOperationsAreLinearizable)),
        new(InjectedBug.CountsWithoutItsDisk, nameof(ConsensusOperationsAreLinearizable)),
        new(InjectedBug.ShowsUndecidedWrites, nameof(ConsensusOperationsAreLinearizable)),
        new(InjectedBug.SkipsKeysWhileTheRingChanges, nameof(ListingsAreComplete)),
        new(InjectedBug.TellsNoEnds, nameof(ValuesExpireOnTime)),
        new(InjectedBug.UncoversWhatWasReplaced, nameof(ValuesExpireOnTime)),
        new(InjectedBug.ReusesDotsAfterRestart, $"{nameof(PaxosRegisterMonitor)}: a dot is reused"),
        new(InjectedBug.IgnoresUnconditionalDeletes, nameof(IfMatchIsHonored)),
        new(InjectedBug.ForgetsNewestReceipts, nameof(NothingIsInvented)),
        new(InjectedBug.RenewsDespiteMismatch, nameof(IfMatchIsHonored)),
        new(InjectedBug.RenewsWithoutConsensus, nameof(LeasesAreExclusive)),
        new(InjectedBug.LogsNoHintsOrRepairs, "MirrorsEqualTheStore"),
        new(InjectedBug.StallsAtRenewedKeys, "MirrorsEqualTheStore"),
        new(InjectedBug.ReportsNewKeysAsDeleted, nameof(EventsAreReal)),
        new(InjectedBug.HidesPendingWrites, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.ListsNoPendingKeys, nameof(ListingsAreComplete)),
        new(InjectedBug.FiltersNoPendingKeys, nameof(ListingsAreComplete)),
        new(InjectedBug.OmitsIndexEntries, nameof(ListingsAreComplete)),
        new(InjectedBug.ForgetsPendingWritesOnRestart, nameof(PaxosRegisterMonitor)),
        new(InjectedBug.ReadsMarkAfterRecord, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.ClearsMarkWithoutValue, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.RespondsBeforeAllAccept, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.RespondsEarlyAboveMajority, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.ReusesStepsAfterEviction, nameof(ReadsSeeAcknowledgedWrites)),
        new(InjectedBug.SkipsReadBeforeCondition, nameof(IfMatchIsHonored)),
        new(InjectedBug.TrustsMajorityAfterTakeover, nameof(RivalProposalMonitor)),
        new(InjectedBug.AbortsAfterRead, nameof(TransactionsAreAtomic)),
        new(InjectedBug.ForgetsRejectedTransactions, nameof(TransactionsAreAtomic)),
        new(InjectedBug.RepeatsTransactions, nameof(TransactionsAreAtomic)),
        new(InjectedBug.RemovesDecisionEarly, nameof(TransactionsAreAtomic)),
        new(InjectedBug.UnlocksChecksEarly, nameof(TransactionsAreSerializable)),
        new(InjectedBug.IgnoresChangesBetweenPasses, nameof(TransactionsAreSerializable)),
        new(InjectedBug.SkipsDrainInPause, nameof(BackupsAreConsistent)),
        new(InjectedBug.OverlooksEndOfPause, nameof(BackupsAreConsistent)),
        new(InjectedBug.HidesDeletesFromBackups, nameof(BackupsAreConsistent)),
        new(InjectedBug.HidesRenewalsFromBackups, nameof(BackupsAreConsistent)),
        new(InjectedBug.HidesGapsFromBackups, nameof(BackupsAreConsistent)),
        new(InjectedBug.LeavesDeletesUnordered, $"{nameof(DeletesAndRenewalsAreOrdered)}: {DeletesAndRenewalsAreOrdered.UndoneDelete}"),
        new(InjectedBug.LeavesRenewalsUnordered, $"{nameof(DeletesAndRenewalsAreOrdered)}: {DeletesAndRenewalsAreOrdered.UndoneRenewal}"),
    ];

    /// <summary>Runs one seed with the bug injected.</summary>
    /// <returns>The violation that reveals the bug; null if the bug goes undetected.</returns>
    internal string? RunWithBug(long seed) => SimulationRun.Execute(RunOptionsGenerator.Of(seed, Bug)).Violations
        .FirstOrDefault(violation => violation.StartsWith(Checker, StringComparison.Ordinal));

    /// <summary>
    /// Runs the same seed without the injected bug, as a control, and returns its violations. Any violation points to a faulty checker or a
    /// real engine bug.
    /// </summary>
    internal IReadOnlyList<string> RunWithoutBug(long seed) => SimulationRun.Execute(BugWorkloads.Of(Bug, seed)).Violations;

    /// <summary>Tries consecutive seeds until one reveals the bug.</summary>
    /// <returns>The seed and its violation; null if none of <see cref="MaxSeeds"/> seeds reveals the bug.</returns>
    internal (long Seed, string Violation)? FindRevealingSeed(long first, int threads, CancellationToken cancellationToken = default) =>
        SeedThreads.FindAny<(long, string)>(
            first, MaxSeeds, threads, seed => RunWithBug(seed) is { } violation ? (seed, violation) : null, cancellationToken);
}
