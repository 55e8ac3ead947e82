using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Sends a proposer's requests to the acceptors of a key: directly to the local one, and through the transport to the others.
/// </summary>
internal sealed class AcceptorClient(NodeContext node, Acceptor acceptor, ReplicaClient replicas, FailureDetector detector)
{
    private readonly AcceptorLanes _lanes = new(replicas);

    /// <summary>Starts phase 1, or a plain read if the request has no ballot.</summary>
    /// <param name="context">The key and the deadline.</param>
    /// <param name="asksAll">Whether to ask all acceptors. Otherwise further ones are asked only if a majority needs them.</param>
    internal AcceptorRound Prepare(RoundContext context, PrepareRequest request, bool asksAll = false)
    {
        var phase = request.Ballot == Ballot.None ? PaxosPhase.Read : PaxosPhase.Prepare;
        var round = CreateRound(context, phase, nodeId => nodeId == node.SelfId
            ? acceptor.HandleAsync(request)
            : replicas.RequestAsync(
                context.View, nodeId, request with { MaxRecordSizeBytes = context.ReadLimitBytes }, context.Deadline,
                CancellationToken.None, BundlerFor(context, nodeId, phase, context.IsBatched, context.ReadLimitBytes)));
        if (asksAll)
        {
            return round.SendToAll();
        }

        var order = replicas.OrderForRead(round.AcceptorIds);
        if (phase == PaxosPhase.Prepare)
        {
            // The proposer needs its own promise, however slow its disk is.
            order.Remove(node.SelfId);
            order.Insert(0, node.SelfId);
        }

        return round.SendToMajority(order, isBundled: context.IsBatched);
    }

    /// <inheritdoc cref="Acceptor.HasSpaceForAsync"/>
    internal ValueTask<bool> HasLocalSpaceForAsync(DottedVersionVectorSet proposed) => acceptor.HasSpaceForAsync(proposed);

    /// <summary>Starts Paxos phase 2 by sending the accept request to all acceptors of the key.</summary>
    internal AcceptorRound Accept(RoundContext context, AcceptRequest request)
    {
        // The proposer's peers are a majority only in one set of at least three replicas. A recovery leaves the earlier votes in place.
        var toPeers = request.Basis is not null && context.View.WriteGroupsOf(context.Key) is [{ Length: >= 3 } replicaIds]
            ? request with { PeerCount = replicaIds.Length - 1 }
            : request;
        return CreateRound(context, PaxosPhase.Accept, nodeId => nodeId == node.SelfId
            ? acceptor.HandleAsync(request with { ReceiverClockReading = node.Clock.ReadingAt(context.StartedAt) })
            : SendAsync(
                context, nodeId, toPeers, BundlerFor(context, nodeId, PaxosPhase.Accept, context.IsBatched, request.Proposal.SizeBytes)))
        .SendToAll();
    }

    /// <summary>Starts to commit a chosen proposal on all replicas.</summary>
    /// <param name="context">The key and the deadline.</param>
    /// <param name="isAwaited">Whether a client is expected to wait for the commit. If not, it may wait to share a message.</param>
    internal AcceptorRound Commit(RoundContext context, Proposal proposal, bool isAwaited) =>
        CreateRound(context, PaxosPhase.Commit, nodeId => nodeId == node.SelfId
            ? acceptor.HandleAsync(new CommitRequest(context.Key, proposal, node.Clock.ReadingAt(context.StartedAt)))
            : CommitRemotelyAsync(context, nodeId, proposal, mayWait: context.IsBatched || !isAwaited))
        .SendToAll();

    /// <summary>Starts to write the result of a linearizable read back to the replicas that lack it.</summary>
    /// <param name="context">The key and the deadline.</param>
    /// <param name="versions">The record.</param>
    /// <param name="hasRecord">Whether a replica already stores it.</param>
    internal AcceptorRound WriteBack(RoundContext context, DottedVersionVectorSet versions, Func<string, bool> hasRecord)
    {
        // Build the acceptor response to report for each replica that stores the written-back record. Mark it as granted and complete, so
        // that the replica counts towards the majority even if it has not copied the rest of the partition yet.
        var merged = new AcceptorResponse(IsGranted: true, Ballot.None) { Versions = versions, HasCompletePartitionCopy = true };
        return CreateRound(context, PaxosPhase.WriteBack, MergeAsync).SendToAll();

        async Task<PeerResponse> MergeAsync(string nodeId)
        {
            if (hasRecord(nodeId))
            {
                return merged;
            }

            var response = await replicas.MergeAsync(
                context.View, nodeId, context.Key, versions, MergeCause.Write, context.StartedAt, context.Deadline);
            return response is ReplicaMerged ? merged : response;
        }
    }

