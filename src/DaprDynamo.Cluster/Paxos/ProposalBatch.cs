using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Operations on one key that share their Paxos rounds, and what the proposer has learned for them: the key's record, and the receipts of
/// their requests. State that outlives a batch, such as the ballot, is in <see cref="ProposerState"/>.
/// </summary>
internal sealed class ProposalBatch(NodeContext node, ClusterView view, List<QueuedOperation> operations)
{
    // The operations that have timed out or were rejected. A proposal or a trace may still refer to them.
    private List<QueuedOperation>? _removed;
    private List<AcceptorRound>? _roundsWithLargeRecords;

    // The key's tombstone, as returned by the acceptors. The local store may have reaped it before the others, which
    // still reject proposals that do not include it. Each attempt therefore merges this copy into the record that it proposes.
    private DottedVersionVectorSet _reapedTombstone = DottedVersionVectorSet.Empty;

    internal ClusterView View => view;

    internal ImmutableArray<string> AcceptorIds => AcceptorRound.AcceptorIdsOf(view, Context.Key);

    internal List<QueuedOperation> Operations => operations;

    /// <summary>The step of a transaction, which runs alone; null for operations that may share a batch.</summary>
    internal TransactionStep? Step { get; } = operations[0].Step is Observe ? null : operations[0].Step;

    internal KnownReceipts Receipts { get; } = new();

    /// <summary>Whether the receipts of the batch's idempotent requests have been looked up, so that retries can be recognized.</summary>
    internal bool HasLookedUpReceipts { get; private set; }

    internal int AttemptCount { get; private set; }

    /// <summary>
    /// The number of attempts that failed before proposing: a read or write-back reached no majority, phase 1 failed for a reason other
    /// than a higher ballot, or a newer record could not be stored locally.
    /// </summary>
    internal int FailureCount { get; private set; }

    /// <summary>A version of the key's record that a majority is known to store; null for none. A proposal can omit that one.</summary>
    internal DottedVersionVectorSet? RecordStoredOnMajority { get; private set; }

    /// <summary>The ballot under which the step has removed the intent that it replaces; null if it has not.</summary>
    internal Ballot? ReplacedIntentUnder { get; private set; }

    /// <summary>The current attempt; the default before <see cref="BeginAttempt"/>.</summary>
    internal BatchAttempt Attempt { get; private set; }

    internal RoundContext Context => Attempt.Context;

    /// <inheritdoc cref="BatchAttempt.Record"/>
    internal DottedVersionVectorSet Record => Attempt.Record;

    internal bool IsRecordOnMajority => Record.Equals(RecordStoredOnMajority);

    /// <summary>The writes and deletes that a proposal has seen.</summary>
    internal ProposalBasis Basis => ProposalBasis.Of(Record);

    /// <summary>How many dots a proposal may need.</summary>
    internal int DotCount
    {
        get
        {
            var count = Step is EvaluatingStep ? 1 : 0;
            foreach (var queued in operations)
            {
                count += queued.Write is { } write ? 1 + write.FurtherSiblings.Length : 0;
            }

            return count;
        }
    }

    /// <summary>Fails the operations whose deadline has passed.</summary>
    /// <returns>The earliest deadline of the others.</returns>
    internal Deadline FailOverdue()
    {
        var next = Deadline.Never;
        foreach (var queued in operations)
        {
            if (queued.Operation.Deadline.HasPassed(node.Time))
            {
                queued.Fail(OperationStatus.QuorumNotReached);
            }

            next = queued.IsCompleted ? next : next.Min(queued.Operation.Deadline);
        }

        return next;
    }

    internal void RemoveCompleted()
    {
        if (operations.Exists(static queued => queued.IsCompleted))
        {
            _removed ??= [];
            _removed.AddRange(operations.Where(static queued => queued.IsCompleted));
            operations.RemoveAll(static queued => queued.IsCompleted);
        }
    }

    /// <summary>Removes patches for a later batch. This one is shuffled, so taking its last ones could postpone a patch forever.</summary>
    internal List<QueuedOperation> TakeNewestPatches(int count)
    {
        var newest = operations.Where(static each => each.MayBePostponed).OrderBy(static each => each.ArrivedAt).TakeLast(count).ToList();
        operations.RemoveAll(newest.Contains);
        return newest;
    }

    internal void ReleaseMemory()
    {
        DropRecordsOfRounds();
        operations.ForEach(static queued => queued.ReleaseMemory());
        _removed?.ForEach(static queued => queued.ReleaseMemory());
    }

    internal void CountFailure() => FailureCount++;

    internal void BeginAttempt(Proposal? predecessor, Leadership? leadership)
    {
        var deadline = default(Deadline);
        var readLimitBytes = 0;
        ImmutableArray<TracedCalls> traces = [];
        foreach (var queued in operations)
        {
            deadline = deadline.Max(queued.Operation.Deadline);
            readLimitBytes = Math.Max(readLimitBytes, queued.MaxRecordSizeBytes);
            traces = queued.Operation.Calls is { IsRecording: true } calls ? traces.Add(calls) : traces;
        }

        AttemptCount++;
        var context = new RoundContext(view, operations[0].Operation.Key, node.Time.GetTimestamp(), deadline, traces)
        {
            ReadLimitBytes = readLimitBytes,
        };
        DropRecordsOfRounds();
        Attempt = new(context, predecessor);
        Receipts.RequestIdsToLookUp = operations is [var only]
            ? only.ReceiptLookupIds
            : [.. operations.SelectMany(static queued => queued.ReceiptLookupIds).Distinct()];

        // Phase 1 may have found receipts on one replica only. A later majority can miss that replica, and would execute a retry again.
        Receipts.Add(leadership?.InheritedReceipts ?? []);
    }

