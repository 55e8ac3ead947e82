using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Restarts;

/// <summary>
/// The decisions of a rolling restart, without I/O. A node's stage follows from the latest observation, so it also moves backwards: the
/// permission to stop is withdrawn if another node fails, and a restarted node that crashes is down again.
/// </summary>
internal static class RestartRules
{
    /// <summary>How long a node may be down or catching up before the operator is asked to investigate.</summary>
    internal static readonly TimeSpan OverdueAfter = TimeSpan.FromMinutes(5);

    /// <summary>How long a node may stay in one stage before the rolling restart ends, so that a forgotten one stops polling.</summary>
    internal static readonly TimeSpan AbandonAfter = TimeSpan.FromDays(1);

    /// <summary>Applies an observation to the node whose turn it is.</summary>
    internal static NodeRestart Advance(NodeRestart node, NodeObservation observation, DateTimeOffset now)
    {
        var cleared = node with { Reason = "", CanAcceptRisk = false };
        var next = observation switch
        {
            NodeObservation.NotRestarted running => ApplyStopCheck(cleared with { OldProcessRunId = running.ProcessRunId }, running.Safety),
            NodeObservation.Unreachable down => cleared with { Stage = RestartStage.Down, Reason = down.Error },
            NodeObservation.Restarted { CatchUpReason: { } reason } => cleared with { Stage = RestartStage.CatchingUp, Reason = reason },
            NodeObservation.Restarted => cleared with { Stage = RestartStage.Done },
            NodeObservation.Departed => cleared with { Stage = RestartStage.Skipped, Reason = "Skipped: no longer a member" },
        };
        var since = next.Stage == node.Stage ? node.StageSince : now;
        var isOutOfService = next.Stage is RestartStage.Down or RestartStage.CatchingUp;
        return next with { StageSince = since, IsOverdue = isOutOfService && now - since >= OverdueAfter };
    }

    /// <summary>Decides whether a rolling restart that is in progress must end now.</summary>
    /// <returns>The outcome; null if it continues.</returns>
    internal static RestartOutcome? FindOutcome(RollingRestart restart, DateTimeOffset now) => restart.CurrentNode switch
    {
        null => RestartOutcome.Done,
        var node when now - node.StageSince >= AbandonAfter => RestartOutcome.TimedOut,
        _ => null,
    };

    /// <summary>Returns whether the member list says that a node has left or was removed.</summary>
    /// <remarks>A node that is missing from the list does not count, because the list can come from a node that has just started.</remarks>
    internal static bool HasDeparted(string nodeId, ClusterSnapshot cluster) =>
        cluster.Members?.Members.Any(member => member.NodeId == nodeId && !member.IsPresent()) == true;

    /// <summary>Decides whether a restarted node has caught up.</summary>
    /// <param name="ownView">The member list that the node itself has just returned.</param>
    /// <param name="cluster">The portal's view, which includes the hints that the other nodes hold.</param>
    /// <returns>What the node still lacks; null if it has caught up.</returns>
    internal static string? FindCatchUpReason(string nodeId, MembersResponse ownView, ClusterSnapshot cluster)
    {
        if ((ownView.Trouble ?? ownView.NotReadyReason) is { } reason)
        {
            return reason;
        }

        var self = ownView.Members.FirstOrDefault(member => member is { IsSelf: true, IsReady: not false });
        if (self is null || MemberConditions.StageOf(self) != MemberCondition.Ready)
        {
            return $"{nodeId} is not ready yet.";
        }

        var hintCount = cluster.CountDeliverableHints(nodeId);
        if (hintCount > 0)
        {
            return FormattableString.Invariant($"Missed writes (hints) that other nodes must still deliver: {hintCount:N0}.");
        }

        return cluster.Assess().ConditionOf(nodeId) is MemberCondition.NotResponding or MemberCondition.Unknown
            ? $"The portal or another node still considers {nodeId} unreachable."
            : null;
    }

    /// <summary>Returns whether waiting may never turn a verdict into "safe", so that an operator may accept the risk instead.</summary>
    internal static bool IsOverridable(SafetyResponse safety) => safety.Verdict == SafetyVerdict.Unknown || safety.NeedsMoreNodes;

    /// <summary>
    /// Replaces an overridable verdict with an ordinary "unsafe" while another member has a fault. A cluster that is too small gets the
    /// same verdict whether or not its other nodes run, and the operator has not accepted the risk of stopping the last one.
    /// </summary>
    internal static SafetyResponse RequireHealthyPeers(
        string nodeId, SafetyResponse safety, MembersResponse ownView, ClusterSnapshot cluster) =>
        ListFaults(ownView, cluster, exceptNodeId: nodeId) is [_, ..] faults ? CreateVerdict(SafetyVerdict.Unsafe, faults) : safety;

    /// <summary>
    /// Judges a node that keeps its data in memory. Stopping it is like erasing its disk, so that must be safe too. An operator cannot
    /// override this, because the risk is lost data and not just failed requests.
    /// </summary>
    internal static SafetyResponse JudgeInMemoryNode(OkToStopResponse verdicts) => verdicts.LoseDisk.Verdict == SafetyVerdict.Safe
        ? verdicts.Stop
        : CreateVerdict(SafetyVerdict.Unsafe, [$"{verdicts.NodeId} loses its data when it stops.", .. verdicts.LoseDisk.Reasons]);

    /// <summary>
    /// Returns whether another node's stop check shows that a node must keep running. A partition that cannot spare the node that ran the
    /// check cannot spare any of its other available replicas either.
    /// </summary>
    internal static bool IsNeeded(string nodeId, SafetyResponse ofPeer, ClusterSnapshot cluster) =>
        ofPeer.Verdict == SafetyVerdict.Unsafe && ofPeer.PartitionsAtRisk.Any(partition =>
            cluster.Ring?.PreferenceLists.ElementAtOrDefault(partition)?.Contains(nodeId) == true
            && cluster.Assess().Availability.IsAvailable(nodeId, partition));

    private static NodeRestart ApplyStopCheck(NodeRestart node, SafetyResponse safety)
    {
        var canAcceptRisk = IsOverridable(safety);
        var mayStop = safety.Verdict == SafetyVerdict.Safe || (canAcceptRisk && node.IsRiskAccepted);
        return node with
        {
            Stage = mayStop ? RestartStage.MayStop : RestartStage.Blocked,
            Reason = string.Join(' ', safety.Reasons),
            CanAcceptRisk = canAcceptRisk,
        };
    }

    /// <summary>Describes each member that cannot be relied on. The node's own list is newer, but others may see more faults.</summary>
    private static List<string> ListFaults(MembersResponse ownView, ClusterSnapshot cluster, string exceptNodeId) =>
    [
        .. ownView.Members.Select(member => KeyValuePair.Create(member.NodeId, MemberConditions.Of(member)))
            .Concat(cluster.Assess().Conditions).Distinct()
            .Where(member => member.Key != exceptNodeId)
            .Where(member => member.Value.IsFault() || member.Value.IsChange() || member.Value == MemberCondition.WaitingToJoin)
            .Select(member => $"{HealthWording.Describe(member.Key, member.Value)}."),
    ];

    private static SafetyResponse CreateVerdict(SafetyVerdict verdict, IReadOnlyList<string> reasons) =>
        new() { Verdict = verdict, PartitionsAtRisk = [], Reasons = reasons };
}
