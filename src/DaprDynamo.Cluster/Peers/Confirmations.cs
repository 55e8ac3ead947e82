using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Which members' words a step of a change needs, and whether they are there. Everybody who answers must have given it;
/// whoever has been silent for long is left out, as long as more than half of the members remain, or an operator has forced
/// the change: what such a member still does by an old view the others refuse (see <see cref="EpochGate"/>).
/// </summary>
internal sealed class Confirmations(NodeContext node, ReplicaClient replicas, EpochTracker views)
{
    /// <summary>Why no change can begin or end.</summary>
    internal const string MostAreDown = "A ring change needs a majority of the members, and too many members are down.";

    /// <summary>Whether a member has been silent for so long that changes go on without it.</summary>
    internal bool IsDown(string nodeId) => replicas.Detector.SuspectFor(nodeId) is { } silent && silent.TotalMilliseconds >= node.Options.DownAfterMs;

    /// <summary>Whether no request anywhere uses a view from before an epoch.</summary>
    /// <param name="view">The node's own view.</param>
    /// <param name="epoch">The epoch.</param>
    internal bool AreAllSettled(ClusterView view, ulong epoch) =>
        WaitReason(view, epoch) is null;

    /// <summary>A member whose word is missing, and what is missing; null when nothing is.</summary>
    internal string? WaitReason(ClusterView view, ulong epoch)
    {
        if (views.SettledEpoch < epoch)
        {
            return $"{node.SelfId} is still serving requests that started before the ring change.";
        }

        var given = Voters(view).Where(nodeId => nodeId == node.SelfId || (HasSettled(nodeId, epoch) && !IsDown(nodeId))).ToHashSet(StringComparer.Ordinal);
        return Voters(view).FirstOrDefault(nodeId => !given.Contains(nodeId) && !IsDown(nodeId)) is { } missing
            ? $"{missing} has not confirmed the ring change yet."
            : AreMost(view, given.Contains) || IsForced(view) ? null : MostAreDown;
    }

    /// <summary>Whether half of the members or more have been silent for long: no change can end then.</summary>
    internal bool AreMostDown(ClusterView view) => !AreMost(view, nodeId => nodeId == node.SelfId || !IsDown(nodeId));

    /// <summary>Whether some are more than half of the members, as every change needs.</summary>
    internal static bool AreMost(ClusterView view, Func<string, bool> areAmong)
    {
        // None counts only while the first member forms the cluster.
        var counted = Counted(view);
        return counted.Count == 0 || counted.Count(areAmong) * 2 > counted.Count;
    }

    /// <summary>Whether an operator has forced the change that is under way.</summary>
    internal static bool IsForced(ClusterView view) => view.Changing.Any(record => record.IsForced);

    /// <summary>Whether a member has said that none of its requests uses a view from before an epoch.</summary>
    internal bool HasSettled(string nodeId, ulong epoch) => replicas.Statuses[nodeId]?.SettledEpoch >= epoch;

    /// <summary>Whether a member has copied what it gains by the change.</summary>
    internal bool HasCopied(string nodeId, ulong epoch) => replicas.Statuses[nodeId]?.CopiedEpoch == epoch;

    /// <summary>
    /// Whether so many members have the ring of a view on their disks that any majority of them would know of the change after a
    /// crash of all: one whose disk is full starts again with the ring from before, and more than half could serve by it.
    /// </summary>
    internal bool IsKeptByHalf(ClusterView view)
    {
        var counted = Counted(view);
        var kept = counted.Count(nodeId => (nodeId == node.SelfId ? node.Members.KeptEpoch : replicas.Statuses[nodeId]?.KeptEpoch) >= view.Epoch);
        return kept * 2 >= counted.Count;
    }

    /// <summary>Whether another member has the ring of a view on its disk, or there is no other.</summary>
    internal bool IsKeptByOthers(ClusterView view)
    {
        var others = Voters(view).Where(nodeId => nodeId != node.SelfId).ToList();
        return others.Count == 0 || others.Exists(nodeId => replicas.Statuses[nodeId]?.KeptEpoch >= view.Epoch);
    }

    /// <summary>Who keeps a partition that others are to copy, and is down, in a sentence; null when of each partition somebody can be asked.</summary>
    internal string? KeepersOutOfReach(ClusterView view) =>
        view.Ring.Moves.Partitions.Select(partition => view.Ring.From.PreferenceListOf(partition).Primaries).FirstOrDefault(keepers => !keepers.IsEmpty && keepers.All(IsDown)) is { IsDefault: false } silent
            ? $"All replicas of some partitions are down ({string.Join(", ", silent)}). "
                + "Start one of these nodes. If they are permanently lost, force their removal."
            : null;

    /// <summary>
    /// Who must return before a member may begin to leave, in a sentence: else too few replicas that answer would be left of some partition, and
    /// what the member keeps with a stand-in of the others would be on one disk. Null when there are enough.
    /// </summary>
    /// <param name="view">The cluster with the change in it.</param>
    /// <param name="leaverId">The member.</param>
    internal string? TooFewStay(ClusterView view, string leaverId) => Enumerable.Range(0, view.Settings.Space.Count)
        .Where(partition => view.Ring.From.PreferenceListOf(partition).Primaries.Contains(leaverId))
        .Select(partition => view.Ring.To.PreferenceListOf(partition).Primaries)
        .FirstOrDefault(keepers => keepers.Count(nodeId => !replicas.Detector.IsSuspect(nodeId)) * 2 <= keepers.Length) is { IsDefaultOrEmpty: false } few
            ? "Too few replicas of some partitions would remain available. "
                + $"Start or remove {string.Join(", ", few.Where(replicas.Detector.IsSuspect))} first."
            : null;

    /// <summary>Whether all remaining owners of some partition that loses a replica are down.</summary>
    internal bool AreRemainingOwnersDown(ClusterView view) =>
        view.Ring.Moves.Shrinking.Any(partition => view.Ring.To.PreferenceListOf(partition).Primaries.All(IsDown));

    /// <summary>Those whose word is asked for: all members but the dead ones that the change itself takes out.</summary>
    internal static IEnumerable<string> Voters(ClusterView view) => view.Present.Where(nodeId =>
        !view.Members[nodeId].IsRemoved && !view.Members.Values.Any(record => record.Replaces == nodeId && record.ReplacesIncarnation >= view.Members[nodeId].Incarnation));

    /// <summary>Those of whom a change needs more than half: of members that have never kept anything any number may be away.</summary>
    private static List<string> Counted(ClusterView view) => [.. Voters(view).Where(nodeId => view.Members[nodeId].State is not (MemberState.New or MemberState.Pending))];
}
