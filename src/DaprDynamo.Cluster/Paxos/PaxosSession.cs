using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// What a proposer has learned from the acceptors while it executes one batch: the key's record, and the receipts of the batch's idempotent
/// requests. The <see cref="PaxosPhases"/> fill it in. State that outlives a batch, such as the ballot, is in <see cref="ProposerState"/>.
/// </summary>
internal sealed class PaxosSession(
    NodeContext node, LocalReplica local, LocalRecords records, ClusterView view, Key key, ProposerState state)
{
    // The key's tombstone, as returned by the acceptors. While a tombstone is being reaped, the local store no longer keeps it, but
    // acceptors still reject proposals that do not include it. Each attempt therefore merges this copy into the record that it proposes.
    private DottedVersionVectorSet _reapedTombstone = DottedVersionVectorSet.Empty;

    // The same, as reads report it. It stays out of the record, because a write-back would store the tombstone again.
    private VersionVector _reapedContext = VersionVector.Empty;

    internal Key Key => key;

    internal ClusterView View => view;

    internal ProposerState State => state;

    /// <summary>The key, ring view, start time and deadline that all Paxos rounds of the current attempt use.</summary>
    internal RoundContext Context { get; private set; } = new(view, key, StartedAt: 0, Deadline.Never, Traces: []);

    internal KnownReceipts Receipts { get; } = new();

    /// <summary>Whether the receipts of the batch's idempotent requests have been looked up, so that retries can be recognized.</summary>
    internal bool HasLookedUpReceipts { get; set; }

    /// <summary>The key's record, merged from all replicas that were read in this attempt.</summary>
    internal DottedVersionVectorSet MergedRecord { get; private set; } = DottedVersionVectorSet.Empty;

    /// <summary>The writes and deletes that a proposal of this attempt has seen.</summary>
    internal ProposalBasis Basis => ProposalBasis.Of(MergedRecord).Including(_reapedContext);

    /// <summary>Whether <see cref="MergedRecord"/> includes the records of a majority.</summary>
    internal bool HasReadFromMajority { get; private set; }

    /// <summary>
    /// A version of the key's record that a majority is known to store; null for none. A proposal of this same version can omit its
    /// content.
    /// </summary>
    internal DottedVersionVectorSet? RecordStoredOnMajority { get; set; }

    /// <summary>
    /// The number of attempts that failed before proposing. An attempt counts if its read or write-back reached no majority, if Paxos phase
    /// 1 failed for a reason other than a higher ballot, or if a newer record from a replica could not be stored locally. Failures of phase
    /// 2 and of the commit are not counted; the batch's deadline limits those retries.
    /// </summary>
    internal int ReadOrPrepareFailures { get; private set; }

    /// <summary>The size of a record for which the operations must reserve memory before this attempt can succeed; 0 for none.</summary>
    internal int WithheldSizeBytes { get; private set; }

    /// <summary>The writer identity (actor) under which the writes that this node proposes for the key appear in version vectors.</summary>
    internal Actor Actor => new(node.SelfId, records.StorageGeneration, Actor.PaxosEpoch);

    /// <summary>
    /// Starts a new Paxos attempt by rereading this node's record of the key. Data that an earlier attempt read from other replicas is
    /// discarded, because replicas reject proposals that are based on data that was read too long ago.
    /// </summary>
    internal async ValueTask BeginAttemptAsync(
        ImmutableArray<ulong> requestIds, int readLimitBytes, Deadline deadline, ImmutableArray<TracedCalls> traces, bool isBatched)
    {
        Context = new(view, key, node.Time.GetTimestamp(), deadline, traces) { ReadLimitBytes = readLimitBytes, IsBatched = isBatched };
        WithheldSizeBytes = 0;
        Receipts.RequestIdsToLookUp = requestIds;

        // Phase 1 may have found receipts on one replica only. A later majority can miss that replica, and would execute a retry again.
        Receipts.Add(state.Leadership?.InheritedReceipts ?? []);
        HasReadFromMajority = false;
        var stored = await records.ReadAsync(key, CancellationToken.None);
        MergedRecord = (stored?.Versions ?? DottedVersionVectorSet.Empty).Merge(_reapedTombstone);
        if (MergedRecord.ValuesSizeBytes > node.Options.Capacity.MaxSmallRecordSizeBytes)
        {
            Context = Context with { RecordSizeBytes = (int)MergedRecord.ValuesSizeBytes };
        }
    }

    /// <summary>Makes the attempt's further requests as old as data that an earlier batch has read; see <see cref="ClockEcho"/>.</summary>
    internal void UseDataReadAt(long timestamp) => Context = Context with { StartedAt = timestamp };

    internal void CountReadOrPrepareFailure() => ReadOrPrepareFailures++;

    internal void OnMajorityMissed(AcceptorRound round) => WithheldSizeBytes = round.WithheldSizeBytes;

    /// <summary>
    /// Adds to this session what a majority of the acceptors returned: their records, and their receipts (outcomes of idempotent writes).
    /// </summary>
    /// <returns>The merge of those acceptors' Paxos registers.</returns>
    internal Register MergeMajorityResponses(AcceptorRound round)
    {
        foreach (var grant in round.GrantingResponses)
        {
            MergedRecord = MergedRecord.Merge(grant.Versions);
            _reapedContext = grant.ReapedContext?.Merge(_reapedContext) ?? _reapedContext;
        }

        HasReadFromMajority = true;
        MergeMajorityReceipts(round);
        return round.GrantingResponses.Aggregate(Register.Empty, static (all, grant) => all.Merge(grant.Register));
    }

    /// <summary>
    /// Remembers the receipts (outcomes of idempotent writes) that a majority of the acceptors returned, but ignores their records.
    /// </summary>
    internal void MergeMajorityReceipts(AcceptorRound round)
    {
        if (Receipts.RequestIdsToLookUp.IsEmpty)
        {
            return;
        }

        Receipts.Add(round);
        HasLookedUpReceipts = true;
        if (!KnownReceipts.KeyHasReceipts(round))
        {
            state.OnNoReceiptsFound();
        }
    }

    /// <summary>
    /// Merges a chosen proposal's record, and its receipts (outcomes of idempotent writes), into what this session knows.
    /// </summary>
    internal void MergeChosenProposal(Proposal proposal)
    {
        MergedRecord = MergedRecord.Merge(proposal.NewRecord);
        Receipts.Add(proposal.Receipts);
    }

    /// <summary>Stores the newer records that acceptors returned, so that the next attempt starts from them.</summary>
    /// <returns>False if there were none, or they could not be stored.</returns>
    internal async Task<bool> MergeMissedWritesAsync(AcceptorRound round)
    {
        var missed = round.Responses.Aggregate(DottedVersionVectorSet.Empty, static (all, response) => all.Merge(response.Versions));
        if (missed.IsEmpty)
        {
            return false;
        }

        if (missed.IsTombstone)
        {
            _reapedTombstone = _reapedTombstone.Merge(missed);
        }

        return await MergeLocallyAsync(missed);
    }

    /// <summary>Merges a record into the local replica.</summary>
    /// <returns>False if it could not be stored.</returns>
    internal async Task<bool> MergeLocallyAsync(DottedVersionVectorSet versions)
    {
        var response = await local.MergeAsync(key, versions, node.Clock.ReadingAt(Context.StartedAt));
        return response is ReplicaMerged;
    }

    /// <summary>Returns whether a replica responded in this Paxos round with a record that equals <see cref="MergedRecord"/>.</summary>
    internal bool IsReplicaUpToDate(AcceptorRound round, string nodeId) =>
        round.ResponseOf(nodeId) is { } response && response.Versions.Equals(MergedRecord);

    /// <summary>
    /// Whether a majority of the replicas responded to the given round of requests with exactly <see cref="MergedRecord"/>.
    /// </summary>
    internal bool IsMajorityUpToDate(AcceptorRound round) =>
        Majority.IsReachedBy(round.ReplicaSets, nodeId => round.GrantingResponseOf(nodeId) is not null && IsReplicaUpToDate(round, nodeId));
}
