using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The Paxos acceptor for the keys that this node replicates. It persists every promise and accept before it responds. Readers learn only
/// that a key has an accepted proposal (<see cref="PendingProposals"/>), and see its write once that is committed to the key's record.
/// </summary>
internal sealed class Acceptor(
    NodeContext node, TransferLedger ledger, LocalRecords records, RegisterStore registers, PendingProposals pending,
    TombstoneFences fences)
{
    /// <summary>The response to a proposal for which <see cref="HasSpaceForAsync"/> is false.</summary>
    internal static readonly PeerFailure NoSpaceFailure = new(PeerFailureKind.StoreFull, "The disk is full.");

    private static readonly PeerFailure StaleProposalFailure = new(PeerFailureKind.Stale, "The proposal arrived too late.");

    internal async Task<PeerResponse> HandleAsync(IAcceptorRequest request)
    {
        var key = request.Key;
        if (Admit(key) is not { } replica)
        {
            return new PeerFailure(PeerFailureKind.Refused, $"{node.SelfId} is not a replica of the key.");
        }

        try
        {
            return await (request switch
            {
                PrepareRequest prepare => PrepareAsync(prepare, replica),
                AcceptRequest accept => AcceptAsync(accept, replica),
                CommitRequest commit => CommitAsync(new(key, commit.Proposal.Id, commit.Proposal, commit.ReceiverClockReading), replica),
                CommitByIdRequest commit => CommitAsync(new(key, commit.Id, Sent: null, commit.ReceiverClockReading), replica),
                _ => throw new ArgumentException($"{request.GetType().Name} is not a Paxos request.", nameof(request)),
            });
        }
        catch (StoreException failure)
        {
            return LocalReplica.FailureOf(failure);
        }
    }

    /// <summary>
    /// Returns whether a new proposal with this record may be accepted. On a full disk, one with a value may not. Its commit would have to
    /// use the space that is reserved for deletes, and reads of the key wait for that commit.
    /// </summary>
    internal async ValueTask<bool> HasSpaceForAsync(DottedVersionVectorSet proposed) =>
        !proposed.IsLive || node.Disk.State != DiskState.Full || !await records.IsFullAsync();

    /// <summary>
    /// Handles Paxos phase 1, or a plain read if the request has no ballot. Returns the key's register, its record, and the requested
    /// receipts. Repeating a promise writes nothing.
    /// </summary>
    private async ValueTask<PeerResponse> PrepareAsync(PrepareRequest request, Replica replica)
    {
        // Read the register first, and only then the record and the receipts. A concurrent commit moves a proposal from the register
        // into the other two, so the opposite order could miss the proposal everywhere.
        var register = await registers.ReadAsync(request.Key, CancellationToken.None);
        var response = request.Ballot == Ballot.None || request.Ballot == register.PromisedBallot
            ? CreateReadResponse(request, replica, register, await records.ReadAsync(request.Key, CancellationToken.None))
            : await PromiseAsync(request, replica);
        if (request.RequestIds.IsEmpty || !response.IsGranted)
        {
            return response;
        }

        var receipts = await registers.Receipts.FindAsync(request.Key, request.RequestIds, CancellationToken.None);
        return response with { Receipts = receipts.Matches, HasReceipts = receipts.KeyHasAnyReceipt };
    }

    private ValueTask<AcceptorResponse> PromiseAsync(PrepareRequest request, Replica replica) =>
        registers.ChangeAsync(request.Key, (register, record) =>
        {
            var promised = register.Promise(request.Ballot);
            var response = CreateResponse(request.Key, replica, isGranted: promised is not null, promised ?? register, record);
            return new RegisterUpdate<AcceptorResponse>(promised ?? register, response);
        });

    /// <summary>
    /// Phase 2: persists a proposal unless a higher ballot is promised. It also rejects a proposal whose proposer missed an unconditional
    /// write or delete, and then returns the local record, so that the proposer can catch up.
    /// </summary>
    private async ValueTask<PeerResponse> AcceptAsync(AcceptRequest request, Replica replica)
    {
        if (request.Basis is not null && !await HasSpaceForAsync(request.Proposal.NewRecord))
        {
            return NoSpaceFailure;
        }

        var vote = await registers.ChangeAsync(request.Key, (register, record) => DecideAccept(request, replica, register, record));
        if (request.PeerCount > 0 && vote is AcceptorResponse { IsGranted: true })
        {
            registers.InProgress.AddVote(request.Key, new(request.Proposal.Id, request.PeerCount));
        }

        return vote;
    }

    /// <summary>Merges a chosen proposal into the key's record, and stores its receipts.</summary>
    private ValueTask<PeerResponse> CommitAsync(Commit commit, Replica replica)
    {
        var nowMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return registers.ChangeRegisterAndRecordAsync(
            commit.Key, (register, record) => DecideCommit(commit, nowMs, replica, register, record));
    }

    private RegisterUpdate<PeerResponse> DecideAccept(AcceptRequest request, Replica replica, Register register, StoredRecord? record)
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
            // A rejection lets the proposer abandon the proposal, and a vote lets readers trust it. So duplicates of a request must never
            // get both, in either order.
            if (register.Accepted?.Id == request.Proposal.Id)
            {
                return new(register, StaleProposalFailure);
            }

            fences.Prolong(request.Key);
            return new(register, CreateVote(replica, isGranted: false, register.PromisedBallot) with { Versions = stored });
        }

        // A new proposal implies its promise, because phase 1 may have asked only a majority. A repeated one has no basis that would
        // reveal a reaped delete, so it needs the promise; see Register.Accept.
        var promised = request.Basis is null ? register : register.WithPromise(request.Proposal.Id.Ballot);
        var accepted = promised.Accept(request.Proposal);
        return new(accepted ?? register, CreateVote(replica, isGranted: accepted is not null, promised.PromisedBallot));
    }

    private RegisterAndRecordUpdate<PeerResponse> DecideCommit(
        Commit commit, long nowMs, Replica replica, Register register, StoredRecord? record)
    {
        var promised = register.PromisedBallot;
        var proposal = commit.Sent ?? register.Accepted;
        if (proposal?.Id != commit.Id)
        {
            return new(register, record, CreateVote(replica, isGranted: register.LastCommittedProposalId == commit.Id, promised));
        }

        if (FilterReapedValues(commit.Key, proposal.NewRecord, commit.Echo) is not { } change)
        {
            return new(register, record, StaleProposalFailure);
        }

        return new(
            register.Commit(proposal.Id, proposal.ReceiptsToCommit),
            LocalReplica.MergeIntoRecord(record, change, nowMs),
            CreateVote(replica, isGranted: true, promised));
    }

    private static AcceptorResponse CreateVote(Replica replica, bool isGranted, Ballot promised) => new(isGranted, promised)
    {
        HasCompletePartitionCopy = replica.HasCompleteCopy,
        TracksPendingProposals = replica.TracksProposals,
    };

    private AcceptorResponse CreateReadResponse(PrepareRequest request, Replica replica, Register register, StoredRecord? record)
    {
        var isNeeded = record is not null && request.ProposerRecordSummary?.HasMissedWritesIn(record.Versions) != false;
        var response = CreateResponse(request.Key, replica, isGranted: true, register, isNeeded ? record : null);
        return register.Accepted is null ? response : response with { LastPeerVote = registers.InProgress.LastPeerVoteOf(request.Key) };
    }

    private AcceptorResponse CreateResponse(Key key, Replica replica, bool isGranted, Register register, StoredRecord? record) =>
        new(isGranted, register.PromisedBallot)
        {
            Register = register,
            Versions = record?.Versions ?? DottedVersionVectorSet.Empty,
            ReapedContext = fences.TombstoneOf(key) is { IsEmpty: false } reaped ? reaped.Context : null,
            HasCompletePartitionCopy = replica.HasCompleteCopy,
        };

    /// <summary>
    /// Removes from a proposed record the values that were deleted and whose tombstone is being reaped, so that a delayed proposal cannot
    /// resurrect them (see <see cref="TombstoneFences"/>).
    /// </summary>
    /// <returns>The versions that may be stored; null if the request is so old that it could resurrect a deleted value.</returns>
    private DottedVersionVectorSet? FilterReapedValues(Key key, DottedVersionVectorSet change, ClockEcho echo) =>
        node.Clock.IsFresh(echo) ? fences.RemoveDeletedValues(key, change, echo) : null;

    /// <summary>
    /// Describes this node's copy of a key's partition; null if it is not a replica. Call it before handling a request. If a transfer
    /// completed the copy in the meantime, the response would be marked complete although it lacks the transferred data.
    /// </summary>
    private Replica? Admit(Key key)
    {
        var view = node.Members.Current;
        var partition = view.Settings.Space.PartitionOf(key);
        return view.IsReplica(node.SelfId, partition)
            ? new(ledger.HasCompleteCopy(view, node.SelfId, partition), pending.IsTracking(partition))
            : null;
    }

    private readonly record struct Replica(bool HasCompleteCopy, bool TracksProposals);

    private readonly record struct Commit(Key Key, ProposalId Id, Proposal? Sent, ClockEcho Echo);
}
