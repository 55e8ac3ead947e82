using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>
/// Detects ring changes between one page's refreshes, and drives their animation. A small cluster completes a change too quickly to see, so
/// the animation may lag behind the actual progress.
/// </summary>
public sealed class RingAnimator
{
    /// <summary>The minimum number of frames in an animation.</summary>
    public const int MinFrames = 12;

    private RingResponse? _ring;
    private IReadOnlyList<IReadOnlyList<string>>? _preferenceListsBeforeChange;

    /// <summary>The animated ring change; null for none.</summary>
    public RingAnimation? Animation { get; private set; }

    /// <summary>The estimated remaining time, in seconds; null if there is no change or no estimate.</summary>
    public double? RingChangeSecondsLeft { get; private set; }

    /// <summary>Whether the animation lags behind the cluster, and needs another frame even without new data.</summary>
    public bool LagsBehindCluster { get; private set; }

    /// <summary>Detects a new ring change, and advances the animation by one frame.</summary>
    /// <param name="cluster">The current snapshot.</param>
    /// <param name="frameInterval">The interval between frames.</param>
    public void Advance(ClusterSnapshot cluster, TimeSpan frameInterval)
    {
        LagsBehindCluster = false;
        if (cluster.Ring is not { } ring)
        {
            return;
        }

        var target = ring.PreferenceListsAfter ?? ring.PreferenceLists;
        if (!ReferenceEquals(ring, _ring))
        {
            DetectChange(ring, target);
        }

        if (Animation is null)
        {
            return;
        }

        if (Animation.ArrivedReplicaCount == Animation.MoveCount && !ring.IsChanging)
        {
            Animation = null;
            _preferenceListsBeforeChange = target;
            RingChangeSecondsLeft = null;
            return;
        }

        var transfers = (cluster.Members?.Members ?? []).ToDictionary(member => member.NodeId, StringComparer.Ordinal);
        Animation = Animation.Advance(nodeId => CountReplicasCopiedBy(transfers.GetValueOrDefault(nodeId), ring), MinFrames);
        LagsBehindCluster = !ring.IsChanging || Animation.Moves.Any(node =>
            Animation.ArrivedReplicaCountByNode[node.Key] < Math.Min(
                node.Value.Count, CountReplicasCopiedBy(transfers.GetValueOrDefault(node.Key), ring)));
        var reportedSeconds = transfers.Values.Max(member => member.Transfer?.SecondsLeft);
        var animationSeconds =
            frameInterval.TotalSeconds * MinFrames * (Animation.MoveCount - Animation.ArrivedReplicaCount) / Animation.MoveCount;
        RingChangeSecondsLeft = LagsBehindCluster ? Math.Max(reportedSeconds ?? 0, animationSeconds) : reportedSeconds;
    }

    private void DetectChange(RingResponse ring, IReadOnlyList<IReadOnlyList<string>> target)
    {
        _ring = ring;
        if (_preferenceListsBeforeChange is null || _preferenceListsBeforeChange.Count != ring.Partitions)
        {
            // There is no earlier ring with the same number of partitions to animate from, so only remember this ring's preference lists as
            // the starting point of the next animation. During a ring change, these are the lists that reads use.
            _preferenceListsBeforeChange = ring.PreferenceLists;
            Animation = null;
        }

        if (Animation is null || !AreSamePreferenceLists(Animation.PreferenceListsAfter, target))
        {
            // Start a new animation. If the previous one is unfinished, begin at the ring that it would have ended with.
            _preferenceListsBeforeChange = Animation?.PreferenceListsAfter ?? _preferenceListsBeforeChange;
            Animation = RingAnimation.Between(_preferenceListsBeforeChange, target);
            _preferenceListsBeforeChange = Animation is null ? target : _preferenceListsBeforeChange;
        }
    }

    private static int CountReplicasCopiedBy(MemberResponse? member, RingResponse ring) =>
        !ring.IsChanging || member is null or { Phase: ChangePhase.Switched } ? int.MaxValue : member.Transfer?.PartitionsDone ?? 0;

    private static bool AreSamePreferenceLists(IReadOnlyList<IReadOnlyList<string>> one, IReadOnlyList<IReadOnlyList<string>> other) =>
        ReferenceEquals(one, other) || one.Zip(other).All(lists => lists.First.SequenceEqual(lists.Second));
}
