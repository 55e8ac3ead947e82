using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>A proposal that a majority has accepted, and the round in which they did.</summary>
internal sealed record ChosenProposal(Proposal Proposal, AcceptorRound Acceptors);

/// <summary>Runs the Paxos rounds for one batch, and collects what the acceptors report. It knows nothing about clients.</summary>
internal sealed class PaxosSession(
    NodeContext node, LocalReplica local, AcceptorClient acceptors, EpochSource epochs, ClusterView view, Key key, ProposerState state)
{
    /// <summary>A chosen proposal is committed even if the clients' deadline has passed.</summary>
    private static readonly TimeSpan MinCommitTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long phase 1 waits for the last acceptors after finding an in-progress proposal.</summary>
    private static readonly TimeSpan MaxWaitForAll = TimeSpan.FromMilliseconds(100);

    private readonly KnownReceipts _receipts = new();
    private RoundContext _context = new(view, key, KnownSince: 0, Deadline.Never, Trace: null);
    private bool _hasLookedUpReceipts;
    private DottedVersionVectorSet? _storedOnMajority;

    // A tombstone that is being reaped: acceptors still check proposals against it, but the local record no longer merges it.
    private DottedVersionVectorSet _reapedTombstone = DottedVersionVectorSet.Empty;

    /// <summary>The key's record, merged from all replicas that were read in this attempt.</summary>
    internal DottedVersionVectorSet Known { get; private set; } = DottedVersionVectorSet.Empty;

    /// <summary>Whether <see cref="Known"/> includes the records of a majority.</summary>
    internal bool HasReadMajority { get; private set; }

    /// <summary>How many rounds have failed for a reason other than a competing proposer.</summary>
    internal int Failures { get; private set; }

    internal Actor Actor => new(node.SelfId, local.Records.Generation, state.Leadership?.ActorEpoch ?? 0);

    internal Receipt? FindReceipt(ulong requestId) => _receipts.Find(requestId);

    /// <summary>Starts from the local record. What an earlier attempt has read is discarded, because replicas reject old data.</summary>
    internal async Task BeginAttemptAsync(ImmutableArray<ulong> requestIds, Deadline deadline, OperationTrace? trace)
    {
        _context = new(view, key, node.Time.GetTimestamp(), deadline, trace);
        _receipts.RequestIds = requestIds;
        HasReadMajority = false;
        var stored = await local.Records.ReadAsync(key, CancellationToken.None);
        Known = (stored?.Versions ?? DottedVersionVectorSet.Empty).Merge(_reapedTombstone);
    }

    /// <summary>A linearizable read: reads from a majority, and makes sure that a majority stores the result.</summary>
    /// <returns>The round whose grants are that majority; null if too few responded, or a proposal is needed first.</returns>
    internal async Task<AcceptorRound?> ReadAndWriteBackAsync()
    {
        var read = acceptors.Prepare(_context, new PrepareRequest(key, Ballot.None) { RequestIds = _receipts.RequestIds });
        var hasMajority = await WaitForMajorityAsync(read);
        if (!hasMajority)
        {
            return null;
        }

        var joined = Learn(read);
        if (joined.Accepted is not null || MayHaveActiveRival(joined))
        {
            state.OnProposalDiscovered();
            return null;
        }

        if (!HasKnown(read, node.SelfId))
        {
            // The next proposal would be based on a local record that lacks what this read returns.
            state.Resign();
        }

        var stored = IsKnownOnMajority(read) ? read : WriteBack(read);
        var isStored = await WaitForMajorityAsync(stored);
        _storedOnMajority = isStored ? Known : null;
        return isStored ? stored : null;
    }

    /// <summary>Sends <see cref="Known"/> to the replicas that did not report it in a read.</summary>
    internal AcceptorRound WriteBack(AcceptorRound read) => acceptors.Merge(_context, Known, nodeId => HasKnown(read, nodeId));

    /// <summary>
    /// When phase 1 is skipped, obtains what it would have returned: the receipts of the batch's requests and, for conditions, proof that
    /// a majority stores nothing newer than <see cref="Known"/>. The check in phase 2 is too late for conditions: a proposal that even one
    /// acceptor has accepted can be recovered.
    /// </summary>
    /// <param name="hasConditions">Whether any operation of the batch has a condition.</param>
    /// <returns>False if too few replicas responded, or the local record was behind.</returns>
    internal async Task<bool> CatchUpAsync(bool hasConditions)
    {
        var needsMajority = hasConditions && !HasReadMajority;
        var needsReceipts = !_hasLookedUpReceipts && !_receipts.RequestIds.IsEmpty;
        if (needsMajority || (needsReceipts && !HasAllReceipts()))
        {
            return await CheckBasisAsync();
        }

        if (needsReceipts)
        {
            var found = await local.Registers.Receipts.FindAsync(key, _receipts.RequestIds, CancellationToken.None);
            _receipts.Add(found.Matches);
            _hasLookedUpReceipts = true;
        }

        return true;
    }

    /// <summary>Runs phase 1, then completes any proposal that an earlier proposer left in progress.</summary>
    /// <returns>Whether this node may now propose.</returns>
    /// <exception cref="StoreFullException">This node cannot persist its own promise. Another replica may be able to propose.</exception>
    internal async Task<bool> PrepareAsync()
    {
        await epochs.EnsureAvailableAsync();
        var ballot = await NextBallotAsync();
        var promises = acceptors.Prepare(_context, new PrepareRequest(key, ballot) { RequestIds = _receipts.RequestIds }, epochs.Take);
        var isPromised = await promises.WaitForMajorityAsync(_context.Deadline);
        var rival = promises.HighestRejectingBallot;
        state.OnRivalSeen(rival);
        var ownResponse = await promises.ResponseOfAsync(node.SelfId);
        if (ownResponse is PeerFailure { Kind: PeerFailureKind.StoreFull } full)
        {
            throw new StoreFullException(full.Detail);
        }

        if (!isPromised || ownResponse is not RegisterAnswer { IsGranted: true } own)
        {
            Failures += rival > ballot ? 0 : 1;
            return false;
        }

        if (promises.Grants.Any(static grant => grant.Register.Accepted is not null))
        {
            // Each further response can prove that the proposal was not chosen.
            await promises.WaitForQuorumAsync(int.MaxValue, _context.Deadline.Or(Deadline.After(MaxWaitForAll, node.Time)));
        }

        var joined = Learn(promises);
        if (joined.Accepted is not null)
        {
            state.OnProposalDiscovered();
        }

        // Later batches start from the local record, and no acceptor may object if they lack what only a minority has reported.
        var isStoredLocally = own.Versions.Equals(Known) || await MergeLocallyAsync(Known);
        if (!isStoredLocally)
        {
            Failures++;
            return false;
        }

        _storedOnMajority = IsKnownOnMajority(promises) ? Known : _storedOnMajority;
        state.OnPrepared(LeadershipOf(ballot, own.Register.Epoch, joined, promises));
        var inProgress = InProgressProposal.Find(promises.Groups, promises.RegisterOf);
        return inProgress is null || await CompleteAsync(inProgress);
    }

    /// <summary>
    /// Runs phase 2 for a plan. The record is left out if a majority already stores it, so a rejection rewrites no value.
    /// </summary>
    /// <returns>Null if the proposal is not known to be chosen.</returns>
    internal Task<ChosenProposal?> AcceptAsync(ProposalPlan plan)
    {
        var isUnchanged = !plan.ReportsWrites && plan.Change.Equals(_storedOnMajority);
        return AcceptAsync(isUnchanged ? DottedVersionVectorSet.Empty : plan.Change, plan.Receipts, ProposalBasis.Of(plan.Known));
    }

    /// <summary>Tells the replicas that a proposal is chosen.</summary>
    /// <returns>The round, once a majority has committed; null if too few have.</returns>
    internal async Task<AcceptorRound?> CommitAsync(Proposal proposal)
    {
        var deadline = new Deadline(Math.Max(_context.Deadline.Timestamp, Deadline.After(MinCommitTimeout, node.Time).Timestamp));
        var commits = acceptors.Commit(_context with { Deadline = deadline }, proposal);
        var isOnMajority = await commits.WaitForMajorityAsync(deadline);
        var ownResponse = await commits.ResponseOfAsync(node.SelfId);
        Known = Known.Merge(proposal.Change);
        _receipts.Add(proposal.Receipts);
        if (!isOnMajority)
        {
            state.Resign();
            return null;
        }

        state.OnCommitted(isCommittedLocally: ownResponse is RegisterAnswer { IsGranted: true });
        return commits;
    }

    /// <summary>The proposal may already be chosen, so it is proposed unchanged, whatever has been written since.</summary>
    private async Task<bool> CompleteAsync(Proposal inProgress)
    {
        var chosen = await AcceptAsync(inProgress.Change, inProgress.Receipts, basis: null);
        var committed = chosen is null ? null : await CommitAsync(chosen.Proposal);
        return committed is not null && state.Leadership is not null;
    }

    private async Task<ChosenProposal?> AcceptAsync(
        DottedVersionVectorSet change, ImmutableArray<Receipt> receipts, ProposalBasis? basis)
    {
        var inherited = state.Leadership!.InheritedReceipts;
        var proposal = new Proposal(state.OnProposing(), change, inherited.IsEmpty ? receipts : [.. inherited.Union(receipts)]);
        var accepts = acceptors.Accept(_context, new(key, proposal, basis, Echo: default));
        var isChosen = await accepts.WaitForMajorityAsync(_context.Deadline);
        if (isChosen)
        {
            return new(proposal, accepts);
        }

        // Acceptors also reject a proposal that misses an unconditional write or delete. After merging that, the ballot is still good.
        var rival = accepts.HighestRejectingBallot;
        state.OnRivalSeen(rival);
        var hasCaughtUp = rival <= proposal.Id.Ballot && await MergeMissedAsync(accepts);
        if (!hasCaughtUp)
        {
            state.Resign();
        }

        return null;
    }

    /// <summary>A read of a majority that transfers the record only from replicas that are ahead.</summary>
    private async Task<bool> CheckBasisAsync()
    {
        var basis = ProposalBasis.Of(Known);
        var check = acceptors.Prepare(_context, new(key, Ballot.None) { RequestIds = _receipts.RequestIds, Basis = basis });
        var hasMajority = await WaitForMajorityAsync(check);
        if (!hasMajority)
        {
            return false;
        }

        LearnReceipts(check);
        if (!check.Grants.Any(grant => basis.Misses(grant.Versions)))
        {
            return true;
        }

        var hasCaughtUp = await MergeMissedAsync(check);
        Failures += hasCaughtUp ? 0 : 1;
        return false;
    }

    /// <summary>Stores the records that acceptors returned, so that the next attempt starts from them.</summary>
    /// <returns>False if there were none, or they could not be stored.</returns>
    private async Task<bool> MergeMissedAsync(AcceptorRound round)
    {
        var missed = round.Responses.Aggregate(DottedVersionVectorSet.Empty, static (all, response) => all.Merge(response.Versions));
        _reapedTombstone = missed.IsTombstone ? _reapedTombstone.Merge(missed) : _reapedTombstone;
        return !missed.IsEmpty && await MergeLocallyAsync(missed);
    }

    /// <summary>With a member of release 0.2.0, registers retain receipts for longer than the local receipt store does.</summary>
    private bool HasAllReceipts()
    {
        var leadership = state.Leadership!;
        var haveOlderExpired = node.Time.GetElapsedTime(leadership.PreparedAt).TotalMilliseconds > node.Options.Paxos.ReceiptRetentionMs;
        return view.AllKnow(Feature.Receipts) && (!leadership.MayLackReceipts || haveOlderExpired);
    }

    /// <summary>
    /// Picks a ballot above all known ones. Its range of dots must also be above the counters that release 0.2.0 has used.
    /// </summary>
    private async Task<Ballot> NextBallotAsync()
    {
        var own = await local.Registers.ReadAsync(key, CancellationToken.None);
        var usedByDots = Known.Context.CounterOf(Actor with { Epoch = own.Epoch }) / node.Options.Paxos.DotsPerBallot;
        return new(Math.Max(Math.Max(own.Promised.Number, state.HighestRivalNumber), usedByDots) + 1, node.DrawProposerId());
    }

    private Leadership LeadershipOf(Ballot ballot, ulong actorEpoch, Register joined, AcceptorRound promises)
    {
        var dots = node.Options.Paxos.DotsPerBallot;
        var lastCounter = checked(ballot.Number * dots);
        return new(view.Epoch, new(ballot, Step: 0), actorEpoch, lastCounter, lastCounter + dots - 1, node.Time.GetTimestamp())
        {
            InheritedReceipts = KnownReceipts.MissingOnMajority(joined, promises),
            MayLackReceipts = _receipts.RequestIds.IsEmpty || KnownReceipts.AreAnyIn(promises),
        };
    }

    /// <summary>
    /// Whether another proposer may still use an earlier ballot without knowing what this read returns. One replica that also lacks it
    /// could accept that proposal, which would then count as in progress. Committing anything with a higher ballot rules this out.
    /// </summary>
    private bool MayHaveActiveRival(Register joined)
    {
        var isUnused = joined.Promised == Ballot.None || (joined.Promised.IsLast && joined.Committed == ProposalId.None);
        var isOwnAndCommitted = node.HasDrawn(joined.Promised.ProposerId) && joined.Committed.Ballot == joined.Promised;
        return !isUnused && !isOwnAndCommitted;
    }

    /// <summary>Merges the records and receipts of a majority's responses.</summary>
    /// <returns>Their joined registers.</returns>
    private Register Learn(AcceptorRound round)
    {
        Known = round.Grants.Aggregate(Known, static (all, grant) => all.Merge(grant.Versions));
        HasReadMajority = true;
        LearnReceipts(round);
        return round.Grants.Aggregate(Register.Empty, static (all, grant) => all.Join(grant.Register));
    }

    private void LearnReceipts(AcceptorRound round)
    {
        if (_receipts.RequestIds.IsEmpty)
        {
            return;
        }

        _receipts.Add(round);
        _hasLookedUpReceipts = true;
        if (!KnownReceipts.AreAnyIn(round))
        {
            state.OnNoReceiptsFound();
        }
    }

    private async Task<bool> WaitForMajorityAsync(AcceptorRound round)
    {
        var hasMajority = await round.WaitForMajorityAsync(_context.Deadline);
        Failures += hasMajority ? 0 : 1;
        return hasMajority;
    }

    private async Task<bool> MergeLocallyAsync(DottedVersionVectorSet versions) =>
        await local.MergeAsync(key, versions, node.Clock.At(_context.KnownSince)) is ReplicaMerged;

    private bool HasKnown(AcceptorRound round, string nodeId) => round.ResponseOf(nodeId)?.Versions.Equals(Known) == true;

    private bool IsKnownOnMajority(AcceptorRound round) =>
        Majority.IsReachedBy(round.Groups, nodeId => round.GrantOf(nodeId) is not null && HasKnown(round, nodeId));
}
