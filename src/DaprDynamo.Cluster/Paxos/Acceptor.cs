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
/// The Paxos acceptor for the keys that this node replicates. It handles a message as one unit: one pass over the requests, one change of
/// the store, and one response, which leaves only when every vote in it is durable. Readers learn only that a key has an accepted proposal
/// (<see cref="PendingProposals"/>), and see its write once that is committed to the key's record.
/// </summary>
internal sealed class Acceptor(NodeContext node, LocalRecords records, RegisterStore registers, PendingProposals pending, VoteMonitor votes)
{
    /// <summary>
    /// The response to a new value on a full disk. Its commit would have to use the space that is reserved for deletes, and reads of the
    /// key wait for that commit.
    /// </summary>
    internal static readonly PeerFailure NoSpaceFailure = new(PeerFailureKind.StoreFull, "The disk is full.");

    private static readonly PeerFailure StaleProposalFailure = new(PeerFailureKind.Stale, "The proposal arrived too late.");

    /// <summary>How long finished responses wait for keys that are read from the disk. The sender then repeats those requests.</summary>
    private static readonly TimeSpan MaxWaitForDiskReads = TimeSpan.FromMilliseconds(20);

    /// <param name="message">An <see cref="IAcceptorRequest"/>, or a <see cref="RequestBundle"/> of them.</param>
    internal async Task<PeerResponse> HandleAsync(PeerRequest message)
    {
        var responses = new PeerResponse?[(message as RequestBundle)?.Requests.Length ?? 1];
        var (changes, diskReads) = Begin(message, responses, await IsDiskFullAsync());
        if (changes is not null)
        {
            var isListed = votes.Begin(message);
            try
            {
                await registers.ChangeAllAsync(changes);
            }
            finally
            {
                votes.End(message, isListed);
            }

            foreach (var change in changes)
            {
                AddIfPending(ref diskReads, RespondAsync(change, responses));
            }
        }

        if (diskReads is not null)
        {
            await WaitForDiskReadsAsync(diskReads, hasOtherResponses: diskReads.Count < responses.Length);
        }

        return message is RequestBundle ? ResponseBundle.Of(responses, node.Options.Capacity.MaxBundleResponseSizeBytes) : responses[0]!;
    }

    internal ValueTask<bool> IsDiskFullAsync() => node.Disk.State == DiskState.Full ? records.IsFullAsync() : new(false);

    private static void AddIfPending(ref List<Task>? tasks, Task task)
    {
        if (!task.IsCompletedSuccessfully)
        {
            tasks ??= [];
            tasks.Add(task);
        }
    }

    private static AcceptorResponse CreateVote(Replica replica, bool isGranted, Ballot promised) => new(isGranted, promised)
    {
        HasCompletePartitionCopy = replica.HasCompleteCopy,
        TracksPendingProposals = replica.TracksProposals,
    };

    /// <summary>Responds to the requests that need only memory.</summary>
    /// <returns>The work for the others; null for none of a kind.</returns>
    private (Change[]? Changes, List<Task>? DiskReads) Begin(PeerRequest message, PeerResponse?[] responses, bool isDiskFull)
    {
        Change[]? changes = null;
        List<Task>? diskReads = null;
        var changeCount = 0;
        for (var i = 0; i < responses.Length; i++)
        {
            var request = (IAcceptorRequest)((message as RequestBundle)?.Requests[i] ?? message);
            var replica = Admit(request.Key);
            var answering = RespondWithoutChangeAsync(request, replica, isDiskFull);
            if (!answering.IsCompletedSuccessfully)
            {
                AddIfPending(ref diskReads, FinishAloneAsync(answering, new(this, registers, request, replica, i), responses));
                continue;
            }

            responses[i] = answering.Result;
            if (responses[i] is null)
            {
                changes ??= new Change[responses.Length - i];
                changes[changeCount] = new(this, registers, request, replica, i);
                changeCount++;
            }
        }

        return (changes?.Length > changeCount ? changes[..changeCount] : changes, diskReads);
    }

    /// <returns>Null if the request needs a <see cref="Change"/>.</returns>
    private ValueTask<PeerResponse?> RespondWithoutChangeAsync(IAcceptorRequest request, Replica replica, bool isDiskFull) => request switch
    {
        _ when !replica.IsReplica => new(new PeerFailure(PeerFailureKind.Refused, $"{node.SelfId} is not a replica of the key.")),
        PrepareRequest prepare => ReadAsync(prepare, replica),
        AcceptRequest { Basis: not null, Proposal.NewRecord.IsLive: true } when isDiskFull => new(NoSpaceFailure),
        DirectWriteRequest { Versions.IsLive: true } when isDiskFull => new(NoSpaceFailure),
        _ => default,
    };

