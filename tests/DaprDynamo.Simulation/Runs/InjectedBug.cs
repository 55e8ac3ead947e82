namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// A realistic bug that is injected on purpose, to prove that the checkers detect it. Bugs are injected at the engine's ports (store,
/// transport and request handler), so the engine contains no code for them.
/// </summary>
internal enum InjectedBug
{
    None,

    /// <summary>The store acknowledges a change before it is durable.</summary>
    AcknowledgesBeforeSync,

    /// <summary>A node loses its stored hints when it restarts.</summary>
    DropsHintsOnRestart,

    /// <summary>
    /// A node agrees that any tombstone may be reaped, without checking its own record of the key, so tombstones are reaped too early.
    /// </summary>
    ConfirmsTombstonesUnseen,

    /// <summary>
    /// A node deletes a tombstone as soon as it has told a peer that the tombstone may be reaped, with no protection against older values
    /// that are still in flight.
    /// </summary>
    ReapsTombstonesAtOnce,

    /// <summary>A node accepts replicated writes that are older than the maximum message lifetime.</summary>
    TakesOldRecords,

    /// <summary>
    /// A node that lost its disk keeps its old storage generation (the identity of its data), and so issues dots that it has issued before.
    /// </summary>
    KeepsItsGenerationWithoutItsDisk,

    /// <summary>A node acknowledges a repair or a delivered hint without merging it.</summary>
    SkipsRepairs,

    /// <summary>A node deletes a delivered hint even if newer writes were merged into it during the delivery.</summary>
    RemovesNewerHints,

    /// <summary>During a ring change, hints are delivered only to a key's old owners and not to its new ones.</summary>
    HandsHintsToOldOwnersOnly,

    /// <summary>During a ring change, a write is sent only to a key's old owners and not to its new ones.</summary>
    WritesToOldOwnersOnly,

    /// <summary>A replica also acts as the fallback for another replica, so its disk counts twice towards the quorum.</summary>
    CountsItsDiskTwice,

    /// <summary>A new owner of ring partitions discards all pages of records that it fetches from the old owners.</summary>
    StoresNoPulledPages,

    /// <summary>A new owner of several ring partitions skips the transfer of one of them.</summary>
    SkipsOnePartition,

    /// <summary>A new owner of ring partitions reports its transfer as complete before it has copied all records.</summary>
    ClaimsToHaveCopied,

    /// <summary>
    /// During a ring change, an old owner deletes a ring partition as soon as reads are redirected to the new owners, although some nodes
    /// still read from it.
    /// </summary>
    LetsGoAtSwitch,

    /// <summary>A node agrees to every ring change, even if it has already agreed to a concurrent one.</summary>
    AgreesToEveryChange,

    /// <summary>A node serves requests with a stale ring epoch instead of rejecting them.</summary>
    TakesStaleEpochs,

    /// <summary>A replica compares rings by their epochs only, so it takes hidden steps for those of its own ring change.</summary>
    ComparesRingsByEpoch,

    /// <summary>
    /// A node ignores what its peers remember about its earlier state, and so does not detect that its disk was restored from an older
    /// copy.
    /// </summary>
    OverlooksThatItsDiskIsOlder,

    /// <summary>A node keeps asking its peers whether a tombstone may be reaped, although they have already agreed.</summary>
    AsksAboutTombstonesForEver,

    /// <summary>
    /// When two nodes compare their records, the responding node reports only one differing key and does not mark the list as truncated.
    /// The requesting node then assumes that all its other records are stored there too, and may delete its own copies.
    /// </summary>
    CutsComparisonsShort,

    /// <summary>
    /// When a removed member restarts with an empty disk, unaware of its removal, a node lets the member's new record override the removal.
    /// </summary>
    TakesReturnsForNewer,

    /// <summary>A leaving node does not hand off the records that it stores for partitions that it no longer owns.</summary>
    LeavesWithRecords,

    /// <summary>
    /// A node ignores disk watermarks (the progress counters that peers remember for each disk), and so does not detect a rollback to a
    /// snapshot that was taken while it ran.
    /// </summary>
    ForgetsDiskMarks,

    /// <summary>A node correctly agrees that tombstones may be reaped, but afterwards does not reject delayed older values.</summary>
    AcceptsRecordsFromBeforeCutoff,

    /// <summary>
    /// A node agrees that a tombstone may be reaped, although it still holds a hint for that key that is addressed to a former owner.
    /// </summary>
    IgnoresHintsForOthers,

    /// <summary>A new owner of ring partitions discards every fourth page of records that it fetches from the old owners.</summary>
    LosesSomePulledPages,

    /// <summary>A node lets a stale gossip record of a removed member override the member's removal.</summary>
    RevivesRemovedMembers,

    /// <summary>A node that hands its records over to other nodes treats every attempt as successful, even if it failed.</summary>
    CountsFailedHandovers,

    /// <summary>A coordinator treats a replica's failure to respond as "not found".</summary>
    TakesSilenceForAbsence,

    /// <summary>
    /// A node repairs a corrupt record from whichever replicas happen to respond, instead of waiting for those that may hold newer writes.
    /// </summary>
    RestoresFromWhoAnswers,

    /// <summary>A node that must copy a partition from several members copies only from the first.</summary>
    CopiesFromOneMember,

    /// <summary>After a restart, a node treats ring partitions that it had copied only partly as complete.</summary>
    ForgetsIncompleteCopies,

    /// <summary>An acceptor loses its promises and accepted proposals when it restarts.</summary>
    ForgetsPromisesOnRestart,

    /// <summary>An acceptor responds before its promise or accepted proposal is durable.</summary>
    PromisesBeforeSync,