    /// <summary>Sends only the proposal's ID, and the whole proposal if the replica turns out not to have accepted it.</summary>
    private async Task<PeerResponse> CommitRemotelyAsync(RoundContext context, string nodeId, Proposal proposal, bool mayWait)
    {
        // A proposal with only receipts is hardly larger than its ID. It may be an abort, which no replica has accepted.
        var hasContent = proposal is not { NewRecord.IsEmpty: true, Role: null };
        var bundler = BundlerFor(context, nodeId, PaxosPhase.Commit, mayWait, proposal.SizeBytes);
        if (hasContent)
        {
            // The replica loads the proposal from its register, so it needs memory for that too.
            var isLarge = proposal.SizeBytes > Math.Max(context.RecordSizeBytes, node.Options.Capacity.MaxSmallRecordSizeBytes);
            var response = await SendAsync(
                isLarge ? context with { RecordSizeBytes = proposal.SizeBytes } : context,
                nodeId,
                new CommitByIdRequest(context.Key, proposal.Id, default),
                bundler);
            if (response is not AcceptorResponse { IsGranted: false })
            {
                return response;
            }
        }

        return await SendAsync(context, nodeId, new CommitRequest(context.Key, proposal, default), hasContent ? null : bundler);
    }

    /// <summary>Returns the bundler for a request that may wait for others; null if it may not, or concerns a large record.</summary>
    private RequestBundler? BundlerFor(RoundContext context, string nodeId, PaxosPhase phase, bool mayWait, int sizeBytes)
    {
        var isSmall = Math.Max(sizeBytes, context.RecordSizeBytes) <= node.Options.Capacity.MaxSmallRecordSizeBytes;
        return mayWait && isSmall ? _lanes.For(nodeId, phase) : null;
    }

    private Task<PeerResponse> SendAsync(RoundContext context, string nodeId, ExpiringRequest request, RequestBundler? bundler) =>
        replicas.SendExpiringRequestAsync(
            context.View, nodeId, WithRecordSize(context, request), context.StartedAt, context.Deadline, CancellationToken.None, bundler);

    private static ExpiringRequest WithRecordSize(RoundContext context, ExpiringRequest request) =>
        context.RecordSizeBytes == 0 ? request : request with { MaxRecordSizeBytes = context.RecordSizeBytes };

    private AcceptorRound CreateRound(RoundContext context, PaxosPhase phase, Func<string, Task<PeerResponse>> send) => new(
        node,
        detector,
        context.View,
        context.Key,
        isVote: phase is PaxosPhase.Prepare or PaxosPhase.Accept,
        (nodeId, isHedge) => context.Traces.IsEmpty ? send(nodeId) : SendAndTraceAsync(context.Traces, phase, nodeId, isHedge, send));

    /// <summary>Sends one request, and records it as a call in the trace of every operation that depends on it.</summary>
    private static async Task<PeerResponse> SendAndTraceAsync(
        ImmutableArray<TracedCalls> traces, PaxosPhase phase, string nodeId, bool isHedge, Func<string, Task<PeerResponse>> send)
    {
        var kind = phase switch
        {
            PaxosPhase.Read or PaxosPhase.Prepare => CallKind.Read,
            PaxosPhase.WriteBack => CallKind.Repair,
            _ => CallKind.Write,
        };
        var calls = new OperationTrace.InFlightCall[traces.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            calls[i] = traces[i].Begin(nodeId, kind, fallbackForId: null, isHedge, phase)!;
        }

        PeerResponse? response = null;
        try
        {
            response = await send(nodeId);
            return response;
        }
        finally
        {
            foreach (var call in calls)
            {
                call.Response = response;
                call.Dispose();
            }
        }
    }
}

/// <summary>The parameters shared by all Paxos rounds (read, prepare, accept and commit) of one attempt to execute a batch.</summary>
/// <param name="View">The ring view that the batch uses.</param>
/// <param name="StartedAt">A timestamp from before the attempt read anything; see <see cref="ClockEcho"/>.</param>
/// <param name="Deadline">When to stop waiting.</param>
/// <param name="Traces">The traces of those operations of the batch whose calls are recorded.</param>
internal sealed record RoundContext(ClusterView View, Key Key, long StartedAt, Deadline Deadline, ImmutableArray<TracedCalls> Traces)
{
    /// <summary>The size of the proposer's record if it is large, otherwise 0. Acceptors reserve memory for loading their copies.</summary>
    internal int RecordSizeBytes { get; init; }

    /// <summary>The size of the largest record that an acceptor may return.</summary>
    internal int ReadLimitBytes { get; init; } = int.MaxValue;

    /// <summary>Whether all operations come from clients' batches, for which fewer messages matter more than latency.</summary>
    internal bool IsBatched { get; init; }
}
