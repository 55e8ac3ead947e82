using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The Paxos acceptor for the keys that this node replicates. It persists every promise and accept before it responds. Only proposers
/// see an accepted proposal; readers see it once it is committed to the key's record.
/// </summary>
internal sealed class Acceptor(
    NodeContext node, TransferLedger ledger, LocalRecords records, RegisterStore registers, TombstoneFences fences)
{
    private static PeerFailure StaleProposalFailure => new(PeerFailureKind.Stale, "The proposal arrived too late.");

    /// <summary>
    /// Handles Paxos phase 1, or a plain read if the request has no ballot. Returns the key's Paxos state (register), its record, and the
    /// stored outcomes (receipts) of the requested idempotent writes.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="allocateEpoch">Allocates an actor epoch for this node's own proposer; null for other proposers.</param>
    internal Task<PeerResponse> PrepareAsync(PrepareRequest request, Func<ulong>? allocateEpoch = null) =>
        HandleIfReplicaAsync(request.Key, async () =>
        {
            // Read the key's Paxos state first, and only then its stored record and its receipts (outcomes of idempotent writes). A
            // concurrent commit moves a proposal from the Paxos state into the other two, so the opposite order could miss the proposal
            // everywhere.
            var response = request.Ballot == Ballot.None ? await ReadAsync(request) : await PromiseAsync(request, allocateEpoch);
            if (request.RequestIds.IsEmpty || !response.IsGranted)
            {
                return response;
            }

            var receipts = await registers.Receipts.FindAsync(request.Key, request.RequestIds, CancellationToken.None);
            return response with { Receipts = receipts.Matches, HasReceipts = receipts.KeyHasAnyReceipt };
        });

    /// <summary>
    /// Phase 2: persists a proposal unless a higher ballot is promised. It also rejects a proposal whose proposer missed an unconditional
    /// write or delete, and then returns the local record, so that the proposer can catch up.
    /// </summary>
    internal Task<PeerResponse> AcceptAsync(AcceptRequest request) => HandleIfReplicaAsync(request.Key, () =>
        registers.ChangeAsync(request.Key, (register, record) => DecideAccept(request, register, record)));

    /// <summary>
    /// Merges a chosen Paxos proposal into the key's stored record, and stores the outcomes of its idempotent writes (receipts).
    /// </summary>
    internal Task<PeerResponse> CommitAsync(CommitRequest request) => HandleIfReplicaAsync(request.Key, () =>
    {
        var changedAtMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return registers.ChangeRegisterAndRecordAsync(
            request.Key, (register, record) => DecideCommit(request, register, record, changedAtMs));
    });

    private async ValueTask<AcceptorResponse> ReadAsync(PrepareRequest request)
    {
        var register = await registers.ReadAsync(request.Key, CancellationToken.None);
        var record = await records.ReadAsync(request.Key, CancellationToken.None);
        var isNeeded = request.ProposerRecordSummary is null
            || (record is not null && request.ProposerRecordSummary.HasMissedWritesIn(record.Versions));
        return CreateResponse(isGranted: true, register, isNeeded ? record : null);
    }

    private ValueTask<AcceptorResponse> PromiseAsync(PrepareRequest request, Func<ulong>? allocateEpoch) =>
        registers.ChangeAsync(request.Key, (register, record) => DecidePromise(request.Ballot, register, record, allocateEpoch));

    private static RegisterUpdate<AcceptorResponse> DecidePromise(
        Ballot ballot, Register register, StoredRecord? record, Func<ulong>? allocateEpoch)
    {
        var promised = register.Promise(ballot);
        if (promised is null)
        {
            return new(register, CreateResponse(isGranted: false, register, record));
        }

        if (promised.LocalActorEpoch == 0 && allocateEpoch is not null)
        {
            promised = promised with { LocalActorEpoch = allocateEpoch() };
        }

        return new(promised, CreateResponse(isGranted: true, promised, record));
    }

    private RegisterUpdate<PeerResponse> DecideAccept(AcceptRequest request, Register register, StoredRecord? record)
    {
        if (FilterReapedValues(request.Key, request.Proposal.NewRecord, request.ReceiverClockReading) is null)
        {
            return new(register, StaleProposalFailure);
        }

        // Load the record that is checked for writes and deletes that the proposer missed. Merge in the key's in-memory tombstone from
        // TombstoneFences, because a tombstone that is being purged may already be gone from the store.
        var stored = (record?.Versions ?? DottedVersionVectorSet.Empty).Merge(fences.TombstoneOf(request.Key));
        if (request.Basis is { } basis && basis.HasMissedWritesIn(stored))
        {
            return new(register, new AcceptorResponse(IsGranted: false, register.PromisedBallot) { Versions = stored });
        }

        var accepted = register.Accept(request.Proposal);
        return new(accepted ?? register, new AcceptorResponse(IsGranted: accepted is not null, register.PromisedBallot));
    }

    private RegisterAndRecordUpdate<PeerResponse> DecideCommit(
        CommitRequest request, Register register, StoredRecord? record, long changedAtMs)
    {
        if (FilterReapedValues(request.Key, request.Proposal.NewRecord, request.ReceiverClockReading) is not { } change)
        {
            return new(register, record, StaleProposalFailure);
        }

        return new(
            register.Commit(request.Proposal.Id, request.Proposal.Receipts),
            LocalReplica.MergeIntoRecord(record, change, changedAtMs),
            new AcceptorResponse(IsGranted: true, register.PromisedBallot));
    }

    private static AcceptorResponse CreateResponse(bool isGranted, Register register, StoredRecord? record) =>
        new(isGranted, register.PromisedBallot) { Register = register, Versions = record?.Versions ?? DottedVersionVectorSet.Empty };

    /// <summary>
    /// Removes from a proposed record the values that were deleted and whose tombstone is being reaped, so that a delayed proposal cannot
    /// resurrect them (see <see cref="TombstoneFences"/>).
    /// </summary>
    /// <returns>The versions that may be stored; null if the request is so old that it could resurrect a deleted value.</returns>
    private DottedVersionVectorSet? FilterReapedValues(Key key, DottedVersionVectorSet change, ClockEcho echo) =>
        node.Clock.IsFresh(echo) ? fences.RemoveDeletedValues(key, change, echo) : null;

    private async Task<PeerResponse> HandleIfReplicaAsync(Key key, Func<ValueTask<PeerResponse>> handle)
    {
        var view = node.Members.Current;
        if (!view.IsReplica(node.SelfId, key))
        {
            return new PeerFailure(PeerFailureKind.Refused, $"{node.SelfId} is not a replica of the key.");
        }

        try
        {
            // Check whether the local copy of the partition is complete before handling the request. If a transfer completed it during the
            // request, the response could be marked complete although it lacks the transferred data.
            var isComplete = ledger.HasCompleteCopy(view, node.SelfId, view.Settings.Space.PartitionOf(key));
            var response = await handle();
            return response is AcceptorResponse registerResponse
                ? registerResponse with { HasCompletePartitionCopy = isComplete }
                : response;
        }
        catch (StoreException failure)
        {
            return LocalReplica.FailureOf(failure);
        }
    }
}
