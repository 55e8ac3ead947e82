using System.Collections.Immutable;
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
internal sealed class VoteReader(NodeContext node, AcceptorClient acceptors)
{
    internal async Task<VoteReadOutcome> ReadAsync(RunningOperation operation)
    {
        var round = await ReadUntilAsync(
            operation,
            operation.Key,
            static votes => UncommittedWrite.Find(votes) is not null || UncommittedWrite.FindIntent(votes) is not null);
        var write = UncommittedWrite.Find(VotesOf(round));
        var withheldSizeBytes = round.WithheldSizeBytes;
        if (write is null && UncommittedWrite.FindIntent(VotesOf(round)) is { Role: Intent intent } proposal)
        {
            var atAnchor = await ReadUntilAsync(
                operation, intent.Anchor, votes => UncommittedWrite.FindAtAnchor(proposal, votes) is not null);
            write = UncommittedWrite.FindAtAnchor(proposal, VotesOf(atAnchor));
            withheldSizeBytes = Math.Max(withheldSizeBytes, atAnchor.WithheldSizeBytes);
        }

        return write is null
            ? new(Record: null, withheldSizeBytes)
            : new(CompleteResponsesOf(round).Aggregate(write, static (all, response) => all.Merge(response.Versions)), 0);
    }

    private async Task<AcceptorRound> ReadUntilAsync(RunningOperation operation, Key key, Func<ImmutableArray<Vote>, bool> suffice)
    {
        var context = new RoundContext(
            operation.View, key, node.Time.GetTimestamp(), operation.Deadline,
            operation.Trace?.Calls is { IsRecording: true } calls ? [calls] : [])
        {
            ReadLimitBytes = RecordMemory.LimitFor(operation.RecordSizeBytes, node.Options.Capacity),
        };
        var round = acceptors.Prepare(context, new(key, Ballot.None), asksAll: true);
        var deadline = operation.Deadline.Min(Deadline.After(TimeSpan.FromMilliseconds(node.Options.MaxHedgeDelayMs), node.Time));
        var hasMore = await round.WaitForMajorityAsync(deadline);
        if (!hasMore && !suffice(VotesOf(round)))
        {
            // One vote can suffice, and the replicas that are down have failed before it arrived.
            await round.WaitForRemainingAsync(deadline);
        }

        // Stop as soon as the votes suffice, because a replica that has yet to respond may be a proposer that hangs.
        while (hasMore && !suffice(VotesOf(round)) && round.GrantingNodeIds.Length + round.SuspectCount < round.AcceptorIds.Length)
        {
            hasMore = await round.WaitBrieflyForQuorumAsync(round.GrantingNodeIds.Length + 1, deadline);
        }

        return round;
    }

    private static ImmutableArray<AcceptorResponse> CompleteResponsesOf(AcceptorRound round) =>
        round.GrantingResponses.RemoveAll(static response => !response.HasCompletePartitionCopy);

    private static ImmutableArray<Vote> VotesOf(AcceptorRound round) =>
        [.. CompleteResponsesOf(round).Select(static each => new Vote(each.Register.Accepted, each.LastPeerVote))];
}
