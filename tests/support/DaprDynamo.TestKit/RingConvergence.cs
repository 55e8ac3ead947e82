using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.TestKit;

/// <summary>
/// Checks that all nodes see the same stable ring with exactly the expected members, and that no transfer is in progress.
/// </summary>
/// <param name="expectedIds">The IDs of the members that the ring should have.</param>
public sealed class RingConvergence(IReadOnlyCollection<string> expectedIds)
{
    /// <summary>A description of the membership that each node last reported, for the message of a failed test.</summary>
    public string LatestViewsDescription { get; private set; } = "No node has responded.";

    /// <summary>The progress of the ring change, as each node last reported it.</summary>
    public string Progress { get; private set; } = "";

    /// <summary>Returns whether the nodes' views have converged, and updates <see cref="LatestViewsDescription"/>.</summary>
    public bool HasConverged(IReadOnlyList<MembersResponse?> views)
    {
        ArgumentNullException.ThrowIfNull(views);
        LatestViewsDescription = string.Join("; ", views.Select(Describe));
        Progress = string.Join("; ", views.Select(ProgressOf));
        var present = (views.Count > 0 ? views[0]?.Members : null)?.Where(member => member.State != MemberState.Left).ToList() ?? [];
        return views.Select(view => view?.ViewDigest).Distinct().Count() == 1
            && present.TrueForAll(member => member is { State: MemberState.Ready, Phase: ChangePhase.None })
            // Also wait until no node is copying partitions, because a node that lost its disk serves no reads of a partition until it has
            // copied it again.
            && views.All(view => view!.Members.All(member => !member.IsSelf || member.Transfer is null))
            && present.Select(member => member.NodeId).ToHashSet(StringComparer.Ordinal).SetEquals(expectedIds);
    }

    /// <summary>
    /// Describes each member's state and transfer. It omits the epoch, which also advances while a change is aborted and restarted forever.
    /// </summary>
    internal static string ProgressOf(MembersResponse? view) => string.Join(", ", view?.Members.Select(DescribeMember) ?? []);

    private static string DescribeMember(MemberResponse member) => $"{member.NodeId} {member.State}/{member.Phase}"
        + (member.Transfer is { } transfer ? $" copied {transfer.PartitionsDone} of {transfer.PartitionsTotal}" : "");

    private static string Describe(MembersResponse? view) => $"epoch {view?.Epoch}, waits for '{view?.ChangeWaitsFor}': {ProgressOf(view)}";
}
