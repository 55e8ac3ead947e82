using System.Collections.Immutable;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>Injects a <see cref="InjectedBug"/> by altering how a node handles its peers' requests.</summary>
internal sealed class FaultyRequestHandler(StorageNode node, SimulatedDisk disk, TimeProvider time, InjectedBug bug) : IPeerRequestHandler
{
    public async Task<PeerResponse> HandleAsync(
        PeerRequest request, Deadline deadline, CancellationToken cancellationToken) => (bug, request) switch
        {
            (_, RequestBundle { Requests: [IAcceptorRequest, ..] } bundle) =>
                await bundle.HandleEachAsync(part => HandleAsync(part, deadline, cancellationToken)),
            (InjectedBug.ConfirmsTombstonesUnseen, ConfirmTombstones confirm) =>
                new TombstonesConfirmed([.. confirm.Tombstones.Select(_ => TombstoneVerdict.Confirmed)]),
            (InjectedBug.ReapsTombstonesAtOnce, ConfirmTombstones confirm) =>
                await ReapImmediatelyAsync(confirm, deadline, cancellationToken),
            (InjectedBug.SkipsRepairs, MergeReplica { Cause: not MergeCause.Write }) => ReplicaMerged.Instance,
            (InjectedBug.TakesOldRecords, MergeReplica merge) =>
                await node.HandleAsync(merge with { ReceiverClockReading = await NowAsync(deadline) }, deadline, cancellationToken),
            (InjectedBug.TakesOldRecords, StoreHint hint) =>
                await node.HandleAsync(hint with { ReceiverClockReading = await NowAsync(deadline) }, deadline, cancellationToken),
            (InjectedBug.HandsHintsToOldOwnersOnly, MergeReplica { Cause: MergeCause.Handoff } merge) when !IsServing(merge.Key) =>
                ReplicaMerged.Instance,
            (InjectedBug.WritesToOldOwnersOnly, MergeReplica { Cause: MergeCause.Write } merge) when !IsServing(merge.Key) =>
                ReplicaMerged.Instance,
            (InjectedBug.AgreesToEveryChange, PrepareChange) => new ChangePrepared(null),
            (InjectedBug.TakesStaleEpochs, _) when request.Ring.Epoch < node.Membership.Current.RingEpoch =>
                await node.HandleAsync(request with { Ring = node.Membership.Current.RingStep }, deadline, cancellationToken),
            (InjectedBug.ComparesRingsByEpoch, _) => await node.HandleAsync(RelateByEpoch(request), deadline, cancellationToken),
            (InjectedBug.OverlooksThatItsDiskIsOlder, SyncMembers sync) => await node.HandleAsync(
                sync with
                {
                    Versions = sync.Versions.RemoveAll(version => version.NodeId == node.Membership.SelfId),
                    Records = sync.Records.RemoveAll(record => record.NodeId == node.Membership.SelfId),
                },
                deadline,
                cancellationToken),
            (InjectedBug.TakesReturnsForNewer, SyncMembers sync) =>
                await node.HandleAsync(
                    sync with { Records = FaultyGossip.WithoutRemovals(sync.Records, node.Membership.Current) }, deadline,
                    cancellationToken),
            (InjectedBug.AcceptsRecordsFromBeforeCutoff, ConfirmTombstones confirm) =>
                new TombstonesConfirmed(TombstoneVerdictsFromDisk(confirm)),
            (InjectedBug.RevivesRemovedMembers, SyncMembers sync) => FaultyGossip.RequestRemovedMembers(
                await node.HandleAsync(
                    sync with { Records = FaultyGossip.WithRemovedRevived(sync.Records, node.Membership.Current) },
                    deadline,
                    cancellationToken),
                sync,
                node.Membership.Current),
            (InjectedBug.AcceptsEveryProposal, AcceptRequest accept) => await AcceptAsync(accept, deadline, cancellationToken),
            (InjectedBug.ShowsUndecidedWrites, AcceptRequest accept) => await AcceptAndExposeAsync(accept, deadline, cancellationToken),
            (InjectedBug.SkipsKeysWhileTheRingChanges, ListKeys) when node.Membership.Current.Ring.IsChanging =>
                OmitKeys(await node.HandleAsync(request, deadline, cancellationToken)),
            (InjectedBug.IgnoresUnconditionalDeletes, PrepareRequest { ProposerRecordSummary: { } basis } read) =>
                await node.HandleAsync(read with { ProposerRecordSummary = basis with { ValueDots = null } }, deadline, cancellationToken),
            (InjectedBug.IgnoresUnconditionalDeletes, AcceptRequest { Basis: { } basis } accept) =>
                await node.HandleAsync(accept with { Basis = basis with { ValueDots = null } }, deadline, cancellationToken),
            (InjectedBug.ReadsMarkAfterRecord, ReadReplica) => await ReadMarkLaterAsync(request, deadline, cancellationToken),
            (InjectedBug.ClearsMarkWithoutValue, CommitByIdRequest commit) => await node.HandleAsync(
                new CommitRequest(commit.Key, new(commit.Id, DottedVersionVectorSet.Empty, []), commit.ReceiverClockReading)
                { Ring = commit.Ring },
                deadline,
                cancellationToken),
            (InjectedBug.RespondsEarlyAboveMajority, CoordinateOperation { Operation: WriteKey { IsLinearizable: true } write } sent) =>
                await node.HandleAsync(sent with { Operation = write with { Quorum = 2 } }, deadline, cancellationToken),
            (InjectedBug.ReusesStepsAfterEviction, AcceptRequest accept)
                when StoredPages.RegisterOf(disk.DurableStore, accept.Key).LastCommittedProposalId.Ballot == accept.Proposal.Id.Ballot =>
                new AcceptorResponse(IsGranted: true, accept.Proposal.Id.Ballot)
                {
                    HasCompletePartitionCopy = true,
                    TracksPendingProposals = true,
                },
            (InjectedBug.LetsGoAtSwitch, _) => await DropPartitionsAndHandleAsync(request, deadline, cancellationToken),
            _ => AlterResponse(request, await node.HandleAsync(request, deadline, cancellationToken)),
        };

