using System.Globalization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>How far a change of the ring is.</summary>
public enum ChangeStage
{
    /// <summary>The new node was not started, or has not found the cluster yet.</summary>
    NotStarted,

    /// <summary>It is wanted and has not begun: another change comes first.</summary>
    Waiting,

    /// <summary>Partitions are copied.</summary>
    Copying,

    /// <summary>All is copied, and the nodes agree on who serves what from now on.</summary>
    Switching,

    /// <summary>It is done.</summary>
    Done,
}

/// <summary>How far a change of the ring is, as the members tell: the same for everybody who looks, also after a page was loaded anew.</summary>
/// <param name="Stage">How far it is.</param>
/// <param name="Text">The same in a sentence without its full stop.</param>
/// <param name="PartitionsDone">Partition copies made.</param>
/// <param name="PartitionsTotal">Partition copies to make, those included; 0 while that is not known.</param>
/// <param name="SecondsLeft">How long the copying will take; null while that cannot be told.</param>
public sealed record ChangeProgress(ChangeStage Stage, string Text, int PartitionsDone = 0, int PartitionsTotal = 0, double? SecondsLeft = null)
{
    /// <summary>Whether nothing of it has begun.</summary>
    public bool IsAhead => Stage is ChangeStage.NotStarted or ChangeStage.Waiting;

    /// <summary>Whether it has begun and is not done.</summary>
    public bool IsUnderWay => Stage is ChangeStage.Copying or ChangeStage.Switching;

    /// <summary>Looks how far a change is.</summary>
    /// <param name="change">The change; it names its nodes.</param>
    /// <param name="cluster">The cluster.</param>
    public static ChangeProgress Of(RingChange change, ClusterSnapshot cluster)
    {
        ArgumentNullException.ThrowIfNull(change);
        ArgumentNullException.ThrowIfNull(cluster);
        var members = cluster.Members?.Members ?? [];
        var member = members.FirstOrDefault(member => member.NodeId == change.ChangingId);
        return change.Kind switch
        {
            RingChangeKind.Join or RingChangeKind.Replace => OfNewcomer(change, member, members),
            RingChangeKind.Leave or RingChangeKind.Remove => OfLeaver(change, member, members),
            _ => OfRebalance(members),
        };
    }

    private static ChangeProgress OfNewcomer(RingChange change, MemberResponse? member, IReadOnlyList<MemberResponse> members) => member switch
    {
        // One that left or was removed is from before, and may come again under its name.
        null or { State: MemberState.Left } or { IsRemoved: true } => new(ChangeStage.NotStarted, $"{change.ChangingId} has not started yet"),
        { State: MemberState.New } => new(ChangeStage.Waiting, $"{member.NodeId} is running and waiting to join"),
        { State: MemberState.Ready, Phase: ChangePhase.None } => new(
            ChangeStage.Done,
            change.Kind == RingChangeKind.Replace
                ? $"{member.NodeId} has replaced {change.NodeId}"
                : $"{member.NodeId} has joined the cluster"),
        { Phase: ChangePhase.Copying } => Copying(members),
        _ => new(ChangeStage.Switching, $"{member.NodeId} has copied its data and is starting to serve reads"),
    };

    private static ChangeProgress OfLeaver(RingChange change, MemberResponse? member, IReadOnlyList<MemberResponse> members) => member switch
    {
        null or { State: MemberState.Left } =>
            new(ChangeStage.Done, change.Kind == RingChangeKind.Remove ? $"{change.NodeId} has been removed" : $"{change.NodeId} has left"),
        // One that was leaving when it died is still to be removed.
        { IsRemoved: false } when change.Kind == RingChangeKind.Remove => new(ChangeStage.Waiting, $"{member.NodeId} is about to be removed"),
        { Phase: ChangePhase.Copying, State: MemberState.Leaving } => Copying(members),
        { State: MemberState.Leaving } =>
            new(ChangeStage.Switching, $"The other nodes have copied the keys from {member.NodeId} and are starting to serve them"),
        _ => new(ChangeStage.Waiting, $"{member.NodeId} is waiting to leave"),
    };

    private static ChangeProgress OfRebalance(IReadOnlyList<MemberResponse> members) => members.FirstOrDefault(member => member is { State: MemberState.Ready, Phase: not ChangePhase.None }) switch
    {
        null => new(ChangeStage.Waiting, "The nodes are planning the next step of the rebalance"),
        { Phase: ChangePhase.Copying } => Copying(members),
        var taker => new(ChangeStage.Switching, $"{taker.NodeId} has copied its data and is starting to serve reads"),
    };

    /// <summary>Whoever takes over copies: a newcomer itself, and when a node goes, the others. One change is under way at a time.</summary>
    private static ChangeProgress Copying(IReadOnlyList<MemberResponse> members)
    {
        var transfers = members.Select(member => member.Transfer).OfType<TransferResponse>().ToList();
        var (done, total) = (transfers.Sum(transfer => transfer.PartitionsDone), transfers.Sum(transfer => transfer.PartitionsTotal));
        var left = transfers.Max(transfer => transfer.SecondsLeft);
        return total == 0
            ? new(ChangeStage.Copying, "Starting to copy partitions")
            : new(ChangeStage.Copying, $"{Count(done)} of {Count(total)} partitions copied{(left is { } seconds ? $", {Amounts.Duration(Math.Ceiling(seconds))} left" : "")}", done, total, left);
    }

    private static string Count(int count) => count.ToString("N0", CultureInfo.InvariantCulture);
}
