using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Completes the operations of a batch. A write whose quorum is larger than a majority waits for the remaining replicas in the
/// background, so that it delays neither the other operations nor the key's next batch.
/// </summary>
internal sealed class BatchResponder(NodeContext node, BackgroundWork background)
{
    /// <summary>Sends the results to the clients; for a write, only once its write quorum has stored the record.</summary>
    /// <param name="results">The planned results.</param>
    /// <param name="round">The round that made the results final: the commit, or for reads and rejections an earlier round.</param>
    internal void Respond(IEnumerable<PlannedResult> results, AcceptorRound round)
    {
        var waiting = new List<(QueuedOperation Queued, OperationResult Result)>();
        foreach (var planned in results)
        {
            if (planned.Status == OperationStatus.NotServing)
            {
                planned.Queued.FailWithoutClusterTime(node.SelfId);
                continue;
            }

            var result = planned.Queued.CreateResult(planned.Status, node.SelfId) with
            {
                Versions = planned.Versions,
                CausalContext = planned.Versions.Context,
                Responders = round.GrantingNodeIds,
                RetryKind = planned.Retry,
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
