using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>Whether members are there and answer, judged in the same way wherever it is shown.</summary>
internal static class MemberPresence
{
    /// <summary>Whether a member belongs to the cluster, or is on its way in or out.</summary>
    internal static bool IsPresent(this MemberResponse member) => !member.IsRemoved && member.State != MemberState.Left;

    /// <summary>Whether it answers: the portal, and the member that was asked for its view.</summary>
    /// <param name="member">The member.</param>
    /// <param name="node">What the portal knows of the node itself; null when it does not follow it.</param>
    internal static bool Answers(this MemberResponse member, NodeSnapshot? node) => member.Health != MemberHealth.Suspect && node?.Feed != FeedState.Lost;

    /// <summary>
    /// Why a member that responds cannot be relied on, in two words; null if it can, or if its state already explains it.
    /// </summary>
    internal static string? Impairment(this MemberResponse member) => member switch
    {
        { Disk: MemberDisk.Stalled } => "disk stalled",
        { Disk: MemberDisk.Failing } => "disk failing",
        { Disk: MemberDisk.Full } => "disk full",
        { IsReady: false, State: MemberState.Ready, Phase: ChangePhase.None } => "not ready",
        _ => null,
    };
}
