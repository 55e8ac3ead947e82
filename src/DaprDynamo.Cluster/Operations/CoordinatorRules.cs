using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Operations;

/// <summary>Pure rules that decide whether a replica should coordinate an operation, and whether to fail over to the next.</summary>
internal static class CoordinatorRules
{
    /// <summary>
    /// Whether a coordinator can reach enough members to complete an operation. A node that has just lost its outbound links, for example
    /// because its sidecar restarted, may already receive requests again while it cannot send any.
    /// </summary>
    /// <param name="view">The cluster.</param>
    /// <param name="isSloppy">Whether fallbacks count towards a write quorum.</param>
    /// <param name="isReachable">Whether the coordinator reaches a member; true for itself.</param>
    internal static bool ReachesQuorum(ClusterView view, KeyOperation operation, bool isSloppy, Func<string, bool> isReachable)
    {
        if (operation.IsLinearizable)
        {
            return Majority.IsReachedBy(view.WriteGroupsOf(operation.Key), isReachable);
        }

        var list = view.PreferenceListOf(operation.Key);
        var quorums = view.Settings.Quorum;
        var byDefault = operation.Route == OperationRoute.QuorumRead ? quorums.ReadQuorum : quorums.WriteQuorum;
        var missing = Math.Min(list.ReplicaIds.Length, quorums.EffectiveQuorum(operation.Quorum, byDefault));
        var candidates = isSloppy ? list.AllMemberIds : list.ReplicaIds;
        for (var i = 0; i < candidates.Length && missing > 0; i++)
        {
            missing -= isReachable(candidates[i]) ? 1 : 0;
        }

        return missing == 0;
    }

    /// <summary>
    /// Returns whether an operation may be retried on the next replica: its failure was specific to the coordinator that returned this
    /// result, and it changed nothing.
    /// </summary>
    internal static bool MayTryNextReplica(KeyOperation operation, OperationResult result) => result.Status switch
    {
        // Every proposer has the same voters. Asking another would only use up the time for a fallback to a quorum write.
        _ when result.LacksVoters => false,
        OperationStatus.StoreFull or OperationStatus.Failed or OperationStatus.QuorumNotReached => result.Effect == OperationEffect.None,
        OperationStatus.NotServing => result.IsClusterTimeUnknown,

        // Do not fail over a linearizable operation after overload: a second Paxos proposer for the busy key would only compete with the
        // first.
        OperationStatus.Overloaded => !operation.IsLinearizable,
        _ => false,
    };

    /// <summary>
    /// Returns whether an ordered write that has failed may run as a quorum write. It must certainly have had no effect, or it could also
    /// delete or renew a value that was written after it.
    /// </summary>
    internal static bool MayFallBackToQuorumWrite(OperationResult result) =>
        result is { Status: OperationStatus.QuorumNotReached or OperationStatus.StoreFull, Effect: OperationEffect.None };

    /// <summary>Returns whether to ask a second proposer if the first is silent. That must not apply the operation twice.</summary>
    internal static bool MayHedge(KeyOperation operation) => operation switch
    {
        // No client waits for recovery, and a second proposer would make a transaction start over that may only be slow.
        TransactionStep step => !step.IsForRecovery,
        WriteKey write => write.IdempotencyIdentity.IsIdempotent,
        ReadKey => operation.IsRead,
    };

    /// <summary>Returns whether a late duplicate of an operation is harmless, even if the first execution has failed.</summary>
    internal static bool MayExecuteTwice(KeyOperation operation) => operation.IsRead || operation is TransactionStep and not Decide;
}