    /// <summary>Links the request's ring to this node's if their epochs are equal or adjacent, whatever their digests are.</summary>
    private PeerRequest RelateByEpoch(PeerRequest request)
    {
        var own = node.Membership.Current.RingStep;
        var ring = (long)(request.Ring.Epoch - own.Epoch) switch
        {
            -1 => request.Ring with { EndDigest = own.Digest },
            0 => own,
            1 => request.Ring with { PreviousDigest = own.Digest },
            _ => request.Ring,
        };
        return request is RequestBundle bundle
            ? bundle with { Requests = [.. bundle.Requests.Select(RelateByEpoch)] }
            : request with { Ring = ring };
    }

    /// <summary>Injects the bugs that let the engine handle a request correctly, and then falsify its response.</summary>
    private PeerResponse AlterResponse(PeerRequest request, PeerResponse response) => (bug, request, response) switch
    {
        (InjectedBug.ClaimsToHaveCopied, Ping, Pong pong) =>
            pong with { Status = pong.Status with { LastTransferredRingEpoch = node.Membership.Current.RingEpoch } },
        (InjectedBug.CutsComparisonsShort, CompareKeys, KeysCompared compared) => new KeysCompared([.. compared.Different.Take(1)]),
        (InjectedBug.ForgetsDiskMarks or InjectedBug.OverlooksThatItsDiskIsOlder, Ping, Pong pong) => FaultyGossip.WithoutWatermarks(pong),
        (InjectedBug.IgnoresHintsForOthers, ConfirmTombstones, TombstonesConfirmed confirmed) => new TombstonesConfirmed(
            [.. confirmed.Verdicts.Select(verdict => verdict == TombstoneVerdict.HintPending ? TombstoneVerdict.Confirmed : verdict)]),
        (InjectedBug.TellsNoEnds, ReadReplica, ReplicaRead read) => new ReplicaRead(
            DottedVersionVectorSet.FromParts(
                read.Versions.Context, [.. read.Versions.Siblings.Select(sibling => new Sibling(sibling.Dot, sibling.Value))])),
        (InjectedBug.HidesPendingWrites, ReadReplica, ReplicaRead read) => new ReplicaRead(read.Versions),
        (InjectedBug.ListsNoPendingKeys, ListKeys, KeysListed listed) => listed with { PendingKeys = [] },
        (InjectedBug.FiltersNoPendingKeys, ListKeys { Filter: not null }, KeysListed listed) => listed with { PendingKeys = [] },
        (InjectedBug.SkipsReadBeforeCondition, PrepareRequest { Ballot.Number: > 0 }, AcceptorResponse promise) =>
            promise with { Versions = DottedVersionVectorSet.Empty },
        (InjectedBug.TrustsMajorityAfterTakeover, PrepareRequest { Ballot.Number: 0 }, AcceptorResponse read) =>
            read with { Register = Register.Empty },
        _ => response,
    };

    private static PeerResponse OmitKeys(PeerResponse response)
    {
        if (response is not KeysListed listed)
        {
            return response;
        }

        var lastKey = listed.Keys.IsEmpty ? null : listed.Keys[^1].Key;
        return new KeysListed(listed.Keys.RemoveAll(IsOmittedFromListings), listed.ScannedUpTo ?? lastKey);
    }