    /// <summary>An acceptor accepts every proposal, regardless of its promise and of later writes.</summary>
    AcceptsEveryProposal,

    /// <summary>An acceptor does not report its accepted but uncommitted proposal to a new proposer.</summary>
    HidesOpenProposals,

    /// <summary>A node that lost its disk takes part in Paxos majorities again after a restart, before it has recovered its data.</summary>
    CountsWithoutItsDisk,

    /// <summary>An acceptor exposes a proposal to reads as soon as it accepts it, before the proposal is chosen.</summary>
    ShowsUndecidedWrites,

    /// <summary>During a ring change, a node omits some keys from listings.</summary>
    SkipsKeysWhileTheRingChanges,

    /// <summary>A replica returns values without their expiry, so expired values are resurrected.</summary>
    TellsNoEnds,

    /// <summary>When a value expires, the value that it had replaced reappears.</summary>
    UncoversWhatWasReplaced,

    /// <summary>A proposer counts the dots of its proposals only in memory, and reuses uncommitted ones after a restart.</summary>
    ReusesDotsAfterRestart,

    /// <summary>
    /// A Paxos acceptor detects conflicting writes only by comparing causal contexts. It therefore misses an unconditional delete, which
    /// leaves the context unchanged.
    /// </summary>
    IgnoresUnconditionalDeletes,

    /// <summary>Once a key has many receipts, a replica forgets the newest ones before their retention period ends.</summary>
    ForgetsNewestReceipts,

    /// <summary>A renewal extends the expiry even if its If-Match fails.</summary>
    RenewsDespiteMismatch,

    /// <summary>A TTL renewal with If-Match bypasses Paxos, and is executed as a quorum read followed by an unconditional write.</summary>
    RenewsWithoutConsensus,

    /// <summary>A node omits stored hints, delivered hints and repairs from its change log, so watches miss those changes.</summary>
    LogsNoHintsOrRepairs,

    /// <summary>
    /// When a node's change log reaches an entry for a TTL renewal, the node serves no further entries until the renewed value has expired,
    /// so watches stall.
    /// </summary>
    StallsAtRenewedKeys,

    /// <summary>
    /// A node's change log entries omit whether the key has a value. If a watch then reads a newly created key from a replica that lacks
    /// the write, it reports the key as deleted.
    /// </summary>
    ReportsNewKeysAsDeleted,

    /// <summary>A replica's response to a read does not mark the key's uncommitted proposal.</summary>
    HidesPendingWrites,

    /// <summary>A replica's list omits the keys that have only an uncommitted proposal.</summary>
    ListsNoPendingKeys,

    /// <summary>A replica applies a filter only to its records, and omits the keys whose uncommitted proposal may match.</summary>
    FiltersNoPendingKeys,

    /// <summary>An index of values lacks the entries of some keys.</summary>
    OmitsIndexEntries,

    /// <summary>After a restart, a replica does not know which keys have an uncommitted proposal.</summary>
    ForgetsPendingWritesOnRestart,

    /// <summary>A replica reads a key's record first and its mark second, so a commit in between hides the write from both.</summary>
    ReadsMarkAfterRecord,

    /// <summary>A replica clears a key's mark with an empty proposal, and so never stores the write.</summary>
    ClearsMarkWithoutValue,

    /// <summary>A proposer acknowledges a write before its commit, although only a majority has accepted it.</summary>
    RespondsBeforeAllAccept,

    /// <summary>A proposer acknowledges a write before its commit, although its quorum exceeds a majority.</summary>
    RespondsEarlyAboveMajority,

    /// <summary>A proposer counts steps per key, so after an eviction acceptors take a new proposal for a duplicate.</summary>
    ReusesStepsAfterEviction,

    /// <summary>A proposer that reuses its ballot checks a condition against its own record only.</summary>
    SkipsReadBeforeCondition,

    /// <summary>After a takeover, a strong read overlooks a proposal that only one other replica holds.</summary>
    TrustsMajorityAfterTakeover,

    /// <summary>An anchor reports an attempt as ended because it finds no decision, without preventing one.</summary>
    AbortsAfterRead,

    /// <summary>A rejected transaction leaves no receipt, so a copy of it can succeed.</summary>
    ForgetsRejectedTransactions,

    /// <summary>An anchor does not recognize the retry of a transaction that has succeeded.</summary>
    RepeatsTransactions,

    /// <summary>A decision is committed, and so forgotten, before its intents are.</summary>
    RemovesDecisionEarly,

    /// <summary>A key that a transaction only reads or checks is unlocked before the commit point.</summary>
    UnlocksChecksEarly,

    /// <summary>An atomic read does not notice that a key has changed between its two passes.</summary>
    IgnoresChangesBetweenPasses,

    /// <summary>A member pauses its writes for a backup, but responds before those in flight are committed.</summary>
    SkipsDrainInPause,

    /// <summary>A member resumes its writes during a backup's pause, and confirms the pause nevertheless.</summary>
    OverlooksEndOfPause,

    /// <summary>The changes that a backup reads lack the deletes.</summary>
    HidesDeletesFromBackups,

    /// <summary>The changes that a backup reads lack the renewals, as those of a watch do.</summary>
    HidesRenewalsFromBackups,

    /// <summary>A member does not tell a backup that a crash has erased its change log.</summary>
    HidesGapsFromBackups,

    /// <summary>A forwarded delete without a clock bypasses the proposer, as a quorum write.</summary>
    LeavesDeletesUnordered,

    /// <summary>A forwarded renewal bypasses the proposer, as a quorum write.</summary>
    LeavesRenewalsUnordered,
}
