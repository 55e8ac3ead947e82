using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>The stage of a ring change.</summary>
public enum ChangeStage
{
    /// <summary>The new node has not been started, or has not found the cluster yet.</summary>
    NotStarted,

    /// <summary>The change is requested, and waits for another change to finish.</summary>
    Waiting,

    /// <summary>Nodes are copying partitions.</summary>
    Copying,

    /// <summary>Copying is complete, and the nodes are switching to the new owners.</summary>
    Switching,

    /// <summary>The change is complete.</summary>
    Done,
}

/// <summary>
/// The progress of a ring change. It is derived from the member list alone, so all users see the same progress, even after a reload.
/// </summary>
/// <param name="Stage">The current stage.</param>
/// <param name="Text">The status message, without a final period.</param>
/// <param name="PartitionsDone">The number of partition replicas copied so far.</param>
/// <param name="PartitionsTotal">The total number of partition replicas to copy; 0 while unknown.</param>
/// <param name="SecondsLeft">The estimated remaining copy time; null while unknown.</param>
public sealed record ChangeProgress(
    ChangeStage Stage, string Text, int PartitionsDone = 0, int PartitionsTotal = 0, double? SecondsLeft = null)
{
    /// <summary>Whether a new node is running, but has not been admitted to the ring yet.</summary>
    public bool IsWaitingToJoin { get; init; }

    /// <summary>Whether the member has accepted the request to leave, but cannot start yet.</summary>
    public bool IsWaitingToLeave { get; init; }

    /// <summary>Why the change is blocked, and the remedy, as sentences; null if no obstacle is known.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Whether the change has not started yet.</summary>
    public bool IsPending => Stage is ChangeStage.NotStarted or ChangeStage.Waiting;

    /// <summary>Whether the change has started but is not complete.</summary>
    public bool IsInProgress => Stage is ChangeStage.Copying or ChangeStage.Switching;

    /// <summary>Derives a change's progress from a cluster snapshot.</summary>
    /// <param name="change">The change, which must name its nodes.</param>
    /// <param name="cluster">The current snapshot.</param>
    public static ChangeProgress Of(RingChange change, ClusterSnapshot cluster)
    {
        var members = cluster.Members?.Members ?? [];
        var member = members.FirstOrDefault(member => member.NodeId == change.ChangingNodeId);
        var progress = change.Kind switch
        {
            RingChangeKind.Join or RingChangeKind.Replace => ComputeJoinProgress(change, member, members),
            RingChangeKind.Leave or RingChangeKind.Remove => ComputeLeaveProgress(change, member, members),
            _ => ComputeRebalanceProgress(members),
        };
        var obstacle = member is null ? null : HealthWording.ExplainWait(member, cluster);
        var advice = HealthWording.AdviseRecovery(cluster) is { } remedy ? $" {remedy}" : null;
        return progress with
        {
            Obstacle = obstacle is null ? cluster.Members?.ChangeWaitsFor : obstacle + advice,
            IsWaitingToLeave = change.Kind == RingChangeKind.Leave && member is not null && cluster.FindWaitingLeave(member) is not null,
        };
    }

    private static ChangeProgress ComputeJoinProgress(
        RingChange change, MemberResponse? member, IReadOnlyList<MemberResponse> members) => member switch
        {
            // Report the join as not started if the member is unknown, has left or was removed. In the last two cases, the entry belongs to
            // a former member whose ID the new node reuses.
            null or { State: MemberState.Left } or { IsRemoved: true } =>
                new(ChangeStage.NotStarted, $"{change.ChangingNodeId} has not started yet"),
            { State: MemberState.New } =>
                new(ChangeStage.Waiting, $"{member.NodeId} is running and waiting to join") { IsWaitingToJoin = true },
            { State: MemberState.Ready, Phase: ChangePhase.None } => new(
                ChangeStage.Done,
                change.Kind == RingChangeKind.Replace
                    ? $"{member.NodeId} has replaced {change.NodeId}"
                    : $"{member.NodeId} has joined the cluster"),
            { Phase: ChangePhase.Copying } => SumTransferProgress(members),
            _ => new(ChangeStage.Switching, $"{member.NodeId} has copied its data and is starting to serve reads"),
        };

    private static ChangeProgress ComputeLeaveProgress(
        RingChange change, MemberResponse? member, IReadOnlyList<MemberResponse> members) => member switch
        {
            null or { State: MemberState.Left } =>
                new(
                    ChangeStage.Done,
                    change.Kind == RingChangeKind.Remove ? $"{change.NodeId} has been removed" : $"{change.NodeId} has left"),
            // Report a removal as waiting until the member is flagged as removed. Check this before the Leaving state, because a member
            // that died during an earlier, voluntary leave is also in that state.
            { IsRemoved: false } when change.Kind == RingChangeKind.Remove =>
                new(ChangeStage.Waiting, $"{member.NodeId} is about to be removed"),
            { Phase: ChangePhase.Copying, State: MemberState.Leaving } => SumTransferProgress(members),
            { State: MemberState.Leaving } =>
                new(ChangeStage.Switching, $"The other nodes have copied the keys from {member.NodeId} and are starting to serve them"),
            _ => new(ChangeStage.Waiting, $"{member.NodeId} is waiting to leave"),
        };

    private static ChangeProgress ComputeRebalanceProgress(IReadOnlyList<MemberResponse> members)
    {
        var changing = members.FirstOrDefault(member => member is { State: MemberState.Ready, Phase: not ChangePhase.None });
        return changing switch
        {
            null => new(ChangeStage.Waiting, "The nodes are planning the next step of the rebalance"),
            { Phase: ChangePhase.Copying } => SumTransferProgress(members),
            _ => new(ChangeStage.Switching, $"{changing.NodeId} has copied its data and is starting to serve reads"),
        };
    }

    /// <summary>
    /// Returns the progress of the copying stage by summing all members' partition transfers. Only one ring change runs at a time, so every
    /// transfer belongs to it, whether a joining node or the successors of a leaving node do the copying.
    /// </summary>
    private static ChangeProgress SumTransferProgress(IReadOnlyList<MemberResponse> members)
    {
        var transfers = members.Select(member => member.Transfer).OfType<TransferResponse>().ToList();
        var done = transfers.Sum(transfer => transfer.PartitionsDone);
        var total = transfers.Sum(transfer => transfer.PartitionsTotal);
        var left = transfers.Max(transfer => transfer.SecondsLeft);
        if (total == 0)
        {
            return new(ChangeStage.Copying, "Starting to copy partitions");
        }

        var timeLeft = left is { } seconds ? $", {DisplayFormat.Duration(Math.Ceiling(seconds))} left" : "";
        var text = $"{DisplayFormat.Count(done)} of {DisplayFormat.Count(total)} partitions copied{timeLeft}";
        return new(ChangeStage.Copying, text, done, total, left);
    }
}
