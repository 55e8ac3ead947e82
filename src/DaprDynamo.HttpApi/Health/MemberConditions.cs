using DaprDynamo.Contracts.Admin;
using static DaprDynamo.Contracts.Admin.MemberCondition;

namespace DaprDynamo.HttpApi.Health;

/// <summary>Decides a member's condition, and names it. Every rule and display uses this, so that they cannot disagree.</summary>
public static class MemberConditions
{
    /// <summary>Judges an entry of one node's member list.</summary>
    public static MemberCondition Of(MemberResponse member) => member switch
    {
        { IsRemoved: true } or { State: MemberState.Left } => StageOf(member),
        { Health: MemberHealth.Suspect } => NotResponding,
        { Disk: MemberDisk.Failing } => DiskFailing,
        { Disk: MemberDisk.Stalled } => DiskStalled,
        { Disk: MemberDisk.Full } => DiskFull,
        { IncompleteCopies: not null } => CopyingMissingData,
        _ when IsCatchingUp(member) => NotReady,
        _ when member.IsWaitingToLeave() => Leaving,
        _ when StageOf(member) == Ready && ProblemLimits.IsDiskNearlyFull(member.DiskUsedPercent) => DiskNearlyFull,
        _ => StageOf(member),
    };

    /// <summary>Returns the condition that a member has by its membership alone.</summary>
    public static MemberCondition StageOf(MemberResponse member) => member switch
    {
        { State: MemberState.Left } => member.IsRemoved ? Removed : Left,
        { IsRemoved: true } => BeingRemoved,
        { State: MemberState.Leaving } => Leaving,
        { State: MemberState.Pending } => Joining,
        { State: MemberState.New } => WaitingToJoin,
        { State: MemberState.Ready } => member.Phase == ChangePhase.None ? Ready : Rebalancing,
        _ => Unknown,
    };

    /// <summary>Whether a member has neither left nor been removed. Joining and leaving members are present.</summary>
    public static bool IsPresent(this MemberResponse member) => member is { IsRemoved: false, State: not MemberState.Left };

    /// <summary>Whether a member was asked to leave, but has not started to. It starts by itself as soon as it can.</summary>
    public static bool IsWaitingToLeave(this MemberResponse member) =>
        member is { IsLeaveRequested: true, State: MemberState.Ready, IsRemoved: false };

    /// <summary>Whether a member is not ready although it is not changing the ring. A worse condition can hide this.</summary>
    internal static bool IsCatchingUp(MemberResponse member) => member.IsReady == false && StageOf(member) == Ready;

    public static string LabelOf(MemberCondition condition) => condition switch
    {
        DiskNearlyFull => "Disk nearly full",
        WaitingToJoin => "Waiting to join",
        NotReady => "Not ready",
        CopyingMissingData => "Copying missing data",
        DiskFull => "Disk full",
        DiskStalled => "Disk stalled",
        DiskFailing => "Disk failing",
        NotResponding => "Not responding",
        BeingRemoved => "Being removed",
        _ => condition.ToString(),
    };

    /// <summary>Whether some copies of the member cannot be relied on.</summary>
    public static bool IsFault(this MemberCondition condition) => condition is >= NotReady and <= BeingRemoved;

    /// <summary>Whether the member does not respond, or its removal is unfinished.</summary>
    public static bool IsLost(this MemberCondition condition) => condition is NotResponding or BeingRemoved;

    /// <summary>Whether partitions move because of the member.</summary>
    public static bool IsChange(this MemberCondition condition) => condition is Rebalancing or Joining or Leaving or BeingRemoved;

    /// <summary>Whether the member takes part in reads. One that is catching up does.</summary>
    internal static bool CanRead(this MemberCondition condition) => condition <= DiskFull;

    internal static bool CanWrite(this MemberCondition condition) => condition < DiskFull;
}
