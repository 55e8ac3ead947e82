using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Gets a linearizable write into the records when a quorum read finds it accepted but not yet committed. It uses a strong read, which
/// waits for the proposer's commit, or recovers the proposal if the proposer has failed.
/// </summary>
internal sealed class PendingWriteResolver(NodeContext node, CoordinatorSelector selector, OperationForwarder forwarder)
{
    /// <summary>Prepares the second attempt of an operation.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="stopped">The result of its first attempt, which has a <see cref="OperationResult.PendingWrite"/>.</param>
    /// <param name="cancellationToken">Cancelled when the client disconnects.</param>
    /// <returns>Null if the operation may start again and ignore pending writes; otherwise its result.</returns>
    internal async Task<OperationResult?> ResolveAsync(
        RunningOperation operation, OperationResult stopped, CancellationToken cancellationToken)
    {
        var strongRead = operation with { Operation = new ReadKey(operation.Key, Quorum: null) { IsLinearizable = true } };
        if (stopped.PendingWrite == PendingWrite.MustCommit)
        {
            var result = await ReadAndHedgeAsync(strongRead, cancellationToken);
            return result switch
            {
                { Status: OperationStatus.Found or OperationStatus.NotFound } => null,
                { SizeBytesToReserve: > 0 } or { IsClusterTimeUnknown: true } or { Status: OperationStatus.Overloaded } => result,
                _ => stopped with { PendingWrite = PendingWrite.None },
            };
        }

        if (stopped.PendingWrite == PendingWrite.TryToCommit
            && CoordinatorRules.ReachesQuorum(operation.View, strongRead.Operation, isSloppy: false, selector.IsReachable))
        {
            await ReadBrieflyAsync(strongRead, cancellationToken);
        }

        return null;
    }

    /// <summary>Asks another replica if the proposer is slow, because a quorum read must not wait for one particular node.</summary>
    private async Task<OperationResult> ReadAndHedgeAsync(RunningOperation strongRead, CancellationToken cancellationToken)
    {
        List<string> proposerIds = [.. selector.RankProposers(strongRead)];
        var result = await ReadBrieflyAsync(strongRead, cancellationToken);
        var hasFailed = result is { Status: OperationStatus.QuorumNotReached, SizeBytesToReserve: 0, IsClusterTimeUnknown: false };
        return hasFailed
            ? await forwarder.RouteLinearizableAsync(strongRead, [.. proposerIds.Skip(1), .. proposerIds.Take(1)], cancellationToken)
            : result;
    }

    private Task<OperationResult> ReadBrieflyAsync(RunningOperation strongRead, CancellationToken cancellationToken)
    {
        var limit = Deadline.After(TimeSpan.FromMilliseconds(node.Options.MaxHedgeDelayMs), node.Time);
        var halfway = Deadline.After(strongRead.Deadline.Remaining(node.Time) / 2, node.Time);
        return forwarder.RouteLinearizableAsync(strongRead with { Deadline = limit.Min(halfway) }, cancellationToken);
    }
}
