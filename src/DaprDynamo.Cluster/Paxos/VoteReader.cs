using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>The outcome of reading a key's votes.</summary>
/// <param name="Record">What to merge into the next quorum read; null if the votes do not tell.</param>
/// <param name="SizeBytesToReserve">The size of a proposal or record for which the operation must first reserve memory; 0 for none.</param>
internal readonly record struct VoteReadOutcome(DottedVersionVectorSet? Record, int SizeBytesToReserve);

/// <summary>
/// Asks all replicas of a key for their votes, when a quorum read has met an uncommitted proposal on each of its replicas; see
/// <see cref="UncommittedWrite"/>. It needs neither the proposer nor a disk that can write.
/// </summary>
internal sealed class VoteReader(NodeContext node, AcceptorClient acceptors, FailureDetector detector)
{
    /// <summary>
    /// How long to wait for each vote beyond a majority, because a replica that has yet to respond may be a proposer that hangs.
    /// </summary>
    private static readonly TimeSpan MaxWaitBeyondMajority = TimeSpan.FromMilliseconds(100);

    internal async Task<VoteReadOutcome> ReadAsync(RunningOperation operation)
    {
        var responses = await ReadUntilAsync(
            operation,
            operation.Key,
            static votes => UncommittedWrite.Find(votes) is not null || UncommittedWrite.FindIntent(votes) is not null);
        var write = UncommittedWrite.Find(VotesOf(responses));
        List<PeerResponse> atAnchor = [];
        if (write is null && UncommittedWrite.FindIntent(VotesOf(responses)) is { Role: Intent intent } proposal)
        {
            atAnchor = await ReadUntilAsync(operation, intent.Anchor, votes => UncommittedWrite.FindAtAnchor(proposal, votes) is not null);
            write = UncommittedWrite.FindAtAnchor(proposal, VotesOf(atAnchor));
        }

        return write is null
            ? new(Record: null, responses.Concat(atAnchor).Select(RecordMemory.SizeBytesOf).DefaultIfEmpty().Max())
            : new(CompleteResponsesOf(responses).Aggregate(write, static (all, response) => all.Merge(response.Versions)), 0);
    }

    private static IEnumerable<AcceptorResponse> CompleteResponsesOf(List<PeerResponse> responses) =>
        responses.OfType<AcceptorResponse>().Where(static response => response is { IsGranted: true, HasCompletePartitionCopy: true });

    private static ImmutableArray<Vote> VotesOf(List<PeerResponse> responses) =>
        [.. CompleteResponsesOf(responses).Select(static each => new Vote(each.Register.Accepted, each.LastPeerVote))];

    /// <summary>Waits for a majority, because more votes may settle the key without its anchor, and then only until they suffice.</summary>
    private async Task<List<PeerResponse>> ReadUntilAsync(RunningOperation operation, Key key, Func<ImmutableArray<Vote>, bool> suffice)
    {
        var context = new RoundContext(
            operation.View, key, node.Time.GetTimestamp(), operation.Deadline,
            operation.Calls is { IsRecording: true } calls ? [calls] : [])
        {
            ReadLimitBytes = RecordMemory.LimitFor(operation.RecordSizeBytes, node.Options.Capacity),
        };
        var acceptorIds = AcceptorRound.AcceptorIdsOf(operation.View, key);
        var pending = acceptorIds.Select(nodeId => (NodeId: nodeId, Response: ReadAsync(context, nodeId))).ToList();
        var deadline = operation.Deadline.Min(Deadline.After(TimeSpan.FromMilliseconds(node.Options.MaxHedgeDelayMs), node.Time));
        List<PeerResponse> responses = [];
        while (pending.Count > 0)
        {
            var hasMajority = CompleteResponsesOf(responses).Count() >= Majority.Of(acceptorIds.Length);
            var areOnlySuspectsLeft = pending.TrueForAll(each => detector.IsSuspect(each.NodeId));
            if (hasMajority ? areOnlySuspectsLeft || suffice(VotesOf(responses)) : areOnlySuspectsLeft && suffice(VotesOf(responses)))
            {
                break;
            }

            var next = Task.WhenAny(pending.Select(static each => each.Response));
            var until = hasMajority ? deadline.Min(Deadline.After(MaxWaitBeyondMajority, node.Time)) : deadline;
            await ResponseSignal.WaitForAsync(next, until, node.TimeoutTimer);
            if (!next.IsCompleted)
            {
                break;
            }

            var completed = await next;
            responses.Add(await completed);
            pending.RemoveAll(each => each.Response == completed);
        }

        return responses;
    }

    private Task<PeerResponse> ReadAsync(RoundContext context, string nodeId)
    {
        var call = context.BeginCalls(nodeId, PaxosPhase.Read, isHedge: false)?[0];
        var response = acceptors.SendAloneAsync(context, new PrepareRequest(context.Key, Ballot.None), nodeId);
        return call?.AwaitAndRecordAsync(response) ?? response;
    }
}
