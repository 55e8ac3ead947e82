using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Network;

/// <summary>Injects a <see cref="InjectedBug"/> by altering a node's requests to its peers, or their responses.</summary>
internal sealed class FaultyTransport(
    IReplicaTransport transport,
    string selfId,
    SimulatedDisk disk,
    PartitionSpace space,
    Func<ClusterView?> view,
    InjectedBug bug) : IReplicaTransport
{
    // The ring partition whose transfer the injected bug skips. It holds a key of the workload, so that skipping it loses data.
    private readonly int _skippedPartition = space.PartitionOf(Key.FromText("key-1"));

    private readonly Dictionary<(ulong Epoch, int Partition), string> _firstSources = [];

    private readonly Dictionary<ProposalId, TaskCompletionSource<PeerResponse>> _firstGrants = [];

    private int _pulledPageCount;

    public string? NotReadyReason => transport.NotReadyReason;

    public async Task<PeerResponse> SendAsync(
        MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (bug == InjectedBug.RespondsBeforeAllAccept && request is RequestBundle bundle && bundle.Has<AcceptRequest>())
        {
            return await bundle.HandleEachAsync(part => SendAsync(target, part, deadline, cancellationToken));
        }

        if (request is CoordinateOperation { Operation.Route: OperationRoute.OrderedWrite } forward && IsLeftUnordered(forward.Operation))
        {
            return await SendAsQuorumWriteAsync(forward, proposerId: target.NodeId, deadline, cancellationToken);
        }

        // Inject the bug: report success without sending the request that stores or delivers a hint. The sender then counts a copy of the
        // write that does not exist.
        if ((bug == InjectedBug.CountsItsDiskTwice && request is StoreHint)
            || (bug == InjectedBug.CountsFailedHandovers && request is MergeReplica { Cause: MergeCause.Handoff }))
        {
            return ReplicaMerged.Instance;
        }

        var response = await transport.SendAsync(target, request, deadline, cancellationToken);
        for (var again = 0; bug == InjectedBug.AsksAboutTombstonesForEver && request is ConfirmTombstones && again < 50; again++)
        {
            response = await transport.SendAsync(target, request, deadline, cancellationToken);
        }

        return (bug, request, response) switch
        {
            (InjectedBug.StoresNoPulledPages, PullRecords, RecordsPulled page) => WithEmptyRecords(page),
            (InjectedBug.LosesSomePulledPages, PullRecords, RecordsPulled page) => EmptyEveryFourthPage(page),
            (InjectedBug.TakesSilenceForAbsence, ReadReplica, PeerFailure) => new ReplicaRead(DottedVersionVectorSet.Empty),
            (InjectedBug.RestoresFromWhoAnswers, ReadReplica read, PeerFailure) when disk.IsCorrupt(null, read.Key) =>
                new ReplicaRead(DottedVersionVectorSet.Empty),
            (InjectedBug.SkipsOnePartition, PullRecords pull, RecordsPulled) when pull.Partition == _skippedPartition =>
                new RecordsPulled([], IsLastPage: true),
            (InjectedBug.CopiesFromOneMember, PullRecords pull, RecordsPulled) when !IsFirstSource(pull, target.NodeId) =>
                new RecordsPulled([], IsLastPage: true),
            (InjectedBug.OverlooksThatItsDiskIsOlder, SyncMembers, MembersSynced synced) =>
                synced with { Records = synced.Records.RemoveAll(record => record.NodeId == selfId) },
            (InjectedBug.TakesReturnsForNewer, SyncMembers, MembersSynced synced) when view() is { } known =>
                synced with { Records = FaultyGossip.WithoutRemovals(synced.Records, known) },
            (InjectedBug.ForgetsDiskMarks or InjectedBug.OverlooksThatItsDiskIsOlder, Ping, Pong pong) =>
                FaultyGossip.WithoutWatermarks(pong),
            (InjectedBug.RespondsBeforeAllAccept, AcceptRequest accept, _) => await CountAsAcceptedAsync(accept, response),
            _ => response,
        };
    }

    /// <summary>Replaces one acceptor's failure with the other's grant. Only a majority has then accepted the proposal.</summary>
    private Task<PeerResponse> CountAsAcceptedAsync(AcceptRequest accept, PeerResponse response)
    {
        var isFirst = _firstGrants.TryAdd(accept.Proposal.Id, new());
        var other = _firstGrants[accept.Proposal.Id];
        if (response is not PeerFailure || !isFirst)
        {
            other.TrySetResult(response);
        }

        return response is PeerFailure ? other.Task : Task.FromResult(response);
    }

    private RecordsPulled EmptyEveryFourthPage(RecordsPulled page)
    {
        _pulledPageCount++;
        return _pulledPageCount % 4 == 0 ? WithEmptyRecords(page) : page;
    }

    private bool IsFirstSource(PullRecords pull, string nodeId) =>
        _firstSources.TryAdd((pull.Ring.Epoch, pull.Partition), nodeId) || _firstSources[(pull.Ring.Epoch, pull.Partition)] == nodeId;

    private static RecordsPulled WithEmptyRecords(RecordsPulled page) =>
        page with { Records = [.. page.Records.Select(pair => KeyValuePair.Create(pair.Key, DottedVersionVectorSet.Empty))] };

    private bool IsLeftUnordered(KeyOperation operation) => operation is WriteKey
        ? bug == InjectedBug.LeavesDeletesUnordered
        : bug is InjectedBug.LeavesRenewalsUnordered or InjectedBug.RenewsWithoutConsensus;

    /// <summary>Sends a delete or a renewal to another replica, because a proposer notices a quorum write of its own node.</summary>
    private async Task<PeerResponse> SendAsQuorumWriteAsync(
        CoordinateOperation forward, string proposerId, Deadline deadline, CancellationToken cancellationToken)
    {
        var known = view()!;
        var replica = known.Members[
            known.MemberIds.First(nodeId => nodeId != proposerId && nodeId != selfId && known.IsReplica(nodeId, forward.Operation.Key))];
        var response = await transport.SendAsync(replica, Ping.Instance with { SenderId = selfId }, deadline, cancellationToken);
        if (response is not Pong pong)
        {
            return response;
        }

        var write = forward.Operation with { IsLinearizable = false };
        return await transport.SendAsync(
            replica, forward with { Operation = write, ReceiverClockReading = pong.Clock }, deadline, cancellationToken);
    }
}