    /// <summary>Returns a key's register, record and receipts for a plain read, or for a ballot that is already promised.</summary>
    /// <returns>Null if the ballot must be promised first.</returns>
    private async ValueTask<PeerResponse?> ReadAsync(PrepareRequest request, Replica replica)
    {
        try
        {
            // Read the register first, and only then the record and the receipts. A concurrent commit moves a proposal from the register
            // into the other two, so the opposite order could miss the proposal everywhere.
            var register = await registers.ReadAsync(request.Key, CancellationToken.None);
            var stored = await records.ReadUpToAsync(request.Key, request.EffectiveMaxRecordSizeBytes, CancellationToken.None);
            var sizeBytes = Math.Max(stored.SizeBytes, register.Accepted?.SizeBytes ?? 0);
            if (sizeBytes > request.EffectiveMaxRecordSizeBytes)
            {
                return new RecordTooLarge(sizeBytes);
            }

            if (request.Ballot != Ballot.None && request.Ballot != register.PromisedBallot)
            {
                return null;
            }

            var isNeeded = stored.Record is { } record && request.ProposerRecordSummary?.HasMissedWritesIn(record.Versions) != false;
            var response = CreateResponse(replica, isGranted: true, register, isNeeded ? stored.Record : null);
            if (register.Accepted is not null)
            {
                response = response with { LastPeerVote = registers.InProgress.LastPeerVoteOf(request.Key) };
            }

            return await AddReceiptsAsync(request, response);
        }
        catch (StoreException failure)
        {
            return LocalReplica.FailureOf(failure);
        }
    }

    private async ValueTask<PeerResponse> AddReceiptsAsync(PrepareRequest request, AcceptorResponse response)
    {
        if (request.RequestIds.IsEmpty || !response.IsGranted)
        {
            return response;
        }

        try
        {
            var receipts = await registers.Receipts.FindAsync(request.Key, request.RequestIds, CancellationToken.None);
            return response with { Receipts = receipts.Matches, HasReceipts = receipts.KeyHasAnyReceipt };
        }
        catch (StoreException failure)
        {
            return LocalReplica.FailureOf(failure);
        }
    }

    /// <summary>Completes a request that waits for the disk apart from its message, so that it delays no other request's change.</summary>
    private async Task FinishAloneAsync(ValueTask<PeerResponse?> answering, Change change, PeerResponse?[] responses)
    {
        responses[change.Index] = await answering;
        if (responses[change.Index] is null)
        {
            await registers.ChangeAllAsync([change]);
            await RespondAsync(change, responses);
        }
    }

    private async Task WaitForDiskReadsAsync(List<Task> reads, bool hasOtherResponses)
    {
        if (!hasOtherResponses)
        {
            await await Task.WhenAny(reads);
        }

        var all = Task.WhenAll(reads);
        await ResponseSignal.WaitForAsync(all, Deadline.After(MaxWaitForDiskReads, node.Time), node.TimeoutTimer);
        await (all.IsCompleted ? all : Task.CompletedTask);
    }

    /// <summary>Sets the response to a finished change. Only a promise may still wait, for receipts on the disk.</summary>
    private async Task RespondAsync(Change change, PeerResponse?[] responses)
    {
        var response = change.Failure is { } failure ? LocalReplica.FailureOf(failure) : change.Response!;

        // An incomplete copy may lack a later promise, so its vote must not count once the copy is complete.
        var isVote = response is AcceptorResponse { IsGranted: true, HasCompletePartitionCopy: true };
        if (isVote && change.Request is AcceptRequest { PeerCount: > 0 } accept)
        {
            registers.InProgress.AddVote(accept.Key, new(accept.Proposal.Id, accept.PeerCount));
        }

        responses[change.Index] = change.Request is PrepareRequest prepare && response is AcceptorResponse promise
            ? await AddReceiptsAsync(prepare, promise)
            : response;
    }

    private Outcome Decide(IAcceptorRequest request, Replica replica, Register register, StoredRecord? record) => request switch
    {
        PrepareRequest prepare => Promise(prepare, replica, register, record),
        AcceptRequest accept => AcceptAfterPredecessor(accept, replica, register, record),
        CommitRequest commit => Commit(commit.Proposal, commit.ReceiverClockReading, replica, register, record),
        CommitByIdRequest commit when register.Accepted?.Id == commit.Id =>
            Commit(register.Accepted, commit.ReceiverClockReading, replica, register, record),
        CommitByIdRequest commit =>
            new(register, record, CreateVote(replica, isGranted: register.LastCommittedProposalId == commit.Id, register.PromisedBallot)),
        DirectWriteRequest write => WriteDirectly(write, replica, register, record),
        _ => throw new ArgumentException($"{request.GetType().Name} is not a Paxos request.", nameof(request)),
    };

    /// <summary>Phase 1: promises a ballot, unless a higher one is promised.</summary>
    private static Outcome Promise(PrepareRequest request, Replica replica, Register register, StoredRecord? record)
    {
        var promised = register.Promise(request.Ballot);
        var response = CreateResponse(replica, isGranted: promised is not null, promised ?? register, record);
        return new(promised ?? register, record, response);
    }

