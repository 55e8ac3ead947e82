using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Completes the operations of a batch. A write whose quorum is larger than a majority waits for the remaining replicas in the
/// background, so that it delays neither the other operations nor the key's next batch.
/// </summary>
internal sealed class BatchResponder(NodeContext node, BackgroundWork background)
{
    /// <summary>
    /// Returns whether a chosen proposal's writes can be acknowledged before the commit, once all replicas have accepted it. Readers then
    /// depend on the replicas' marks; see <see cref="Core.Quorum.PendingWrite"/>.
    /// </summary>
    internal static bool MayRespondBeforeCommit(ClusterView view, AcceptorRound accepts) =>
        !view.Ring.IsChanging && accepts.SuspectCount == 0 && UncommittedWrite.IsPossibleWith(accepts.AcceptorIds.Length);

    /// <summary>Waits until all replicas have accepted a proposal.</summary>
    /// <returns>Whether they have in time, and will all mark the key in their responses to reads.</returns>
    internal static async Task<bool> WaitForAllMarksAsync(AcceptorRound accepts, Deadline deadline, Task? interruption = null)
    {
        var haveAllAccepted = await accepts.WaitForQuorumAsync(int.MaxValue, deadline, interruption);
        return haveAllAccepted && accepts.GrantingResponses.All(static grant => grant.TracksPendingProposals);
    }

    /// <summary>
    /// Acknowledges the successful writes if all replicas accept the proposal before its commit ends. A write whose quorum exceeds a
    /// majority waits for the commit, because smaller reads must find it. So does a read, which may be resolving a mark.
    /// </summary>
    internal async Task RespondIfAllAcceptAsync(IReadOnlyList<PlannedResult> results, AcceptorRound accepts, Task committing)
    {
        var isMarked = await WaitForAllMarksAsync(accepts, Deadline.Never, interruption: committing);
        if (isMarked)
        {
            var majority = Majority.Of(accepts.AcceptorIds.Length);
            Respond(results.Where(result => result.IsSuccessfulWrite && result.Queued.Operation.WriteQuorum <= majority), accepts);
        }
    }

    /// <summary>Sends the results to the clients; for a write, only once its write quorum has stored the record.</summary>
    /// <param name="results">The planned results.</param>
    /// <param name="round">The round that made the results final: the commit, or an earlier round.</param>
    internal void Respond(IEnumerable<PlannedResult> results, AcceptorRound round)
    {
        var waiting = new List<(QueuedOperation Queued, OperationResult Result)>();
        foreach (var planned in results)
        {
            if (planned.Queued.IsCompleted)
            {
                continue;
            }

            if (planned.Status == OperationStatus.NotServing)
            {
                planned.Queued.Reject(OperationResult.ClusterTimeUnknown(node.SelfId));
                continue;
            }

            var result = planned.Queued.CreateResult(planned.Status, node.SelfId) with
            {
                Versions = planned.Versions,
                CausalContext = planned.Versions.Context,
                Responders = round.GrantingNodeIds,
                RetryKind = planned.Retry,
                Step = planned.Step,
            };
            if (!result.HasWritten || round.HasQuorum(result.RequiredResponses))
            {
                planned.Queued.Complete(result);
            }
            else
            {
                waiting.Add((planned.Queued, result));
            }
        }

        if (waiting.Count == 0)
        {
            return;
        }

        var isStarted = background.TryStart(() => RespondAfterWriteQuorumAsync(waiting, round));
        if (!isStarted)
        {
            waiting.ForEach(write => ReportMissedQuorum(write.Queued, round));
        }
    }

    /// <summary>
    /// Answers each write once its write quorum, which is larger than a majority, has stored it, or reports that the quorum was missed. One
    /// task serves all writes, because an <see cref="AcceptorRound"/> allows only one waiter.
    /// </summary>
    private async Task RespondAfterWriteQuorumAsync(List<(QueuedOperation Queued, OperationResult Result)> writes, AcceptorRound round)
    {
        foreach (var (queued, result) in writes.OrderBy(static write => write.Result.RequiredResponses))
        {
            var hasQuorum = await round.WaitForQuorumAsync(result.RequiredResponses, queued.Operation.Deadline);
            if (hasQuorum)
            {
                queued.Complete(result with { Responders = round.GrantingNodeIds });
            }
            else
            {
                ReportMissedQuorum(queued, round);
            }
        }
    }

    private void ReportMissedQuorum(QueuedOperation queued, AcceptorRound round) =>
        queued.Complete(queued.CreateResult(OperationStatus.QuorumNotReached, node.SelfId) with { Responders = round.GrantingNodeIds });
}
