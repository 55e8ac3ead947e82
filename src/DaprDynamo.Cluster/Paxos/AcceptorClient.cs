using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Sends a proposer's requests to the acceptors of a key: directly to the local one, and through the transport to the others.
/// </summary>
internal sealed class AcceptorClient(NodeContext node, Acceptor acceptor, ReplicaClient replicas)
{
    /// <summary>Creates a round's request to one acceptor, for a message that it shares with other keys.</summary>
    /// <returns>Null if the request needs <see cref="SendAloneAsync"/>, for example because its record is large.</returns>
    internal PeerRequest? CreateSharedRequest(RoundContext context, PeerRequest request, string nodeId)
    {
        if (request is MergeReplica || SizeBytesOf(context, request) > node.Options.Capacity.MaxSmallRecordSizeBytes)
        {
            return null;
        }

        var needsClock = request is ExpiringRequest || AsksPeerForPromise(request, nodeId);
        var echo = needsClock ? replicas.ClockReadingFor(nodeId, context.StartedAt) : default(ClockEcho);
        return echo is null ? null : Address(context, request, nodeId, echo.Value, mayOmitProposal: true);
    }

    /// <summary>Sends one result of <see cref="CreateSharedRequest"/>, or a bundle of them.</summary>
    internal Task<PeerResponse> SendSharedAsync(ClusterView view, string nodeId, PeerRequest message, Deadline deadline) =>
        nodeId == node.SelfId
            ? acceptor.HandleAsync(message)
            : replicas.RequestAsync(view, nodeId, message, deadline, CancellationToken.None);

    /// <summary>Returns whether <see cref="SendAloneAsync"/> may succeed where a shared request has not.</summary>
    /// <param name="response">Null if the acceptor has omitted it.</param>
    internal bool NeedsRepeating(PeerRequest sent, string nodeId, [NotNullWhen(false)] PeerResponse? response) => response switch
    {
        null => true,
        PeerFailure { Kind: PeerFailureKind.Stale } => nodeId != node.SelfId,
        _ => sent is CommitByIdRequest && response is AcceptorResponse { IsGranted: false },
    };

    /// <summary>Sends a request in a message of its own. A large commit first names only its proposal, which most replicas have.</summary>
    internal async Task<PeerResponse> SendAloneAsync(RoundContext context, PeerRequest request, string nodeId)
    {
        if (request is MergeReplica merge)
        {
            return await replicas.MergeAsync(
                context.View, nodeId, merge.Key, merge.Versions, merge.Cause, context.StartedAt, context.Deadline);
        }

        // An accept needs a reading of the peer's clock. Without one, each promise would only preempt the proposers that can finish.
        var noClock = AsksPeerForPromise(request, nodeId)
            ? await replicas.EnsurePeerClockKnownAsync(context.View, nodeId, context.Deadline, CancellationToken.None)
            : null;
        if (noClock is not null)
        {
            return noClock;
        }

        var isLarge = SizeBytesOf(context, request) > node.Options.Capacity.MaxSmallRecordSizeBytes;
        var sent = Address(context, request, nodeId, node.Clock.ReadingAt(context.StartedAt), mayOmitProposal: isLarge);
        var response = await SendAsync(context, sent, nodeId);
        return sent is CommitByIdRequest && response is AcceptorResponse { IsGranted: false }
            ? await SendAsync(context, Address(context, request, nodeId, echo: default, mayOmitProposal: false), nodeId)
            : response;
    }

    /// <summary>Returns the size of the largest record that the request, its response or the acceptor's store may hold.</summary>
    private static int SizeBytesOf(RoundContext context, PeerRequest request) => Math.Max(context.RecordSizeBytes, request switch
    {
        AcceptRequest accept => accept.Proposal.SizeBytes,
        CommitRequest commit => commit.Proposal.SizeBytes,
        DirectWriteRequest write => (int)write.Versions.ValuesSizeBytes,
        _ => context.ReadLimitBytes,
    });

    private bool AsksPeerForPromise(PeerRequest request, string nodeId) =>
        nodeId != node.SelfId && request is PrepareRequest prepare && prepare.Ballot != Ballot.None;

    private Task<PeerResponse> SendAsync(RoundContext context, PeerRequest request, string nodeId) =>
        request is ExpiringRequest expiring && nodeId != node.SelfId
            ? replicas.SendExpiringRequestAsync(context.View, nodeId, expiring, context.StartedAt, context.Deadline, CancellationToken.None)
            : SendSharedAsync(context.View, nodeId, request, context.Deadline);

    /// <summary>Adapts a request to its acceptor. The local one needs no memory limit, and readers do not count its vote.</summary>
    private PeerRequest Address(RoundContext context, PeerRequest request, string nodeId, ClockEcho echo, bool mayOmitProposal)
    {
        var isPeer = nodeId != node.SelfId;
        var ring = context.View.RingStep;
        var recordSizeBytes = isPeer ? context.RecordSizeBytes : 0;
        return request switch
        {
            AcceptRequest accept => accept with
            {
                ReceiverClockReading = echo,
                PeerCount = isPeer ? accept.PeerCount : 0,
                Ring = ring,
                MaxRecordSizeBytes = recordSizeBytes,
            },

            // A proposal with only receipts is hardly larger than its ID. It may be an abort, which no replica has accepted.
            CommitRequest { Proposal: not { NewRecord.IsEmpty: true, Role: null } } commit when isPeer && mayOmitProposal =>
                new CommitByIdRequest(commit.Key, commit.Proposal.Id, echo)
                {
                    Ring = ring,

                    // The replica loads the proposal from its register, so it needs memory for that too.
                    MaxRecordSizeBytes = SizeBytesOf(context, commit) is var sizeBytes
                        && sizeBytes > node.Options.Capacity.MaxSmallRecordSizeBytes ? sizeBytes : 0,
                },
            CommitRequest commit => commit with { ReceiverClockReading = echo, Ring = ring, MaxRecordSizeBytes = recordSizeBytes },
            DirectWriteRequest write => write with { ReceiverClockReading = echo, Ring = ring, MaxRecordSizeBytes = recordSizeBytes },
            _ => isPeer ? request with { Ring = ring, MaxRecordSizeBytes = context.ReadLimitBytes } : request,
        };
    }
}
