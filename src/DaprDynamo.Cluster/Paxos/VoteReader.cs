using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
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
        var context = new RoundContext(
            operation.View, operation.Key, node.Time.GetTimestamp(), operation.Deadline,
            operation.Trace?.Calls is { IsRecording: true } calls ? [calls] : [])
        {
            ReadLimitBytes = RecordMemory.LimitFor(operation.RecordSizeBytes, node.Options.Capacity),
        };
        var round = acceptors.Prepare(context, new(operation.Key, Ballot.None), asksAll: true);
        var deadline = operation.Deadline.Min(Deadline.After(TimeSpan.FromMilliseconds(node.Options.MaxHedgeDelayMs), node.Time));
        var hasMore = await round.WaitForMajorityAsync(deadline);
        var record = FindRecord(round);

        // Stop as soon as the votes suffice, because a replica that has yet to respond may be a proposer that hangs.
        while (hasMore && record is null && round.GrantingNodeIds.Length + round.SuspectCount < round.AcceptorIds.Length)
        {
            hasMore = await round.WaitBrieflyForQuorumAsync(round.GrantingNodeIds.Length + 1, deadline);
            record = FindRecord(round);
        }

        return new(record, record is null ? round.WithheldSizeBytes : 0);
    }

    private static DottedVersionVectorSet? FindRecord(AcceptorRound round)
    {
        var responses = round.GrantingResponses.RemoveAll(static response => !response.HasCompletePartitionCopy);
        var write = UncommittedWrite.Find([.. responses.Select(static each => new Vote(each.Register.Accepted, each.LastPeerVote))]);
        return write is null ? null : responses.Aggregate(write, static (all, response) => all.Merge(response.Versions));
    }
}
