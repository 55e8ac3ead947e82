using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Says in a word or two how a member stands, the same on every page.</summary>
public static class MemberStates
{
    /// <summary>The state and how it looks.</summary>
    /// <param name="member">What its own record says.</param>
    /// <param name="node">What the portal knows of the node itself; null when it does not follow it.</param>
    public static (Tone Tone, string Words) Of(MemberResponse member, NodeSnapshot? node) => member switch
    {
        { IsRemoved: true } => (Tone.Unknown, "removed"),
        { State: MemberState.Left } => (Tone.Unknown, "left"),
        _ when node?.Feed == FeedState.Lost => (Tone.Bad, "unreachable"),
        { Health: MemberHealth.Suspect } => (Tone.Warn, "suspect"),
        _ when member.Impairment() is { } impairment => (member.Disk == MemberDisk.Healthy ? Tone.Warn : Tone.Bad, impairment),
        { State: MemberState.Leaving } => (Tone.Busy, "leaving"),
        { State: MemberState.Pending or MemberState.New } => (Tone.Busy, "joining"),
        { State: MemberState.Unknown } => (Tone.Unknown, "unknown"),
        { Phase: not ChangePhase.None } => (Tone.Busy, "rebalancing"),
        _ => (Tone.Good, "ready"),
    };
}
