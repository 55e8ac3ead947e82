using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>Defines when a member counts as part of the cluster, so that all pages agree.</summary>
internal static class MemberPresence
{
    /// <summary>Returns whether a member has neither left nor been removed. Joining and leaving members are present.</summary>
    internal static bool IsPresent(this MemberResponse member) => !member.IsRemoved && member.State != MemberState.Left;
}
