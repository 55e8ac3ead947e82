using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Cluster.Backups;

/// <summary>A member's part in the pause of a consistent backup.</summary>
internal sealed class PauseResponder(NodeContext node, WriteGate gate, VoteMonitor votes, PendingProposals pending, LostRecordLedger losses)
{
    internal async Task<PeerResponse> PauseAsync(PauseWrites request)
    {
        var view = node.Members.Current;
        if (FindObstacle(view, request) is { } obstacle)
        {
            return Refuse(obstacle);
        }

        var pause = gate.Close(request);
        if (pause is null)
        {
            return Refuse("has used up its time for pauses");
        }

        var mark = await votes.DrainAsync(pause, key => view.IsReplica(node.SelfId, key));
        return mark is null ? Refuse("could not finish its writes in time") : new WritesPaused(node.Clock.ProcessRunId, mark.Value);
    }

    internal PeerResponse Resume(ResumeWrites request)
    {
        gate.Open(request.Id);
        return new WritesResumed();
    }

    /// <summary>Returns why this node's votes or records would prove nothing, as a predicate; null if they would.</summary>
    private string? FindObstacle(ClusterView view, PauseWrites request)
    {
        var partitions = Enumerable.Range(0, node.Space.Count).Where(partition => view.IsReplica(node.SelfId, partition));
        return view switch
        {
            _ when view.RingDigest != request.RingDigest => "has another ring",
            _ when losses.Current.Unacknowledged > 0 => "has lost records",
            _ when !partitions.All(partition => node.Recovery.MayVote(view, partition)) => "is still copying its data",
            _ when !partitions.All(pending.IsLoaded) => "is still loading its unfinished writes",
            _ => null,
        };
    }

    private PeerFailure Refuse(string predicate) => new(PeerFailureKind.Refused, $"{node.SelfId} {predicate}.");
}
