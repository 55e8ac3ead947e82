using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Listing;

/// <summary>
/// Counts the hints on all members. A listing scans only replicas, so it misses an acknowledged write that exists only as hints. A hint is
/// deleted only after a replica has stored it. So if no member has any, a later scan of all replicas finds every earlier write.
/// The exception is a lost record, so the members report those too.
/// </summary>
internal sealed class HintCounter(NodeContext node, HintStore hints, LostRecordLedger losses, ReplicaClient replicas)
{
    /// <summary>Asks every member for its current number of hints. The counts in heartbeats are too old to prove anything.</summary>
    internal async Task<PendingHintCount> CountInClusterAsync(Deadline deadline, CancellationToken cancellationToken)
    {
        var view = node.Members.Current;
        var responses = await Task.WhenAll(view.MemberIds.Select(nodeId => nodeId == node.SelfId
            ? CountLocallyAsync()
            : replicas.RequestUntilSuspectAsync(view, nodeId, new CountHints(), deadline, cancellationToken)));
        return new PendingHintCount(
            responses.OfType<HintsCounted>().Sum(static response => response.Count),
            [.. view.MemberIds.Where((_, index) => responses[index] is not HintsCounted)])
        {
            LostRecords = responses.OfType<HintsCounted>().Sum(static response => response.LostRecords),
            Transactions = responses.OfType<HintsCounted>().Sum(static response => response.Transactions),
        };
    }

    /// <summary>
    /// Responds to <see cref="CountHints"/>. A node with an incomplete copy of a partition rejects the request, because a write may then
    /// exist only on a previous owner, where neither the count nor a scan of the replicas would find it.
    /// </summary>
    internal async Task<PeerResponse> CountLocallyAsync()
    {
        if (node.Recovery.GetIncompleteCopies(node.Members.Current).Count > 0)
        {
            return new PeerFailure(PeerFailureKind.NotCopied, "The node has yet to copy writes from previous owners of its partitions.");
        }

        try
        {
            return new HintsCounted((await hints.CountAsync()).Values.Sum())
            {
                LostRecords = losses.Current.Unacknowledged,
                Transactions = node.Transactions.MultiKeyWrites,
            };
        }
        catch (StoreException failure)
        {
            return LocalReplica.FailureOf(failure);
        }
    }
}
