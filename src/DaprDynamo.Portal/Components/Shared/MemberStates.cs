using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Maps a member's state to a label and a severity, so that all pages agree.</summary>
public static class MemberStates
{
    /// <summary>Returns the severity and label of a member's state.</summary>
    /// <param name="member">The member's entry in the member list.</param>
    /// <param name="node">The portal's view of the node; null if the portal does not poll it.</param>
    public static (Tone Tone, string Label) Of(MemberResponse member, NodeSnapshot? node) => member switch
    {
        { IsRemoved: true } => (Tone.Unknown, "removed"),
        { State: MemberState.Left } => (Tone.Unknown, "left"),
        _ when node?.Feed == FeedState.Lost => (Tone.Bad, "unreachable"),
        { Health: MemberHealth.Suspect } => (Tone.Warn, "suspect"),
        _ when member.GetHealthProblemLabel() is { } impairment => (member.Disk == MemberDisk.Healthy ? Tone.Warn : Tone.Bad, impairment),
        { State: MemberState.Leaving } => (Tone.Busy, "leaving"),
        { State: MemberState.Pending or MemberState.New } => (Tone.Busy, "joining"),
        { State: MemberState.Unknown } => (Tone.Unknown, "unknown"),
        { Phase: not ChangePhase.None } => (Tone.Busy, "rebalancing"),
        _ when ProblemLimits.IsDiskNearlyFull(member) => (Tone.Warn, "nearly full"),
        _ => (Tone.Good, "ready"),
    };
}