    private Outcome AcceptAfterPredecessor(AcceptRequest request, Replica replica, Register register, StoredRecord? record)
    {
        if (register.Accepted is { } previous && previous.Id == request.Predecessor)
        {
            (register, record, _) = Commit(previous, request.ReceiverClockReading, replica, register, record);
        }

        return register.LastCommittedProposalId < request.Predecessor
            ? new(register, record, StaleProposalFailure)
            : Accept(request, replica, register, record);
    }

    /// <summary>
    /// Phase 2: persists a proposal unless a higher ballot is promised. It also rejects a proposal whose proposer missed an unconditional
    /// write or delete, and then returns the local record, so that the proposer can catch up.
    /// </summary>
    private Outcome Accept(AcceptRequest request, Replica replica, Register register, StoredRecord? record)
    {
        if (!node.Clock.IsFresh(request.ReceiverClockReading))
        {
            return new(register, record, StaleProposalFailure);
        }

        var stored = record?.Versions ?? DottedVersionVectorSet.Empty;
        if (request.Basis is { } basis && basis.HasMissedWritesIn(stored))
        {
            // A rejection lets the proposer abandon the proposal, and a vote lets readers trust it. So duplicates of a request must never
            // get both, in either order.
            if (register.Accepted?.Id == request.Proposal.Id)
            {
                return new(register, record, StaleProposalFailure);
            }

            // The record is the only reason to reject a duplicate too. Keep it from being reaped until the duplicate is too old.
            using var rejection = record is { NeedsReaping: true } ? records.RecentChanges.Begin(request.Key) : default;
            return new(register, record, CreateVote(replica, isGranted: false, register.PromisedBallot) with { Versions = stored });
        }

        // A new proposal implies its promise, because phase 1 may have asked only a majority. A repeated one has no basis that would
        // reveal a reaped delete, so it needs the promise; see Register.Accept.
        var promised = request.Basis is null ? register : register.WithPromise(request.Proposal.Id.Ballot);
        var accepted = promised.Accept(request.Proposal);
        return new(accepted ?? register, record, CreateVote(replica, isGranted: accepted is not null, promised.PromisedBallot));
    }

    /// <summary>
    /// Merges a chosen proposal into the key's record, stores its receipts, and clears it from the register. That is one transaction, so an
    /// acceptor that has accepted the proposal always holds it, either in the register or in the record.
    /// </summary>
    private Outcome Commit(Proposal proposal, ClockEcho echo, Replica replica, Register register, StoredRecord? record) =>
        node.Clock.IsFresh(echo)
            ? new(
                register.Commit(proposal.Id, proposal.ReceiptsToCommit),
                LocalReplica.MergeIntoRecord(record, proposal.NewRecord, node.Time.GetUtcNow().ToUnixTimeMilliseconds()),
                CreateVote(replica, isGranted: true, register.PromisedBallot))
            : new(register, record, StaleProposalFailure);

    private Outcome WriteDirectly(DirectWriteRequest request, Replica replica, Register register, StoredRecord? record) =>
        node.Clock.IsFresh(request.ReceiverClockReading)
            ? new(
                register,
                LocalReplica.MergeIntoRecord(record, request.Versions, node.Time.GetUtcNow().ToUnixTimeMilliseconds()),
                CreateVote(replica, isGranted: register.IsUnused, register.PromisedBallot))
            : new(register, record, StaleProposalFailure);

    private static AcceptorResponse CreateResponse(Replica replica, bool isGranted, Register register, StoredRecord? record) =>
        new(isGranted, register.PromisedBallot)
        {
            Register = register,
            Versions = record?.Versions ?? DottedVersionVectorSet.Empty,
            HasCompletePartitionCopy = replica.HasCompleteCopy,
        };

    /// <summary>
    /// Describes this node's copy of a key's partition. Call it before handling a request. If a transfer completed the copy in the
    /// meantime, the response would be marked complete although it lacks the transferred data.
    /// </summary>
    private Replica Admit(Key key)
    {
        var view = node.Members.Current;
        var partition = view.Settings.Space.PartitionOf(key);
        return view.IsReplica(node.SelfId, partition)
            ? new(IsReplica: true, node.Recovery.MayVote(view, partition), pending.IsTracking(partition))
            : default;
    }

    private readonly record struct Replica(bool IsReplica, bool HasCompleteCopy, bool TracksProposals);

    private readonly record struct Outcome(Register Register, StoredRecord? Record, PeerResponse Response);

    /// <param name="index">The request's position in its message.</param>
    private sealed class Change(Acceptor acceptor, RegisterStore registers, IAcceptorRequest request, Replica replica, int index)
        : RegisterTransaction(registers, request.Key)
    {
        internal IAcceptorRequest Request => request;

        internal int Index => index;

        internal PeerResponse? Response { get; private set; }

        protected override (Register, StoredRecord?) Decide(Register register, StoredRecord? record)
        {
            var outcome = acceptor.Decide(request, replica, register, record);
            Response = outcome.Response;
            return (outcome.Register, outcome.Record);
        }
    }
}