    /// <summary>
    /// Returns whether the injected bug omits a key from listings. Every node omits the same keys, as with a real deterministic bug.
    /// </summary>
    private static bool IsOmittedFromListings(ListedKey listed) => listed.Key.RingPosition % 4 == 0;

    private bool IsServing(Key key) => node.Membership.Current.PreferenceListOf(key).ReplicaIds.Contains(node.Membership.SelfId);

    /// <summary>
    /// Injects a bug: answers a peer's question whether tombstones may be reaped directly from the disk. The answers are correct, but the
    /// engine never sees the request, and so does not start rejecting delayed older values of those keys.
    /// </summary>
    private ImmutableArray<TombstoneVerdict> TombstoneVerdictsFromDisk(ConfirmTombstones confirm) =>
        [.. confirm.Tombstones.Select(tombstone => VerdictOn(tombstone.Key, tombstone.Versions))];

    private TombstoneVerdict VerdictOn(Key key, DottedVersionVectorSet tombstone)
    {
        var hints = StoredPages.OwnersOf(disk.DurableStore).SelectMany(ownerId => StoredPages.HintsFor(disk.DurableStore, ownerId));
        if (hints.Any(hint => hint.Key == key))
        {
            return TombstoneVerdict.HintPending;
        }

        var stored = StoredPages.RecordOf(disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty;
        var expected = IsServing(key) ? tombstone : DottedVersionVectorSet.Empty;
        return stored.Equals(expected) ? TombstoneVerdict.Confirmed : TombstoneVerdict.Differs;
    }

    private async Task<PeerResponse> ReapImmediatelyAsync(ConfirmTombstones confirm, Deadline deadline, CancellationToken cancellationToken)
    {
        var verdicts = TombstoneVerdictsFromDisk(confirm);
        var confirmed = confirm.Tombstones.Where((_, i) => verdicts[i] == TombstoneVerdict.Confirmed);
        await node.HandleAsync(new ReapTombstones([.. confirmed]) { Cutoff = confirm.Cutoff }, deadline, cancellationToken);
        return new TombstonesConfirmed(verdicts);
    }

    private Task<PeerResponse> DropPartitionsAndHandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        var view = node.Membership.Current;
        if (view.ChangingMembers.Any(record => record.RingChangePhase == ChangePhase.Switched))
        {
            disk.DropRecords(partition => !view.ReadPlacement.PreferenceListOf(partition).ReplicaIds.Contains(node.Membership.SelfId));
        }

        return node.HandleAsync(request, deadline, cancellationToken);
    }

    private Task<PeerResponse> AcceptAsync(AcceptRequest accept, Deadline deadline, CancellationToken cancellationToken)
    {
        StoredPages.ResultOf(disk.DurableStore.ChangeRegisterAsync(
            accept.Key,
            held => held.Register is { Bytes.IsEmpty: false } register
                ? held with
                {
                    Register = new(RegisterCodec.Encode(
                        RegisterCodec.Decode(register.Bytes) with { PromisedBallot = accept.Proposal.Id.Ballot, Accepted = null })),
                }
                : held,
            CancellationToken.None));
        return node.HandleAsync(accept with { Basis = null }, deadline, cancellationToken);
    }

    private async Task<PeerResponse> AcceptAndExposeAsync(AcceptRequest accept, Deadline deadline, CancellationToken cancellationToken)
    {
        var response = await node.HandleAsync(accept, deadline, cancellationToken);
        if (response is AcceptorResponse { IsGranted: true })
        {
            await node.HandleAsync(
                new MergeReplica(accept.Key, accept.Proposal.NewRecord, MergeCause.Write, await NowAsync(deadline)) { Ring = accept.Ring },
                deadline,
                CancellationToken.None);
        }

        return response;
    }

    private async Task<PeerResponse> ReadMarkLaterAsync(PeerRequest read, Deadline deadline, CancellationToken cancellationToken)
    {
        var first = await node.HandleAsync(read, deadline, cancellationToken);

        // Widen the window of the race, as a thread that loses its processor would.
        await Task.Delay(TimeSpan.FromMilliseconds(40), time, CancellationToken.None);
        var second = await node.HandleAsync(read, deadline, cancellationToken);
        return (first, second) is (ReplicaRead record, ReplicaRead mark) ? mark with { Versions = record.Versions } : second;
    }

    private async Task<ClockEcho> NowAsync(Deadline deadline) =>
        ((Pong)await node.HandleAsync(Ping.Instance, deadline, CancellationToken.None)).Clock;
}