    /// <summary>Leaves the lookup of receipts to the local store.</summary>
    /// <returns>The requests that have not been looked up yet.</returns>
    internal ImmutableArray<ulong> BeginLocalReceiptLookup()
    {
        var requestIds = HasLookedUpReceipts ? [] : Receipts.RequestIdsToLookUp;
        HasLookedUpReceipts = true;
        return requestIds;
    }

    internal void OnLoaded(LocalCopy local)
    {
        Attempt = Attempt with { Local = local, Record = local.Record.Merge(_reapedTombstone) };
        Receipts.Add(local.Receipts);
        if (Attempt.Predecessor is { } predecessor)
        {
            MergeChosen(predecessor);
        }

        if (Record.ValuesSizeBytes > node.Options.Capacity.MaxSmallRecordSizeBytes)
        {
            Attempt = Attempt with { Context = Context with { RecordSizeBytes = (int)Record.ValuesSizeBytes } };
        }
    }

    /// <summary>Remembers a round that may return large records, to drop them at the next vote or with the attempt.</summary>
    internal void OnRecordsRequested(AcceptorRound round)
    {
        if (Context.ReadLimitBytes > node.Options.Capacity.MaxSmallRecordSizeBytes)
        {
            _roundsWithLargeRecords ??= [];
            _roundsWithLargeRecords.Add(round);
        }
    }

    internal void OnRead(ReadRound read) => Attempt = Attempt with { Read = read };

    internal void OnBasisConfirmed() => Attempt = Attempt with { IsBasisConfirmed = true };

    internal void OnWrittenBack(MergeRound writeBack)
    {
        Attempt = Attempt with { Read = writeBack };
        RecordStoredOnMajority = Record;
    }

    /// <summary>Records the start of a prepare or an accept, after which an earlier read no longer describes the replicas.</summary>
    internal void OnVoteRequested()
    {
        DropRecordsOfRounds();
        Attempt = Attempt with { Read = null };
    }

    /// <summary>
    /// Dates the attempt back to when a held proposal was read, so that replicas reject its commit if that is too long ago. Another
    /// proposer may have resolved the proposal, and its value may have been deleted and reaped since.
    /// </summary>
    internal void OnResolving(HeldProposal held) =>
        Attempt = Attempt with { Context = Context with { StartedAt = held.ReadAt, RecordSizeBytes = held.RecordSizeBytes } };

    internal void OnIntentRemoved(Ballot ballot) => ReplacedIntentUnder = ballot;

    /// <summary>Adds the records that a majority has returned.</summary>
    /// <returns>The merge of their registers.</returns>
    internal Register MergeRecordsOf(AcceptorRound round)
    {
        var record = Record;
        var joined = Register.Empty;
        foreach (var grant in round.Grants)
        {
            record = record.Merge(grant.Versions);
            joined = joined.Merge(grant.Register);
        }

        var promiseDigest = record.IsEmpty && operations is [{ Step: Observe }, ..] ? DigestPromisesOf(round, joined) : default(ulong?);
        Attempt = Attempt with { Record = record, HasReadFromMajority = true, PromiseDigest = promiseDigest };
        RecordStoredOnMajority = Majority.IsReachedBy(round.ReplicaSets, (this, round), HasRecord, quorumSize: 1)
            ? Record
            : RecordStoredOnMajority;
        return joined;

        static bool HasRecord((ProposalBatch Batch, AcceptorRound Round) read, string nodeId) =>
            read.Batch.Record.Equals(read.Round.GrantOf(nodeId)?.Versions);
    }

    /// <summary>Adds the receipts that a majority has returned.</summary>
    /// <returns>False if that majority has no receipt of the key at all.</returns>
    internal bool MergeReceiptsOf(AcceptorRound round)
    {
        if (Receipts.RequestIdsToLookUp.IsEmpty)
        {
            return true;
        }

        var mayHaveReceipts = false;
        foreach (var grant in round.Grants)
        {
            Receipts.Add(grant.Receipts);
            Receipts.Add(grant.Register.Receipts);
            mayHaveReceipts |= grant.HasReceipts;
        }

        HasLookedUpReceipts = true;
        return mayHaveReceipts;
    }

    internal void MergeChosen(Proposal proposal)
    {
        Attempt = Attempt with { Record = Record.Merge(proposal.NewRecord) };
        Receipts.Add(proposal.Receipts);
    }

    /// <summary>Returns the records with which acceptors have reported a missed write, and keeps a tombstone among them.</summary>
    internal DottedVersionVectorSet TakeMissedWritesOf(AcceptorRound round)
    {
        var missed = round.Responses.Aggregate(DottedVersionVectorSet.Empty, static (all, response) => all.Merge(response.Versions));
        _reapedTombstone = missed.IsTombstone ? _reapedTombstone.Merge(missed) : _reapedTombstone;
        return missed;
    }

    private void DropRecordsOfRounds()
    {
        _roundsWithLargeRecords?.ForEach(static round => round.DropRecords());
        _roundsWithLargeRecords = null;
    }

    /// <summary>
    /// A key without a record may have been created, deleted and reaped. That raises the promise of a majority, so no such thing happened
    /// between two reads with the same digest. It does not depend on which acceptors respond, unless only a minority may have the promise.
    /// </summary>
    private ulong DigestPromisesOf(AcceptorRound round, Register joined)
    {
        var highest = joined.PromisedBallot;
        var isOnMajority = joined.LastCommittedProposalId.Ballot == highest && highest != Ballot.None;
        isOnMajority |= round.Grants.All(grant => grant.Promised == highest);
        var fields = isOnMajority
            ? [$"{highest}"]
            : AcceptorIds.Select(nodeId => $"{nodeId} {round.GrantOf(nodeId)?.Promised}");
        return BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join(',', fields))));
    }
}
