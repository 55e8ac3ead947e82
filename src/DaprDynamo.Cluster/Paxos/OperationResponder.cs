using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Invariants;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>Completes the operations of one <see cref="KeyProposer"/> with their planned results.</summary>
internal sealed class OperationResponder(NodeContext node)
{
    // Writes whose quorum exceeds a majority. They wait apart, so that they do not delay the key's next batch.
    private List<(QueuedOperation Queued, OperationResult Result, AcceptorRound Round)>? _awaitingQuorum;

    internal bool IsIdle => _awaitingQuorum is null;

    /// <summary>Completes an operation; a write only once its quorum has stored the record.</summary>
    /// <param name="round">The round that has made the result final; null for a step that needs none.</param>
    internal void Respond(PlannedResult planned, AcceptorRound? round)
    {
        var queued = planned.Queued;
        queued.Chained?.IsDecided |= planned.IsDecided;
        if (queued.IsCompleted)
        {
            return;
        }

        if (planned.Status == OperationStatus.StillQueued)
        {
            queued.Fail(planned.Status);
            return;
        }

        if (planned.LacksClusterTime)
        {
            queued.Reject(OperationResult.ClusterTimeUnknown(node.SelfId));
            return;
        }

        if (planned.RequiredSizeBytes > 0)
        {
            queued.TrySetResult(new NeedsMemory(planned.RequiredSizeBytes));
            return;
        }

        var result = queued.CreateResult(planned.Status) with
        {
            Versions = planned.Versions,
            CausalContext = planned.Versions.Context,
            Responders = queued.Step is null ? round!.GrantingNodeIds : [],
            RetryKind = planned.Retry,
            Step = planned.Step,
            Patch = planned.Patch,
            UnpatchedExpiresAtMs = planned.UnpatchedExpiresAtMs,
        };
        if ((result.HasWritten || queued.Step is ConfirmWrite) && !round!.HasQuorum(result.RequiredResponses))
        {
            _awaitingQuorum ??= [];
            _awaitingQuorum.Add((queued, result, round));
            return;
        }

        queued.TrySetResult(result);
    }

    internal void PollWriteQuorums()
    {
        if (_awaitingQuorum is null)
        {
            return;
        }

        foreach (var (queued, result, round) in _awaitingQuorum)
        {
            var state = round.Poll(result.RequiredResponses, queued.Operation.Deadline);
            if (state != RoundState.Pending)
            {
                var final = state == RoundState.Reached ? result : queued.CreateResult(OperationStatus.QuorumNotReached);
                queued.TrySetResult(final with { Responders = round.GrantingNodeIds });
            }
        }

        _awaitingQuorum.RemoveAll(static write => write.Queued.IsCompleted);
        _awaitingQuorum = _awaitingQuorum.Count == 0 ? null : _awaitingQuorum;
    }

    /// <summary>
    /// A write whose quorum exceeds a majority waits for the commit, because smaller reads must find it. So does a read, which may be
    /// resolving a mark.
    /// </summary>
    internal void AcknowledgeMarkedWrites(ProposalPlan plan, AcceptRound accept, int replicaCount)
    {
        Invariant.Require(accept.IsMarkedEverywhere, "Every replica must mark a write that is acknowledged before its commit.");
        foreach (var result in plan.Results)
        {
            if (result.IsSuccessfulWrite && result.Queued.Operation.WriteQuorum <= Majority.Of(replicaCount))
            {
                Respond(result, accept);
            }
        }
    }

    /// <summary>
    /// Enforces <see cref="KeyOperation.NotAfterMs"/>, between obtaining the ballot and proposing. If this node pauses afterwards, a later
    /// write needs a higher ballot, which makes the acceptors reject the proposal. A direct write changes only the values that it has read.
    /// </summary>
    /// <returns>Whether it has rejected any operation.</returns>
    internal bool RejectLateWrites(ProposalPlan plan)
    {
        var hasRejected = false;
        foreach (var result in plan.Results)
        {
            if (result.TakesEffect && LateWrites.RejectionOf(result.Queued.Operation.Operation.NotAfterMs, node) is { } rejection)
            {
                result.Queued.Reject(rejection);
                hasRejected = true;
            }
        }

        return hasRejected;
    }
}
