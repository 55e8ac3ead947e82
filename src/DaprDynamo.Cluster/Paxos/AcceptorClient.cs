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
    /// <summary>
    /// Starts Paxos phase 1 by sending the prepare request to the key's acceptors. A request without a ballot only reads the state
    /// of a majority.
    /// </summary>
    /// <param name="context">The key and the deadline.</param>
    /// <param name="request">The request.</param>
    /// <param name="allocateEpoch">Allocates an actor epoch (the number that keeps this node's write IDs unique) if this node's Paxos state
    /// for the key has none.</param>
    internal AcceptorRound Prepare(RoundContext context, PrepareRequest request, Func<ulong>? allocateEpoch = null) =>
        StartRound(context, request.Ballot == Ballot.None ? PaxosPhase.Read : PaxosPhase.Prepare, nodeId => nodeId == node.SelfId
            ? acceptor.PrepareAsync(request, allocateEpoch)
            : replicas.RequestAsync(
                context.View, nodeId, request with { MaxRecordSizeBytes = context.ReadLimitBytes }, context.Deadline,
                CancellationToken.None));

    /// <summary>Starts Paxos phase 2 by sending the accept request to all acceptors of the key.</summary>
    internal AcceptorRound Accept(RoundContext context, AcceptRequest request) =>
        StartRound(context, PaxosPhase.Accept, nodeId => nodeId == node.SelfId
            ? acceptor.AcceptAsync(request with { ReceiverClockReading = node.Clock.ReadingAt(context.StartedAt) })
            : SendAsync(context, nodeId, request));

    /// <summary>Starts to commit a chosen proposal.</summary>
    internal AcceptorRound Commit(RoundContext context, Proposal proposal) =>
        StartRound(context, PaxosPhase.Commit, nodeId => nodeId == node.SelfId
            ? acceptor.CommitAsync(new CommitRequest(context.Key, proposal, node.Clock.ReadingAt(context.StartedAt)))
            : SendAsync(context, nodeId, new CommitRequest(context.Key, proposal, default)));

    /// <summary>Starts to write the result of a linearizable read back to the replicas that lack it.</summary>
    /// <param name="context">The key and the deadline.</param>
    /// <param name="versions">The record.</param>
    /// <param name="hasRecord">Whether a replica already stores it.</param>
    internal AcceptorRound WriteBack(RoundContext context, DottedVersionVectorSet versions, Func<string, bool> hasRecord)
    {
        // Build the acceptor response to report for each replica that stores the written-back record. Mark it as granted and complete, so
        // that the replica counts towards the majority even if it has not copied the rest of the partition yet.
        var merged = new AcceptorResponse(IsGranted: true, Ballot.None) { Versions = versions, HasCompletePartitionCopy = true };
        return StartRound(context, PaxosPhase.WriteBack, MergeAsync);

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

    private Task<PeerResponse> SendAsync(RoundContext context, string nodeId, ExpiringRequest request) =>
        replicas.SendExpiringRequestAsync(
            context.View, nodeId, WithRecordSize(context, request), context.StartedAt, context.Deadline, CancellationToken.None);

    private static ExpiringRequest WithRecordSize(RoundContext context, ExpiringRequest request) =>
        context.RecordSizeBytes == 0 ? request : request with { MaxRecordSizeBytes = context.RecordSizeBytes };

    private AcceptorRound StartRound(RoundContext context, PaxosPhase phase, Func<string, Task<PeerResponse>> send)
    {
        var round = new AcceptorRound(
            node,
            detector,
            context.View,
            context.Key,
            isVote: phase is PaxosPhase.Prepare or PaxosPhase.Accept,
            (nodeId, isHedge) => context.Traces.IsEmpty ? send(nodeId) : SendAndTraceAsync(context.Traces, phase, nodeId, isHedge, send));
        if (phase == PaxosPhase.Read)
        {
            round.SendToMajority(replicas.OrderForRead(round.AcceptorIds));
        }
        else
        {
            round.SendToAll();
        }

        return round;
    }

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
/// <param name="Key">The key.</param>
/// <param name="StartedAt">A timestamp from before the attempt read anything; see <see cref="ClockEcho"/>.</param>
/// <param name="Deadline">When to stop waiting.</param>
/// <param name="Traces">The traces of those operations of the batch whose calls are recorded.</param>
internal sealed record RoundContext(ClusterView View, Key Key, long StartedAt, Deadline Deadline, ImmutableArray<TracedCalls> Traces)
{
    /// <summary>The size of the proposer's record if it is large, otherwise 0. Acceptors reserve memory for loading their copies.</summary>
    internal int RecordSizeBytes { get; init; }

    /// <summary>The size of the largest record that an acceptor may return.</summary>
    internal int ReadLimitBytes { get; init; } = int.MaxValue;
}
