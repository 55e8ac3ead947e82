namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// A mistake built into a run on purpose, to show that the checkers catch it. Each is one that a storage engine could well
/// have; it is made at the engine's ports, so that the engine itself stays free of it.
/// </summary>
internal enum PlantedMistake
{
    None,

    /// <summary>The store says that a change is on disk before it is.</summary>
    AcknowledgesBeforeSync,

    /// <summary>A node forgets the hints it keeps when it starts again.</summary>
    DropsHintsOnRestart,

    /// <summary>A node confirms every tombstone, whatever it holds itself: tombstones are reaped too early.</summary>
    ConfirmsTombstonesUnseen,

    /// <summary>A node removes a tombstone as soon as it has confirmed it, and guards against nothing that is still on its way.</summary>
    ReapsTombstonesAtOnce,

    /// <summary>A node takes records however old they are.</summary>
    TakesOldRecords,

    /// <summary>A node that lost its disk counts on under its old identity.</summary>
    KeepsItsGenerationWithoutItsDisk,

    /// <summary>A node says that it merged a record from an exchange or a hint, and does not.</summary>
    SkipsRepairs,

    /// <summary>A node removes a hint that it has handed over, although it has been added to since.</summary>
    RemovesNewerHints,

    /// <summary>While a key moves, hints go to those who keep it now, and not to those who are about to.</summary>
    HandsHintsToOldOwnersOnly,

    /// <summary>A node that keeps a key stands in for another replica too: its one disk counts twice.</summary>
    CountsItsDiskTwice,

    /// <summary>A node that takes over partitions acknowledges the pages it pulls, and stores nothing of them.</summary>
    StoresNoPulledPages,

    /// <summary>A node that takes over partitions leaves one of them out.</summary>
    SkipsOnePartition,

    /// <summary>A node says that it has copied what it takes over before it has.</summary>
    ClaimsToHaveCopied,

    /// <summary>A node lets go of what it is to keep no longer as soon as reads go to the new owners, while some still come to it.</summary>
    LetsGoAtSwitch,

    /// <summary>A node agrees to every change of the ring, whatever it promised others.</summary>
    AgreesToEveryChange,

    /// <summary>A node answers members that go by a ring of the past as if they knew the present one.</summary>
    TakesStaleEpochs,

    /// <summary>A node does not hear what others know of it, and so takes an older copy of its disk for the latest.</summary>
    OverlooksThatItsDiskIsOlder,

    /// <summary>A node goes on asking about tombstones although it has heard what it wanted to know.</summary>
    AsksAboutTombstonesForEver,

    /// <summary>A node that is asked where it differs names one key and does not say that there are more: others let go of what it lacks.</summary>
    CutsComparisonsShort,

    /// <summary>A node takes a member's return with an empty disk for newer than its removal, of which that one had not heard.</summary>
    TakesReturnsForNewer,

    /// <summary>A node that leaves overlooks what is on its disk besides the partitions it keeps, and takes it along.</summary>
    LeavesWithRecords,

    /// <summary>A node knows a copy of its disk by its last start alone, and so takes that of a running disk for the latest.</summary>
    ForgetsDiskMarks,

    /// <summary>A node confirms tombstones honestly, and then lets older values of their keys in.</summary>
    RaisesNoFences,

    /// <summary>A node confirms a tombstone although it keeps a hint for the key, because that is for a member which keeps the key no longer.</summary>
    IgnoresHintsForOthers,

    /// <summary>A node that takes over partitions ticks off pages of which it has stored nothing, now and then.</summary>
    LosesSomePulledPages,

    /// <summary>A node takes the old record of a member that others have taken out for newer than its removal.</summary>
    RevivesRemovedMembers,

    /// <summary>A node looks upon every record as handed over that it has tried to hand over.</summary>
    CountsFailedHandovers,

    /// <summary>A node takes the silence of a replica for word that it knows nothing of a key.</summary>
    TakesSilenceForAbsence,

    /// <summary>A node restores a damaged record from those replicas that happen to answer.</summary>
    RestoresFromWhoAnswers,

    /// <summary>A node that copies a partition from several members takes over what the first of them holds, and leaves out the others.</summary>
    CopiesFromOneMember,

    /// <summary>A node that starts again takes all its copies of partitions for complete.</summary>
    ForgetsIncompleteCopies,

    /// <summary>A node that starts again has forgotten what it had promised and accepted.</summary>
    ForgetsPromisesOnRestart,

    /// <summary>A node says that it has promised or accepted before that is on its disk.</summary>
    PromisesBeforeSync,

    /// <summary>A node accepts the proposals of whoever comes, whatever it has promised to another, and whatever was written since.</summary>
    AcceptsEveryProposal,

    /// <summary>A node tells no new proposer what another has left half done.</summary>
    HidesOpenProposals,

    /// <summary>A node that has lost its disk counts in majorities again as soon as it has started once more.</summary>
    CountsWithoutItsDisk,

    /// <summary>A node shows proposals to everybody as soon as it has accepted them.</summary>
    ShowsUndecidedWrites,

    /// <summary>While the ring changes, a node leaves a key out of the pages that it tells.</summary>
    SkipsKeysWhileTheRingChanges,

    /// <summary>A node tells others of values, but not that they end: what they have removed comes back from it.</summary>
    TellsNoEnds,

    /// <summary>Where a value has ended, the one that it had replaced is there again.</summary>
    UncoversWhatWasReplaced,

    /// <summary>A proposer tracks the dots of uncommitted proposals only in memory, and reuses them after its state is evicted.</summary>
    ReusesDotsAfterEviction,

    /// <summary>An acceptor compares only causal contexts, which an unconditional delete does not change.</summary>
    IgnoresUnconditionalDeletes,

    /// <summary>Once a key has many receipts, a replica forgets the newest ones within the retention period.</summary>
    ForgetsNewestReceipts,

    /// <summary>A renewal extends the expiry even if its If-Match fails.</summary>
    RenewsDespiteMismatch,

    /// <summary>A renewal with If-Match is executed as a quorum read and an unconditional write.</summary>
    RenewsWithoutConsensus,

    /// <summary>Hints, their deliveries and repairs do not reach the change log.</summary>
    LogsNoHintsOrRepairs,

    /// <summary>A change log is not read past a renewal until the renewed value has expired.</summary>
    StallsAtRenewedKeys,

    /// <summary>Log entries do not say whether the key has a value, so a read that misses a new key looks like a delete.</summary>
    ReportsNewKeysAsDeleted,
}
