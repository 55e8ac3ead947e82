using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>The view model of a node on the overview page.</summary>
/// <param name="Tone">The severity with which the state is displayed.</param>
/// <param name="State">The state's label.</param>
/// <param name="IsUnresponsive">Whether the node is unresponsive.</param>
/// <param name="Primaries">The number of partitions for which the node is the primary replica.</param>
/// <param name="Replicas">The number of partitions that the node stores.</param>
/// <param name="KeyCopies">The number of live keys that the node stores; null until the node has reported statistics.</param>
/// <param name="SizeBytes">The store's size; null until the node has reported statistics.</param>
/// <param name="Hints">The number of hints that other nodes hold for this node.</param>
public sealed record RingNode(
    string NodeId, Tone Tone, string State, bool IsUnresponsive, int Primaries, int Replicas, long? KeyCopies, long? SizeBytes, long Hints)
{
    /// <summary>Whether the node can stop; unknown if the node does not respond.</summary>
    public SafetyVerdict StopVerdict { get; init; } = SafetyVerdict.Unknown;

    /// <inheritdoc cref="MemberResponse.DiskUsedPercent"/>
    public int? DiskUsedPercent { get; init; }
}

/// <summary>The view model of the overview's ring, derived from a cluster snapshot.</summary>
public sealed record RingView
{
    /// <summary>The ring as a node reported it.</summary>
    public required RingResponse Ring { get; init; }

    /// <summary>The current members, including joining and leaving ones, in natural ID order.</summary>
    public required IReadOnlyList<RingNode> Nodes { get; init; }

    /// <summary>The displayed preference lists. While a change is animated, these are the lists from before the change.</summary>
    public required IReadOnlyList<IReadOnlyList<string>> PreferenceLists { get; init; }

    /// <summary>The positions of the nodes and partitions.</summary>
    public required RingLayout Layout { get; init; }

    /// <summary>The animated ring change; null for none.</summary>
    public RingAnimation? Animation { get; init; }

    /// <summary>The available copies of the displayed partitions.</summary>
    public required RingStatus Status { get; init; }

    /// <summary>The number of tracks, which is the length of the longest preference list; at least 1.</summary>
    public required int TrackCount { get; init; }

    /// <summary>Whether the portal is cut off from the cluster, so that it cannot know which copies are available.</summary>
    public bool IsStale { get; init; }

    /// <summary>Whether a node reports lost records, so that even available copies lack data.</summary>
    public bool HasLostRecords { get; init; }

    /// <summary>Returns the node at a position of a partition's preference list; null if the list is shorter.</summary>
    public string? ReplicaAt(int partition, int position) => PreferenceLists[partition].ElementAtOrDefault(position);

    /// <summary>Returns the displayed node with an ID; null if there is none.</summary>
    public RingNode? FindNode(string? nodeId) => Nodes.FirstOrDefault(node => node.NodeId == nodeId);

    /// <summary>Creates the view model; returns null until the ring is known.</summary>
    /// <param name="snapshot">The cluster snapshot.</param>
    /// <param name="animation">The animated ring change; null for none.</param>
    /// <param name="before">The previous view model, whose layout and status are reused if they are still valid.</param>
    /// <param name="assessment">The assessment that the page shows; null for that of the snapshot.</param>
    public static RingView? Of(
        ClusterSnapshot snapshot, RingAnimation? animation = null, RingView? before = null, ClusterAssessment? assessment = null)
    {
        if (snapshot is not { Ring: { } ring, Members: { } members })
        {
            return null;
        }

        var lists = animation?.PreferenceListsBefore ?? ring.PreferenceLists;
        var loads = ring.Members.ToDictionary(member => member.NodeId, StringComparer.Ordinal);
        assessment ??= snapshot.Assess();
        var present = members.Members.Where(member => member.IsPresent())
            .Select(member => Of(
                member,
                assessment.ConditionOf(member.NodeId),
                loads.GetValueOrDefault(member.NodeId),
                snapshot.Nodes.GetValueOrDefault(member.NodeId),
                snapshot.CountDeliverableHints(member.NodeId),
                animation))
            .Select(node => node with { StopVerdict = assessment.Stops.GetValueOrDefault(node.NodeId)?.Verdict ?? SafetyVerdict.Unknown })
            .ToList();
        var availability = assessment.Availability;

        // Keep showing a node that was removed or has left for as long as the displayed preference lists name it.
        var departed = lists.SelectMany(list => list).Except(present.Select(node => node.NodeId), StringComparer.Ordinal)
            .Select(nodeId => availability.IsUnavailable(nodeId)
                ? new RingNode(nodeId, Tone.Unknown, "being removed", IsUnresponsive: true, 0, 0, null, null, 0)
                : new RingNode(nodeId, Tone.Busy, "leaving", IsUnresponsive: false, 0, 0, null, null, 0));
        var nodes = present.Concat(departed).OrderBy(node => node.NodeId, NodePalette.NaturalOrder).ToList();
        var canReuseLayout = before is not null
            && ReferenceEquals(before.PreferenceLists, lists)
            && ReferenceEquals(before.Animation?.PreferenceListsAfter, animation?.PreferenceListsAfter)
            && before.Nodes.Select(node => node.NodeId).SequenceEqual(nodes.Select(node => node.NodeId));
        var canReuseStatus = canReuseLayout && before!.Status.Availability.HasSameContentAs(availability);
        return new RingView
        {
            Ring = ring,
            Nodes = nodes,
            PreferenceLists = lists,
            Animation = animation,
            Layout = canReuseLayout
                ? before!.Layout
                : RingLayout.Of([.. nodes.Select(node => node.NodeId)], lists, animation?.PreferenceListsAfter),
            Status = canReuseStatus ? before!.Status : new RingStatus(ring, lists, availability),
            TrackCount = lists.Select(list => list.Count).Append(1).Max(),
            IsStale = snapshot.Error is not null || present.TrueForAll(node => node.IsUnresponsive),
            HasLostRecords = assessment.Has(ClusterProblemKinds.RecordsLost),
        };
    }

    private static RingNode Of(
        MemberResponse member, MemberCondition condition, RingMemberResponse? load, NodeSnapshot? node, long hints,
        RingAnimation? animation)
    {
        var (tone, state) = MemberStates.Of(condition);
        if (tone == Tone.Good && animation is not null && animation.Moves.ContainsKey(member.NodeId)
            && !animation.PreferenceListsBefore.Any(list => list.Contains(member.NodeId)))
        {
            // The node is ready, but show it as joining until the animation has finished.
            tone = Tone.Busy;
            state = "joining";
        }

        return new RingNode(
            member.NodeId, tone, state, condition == MemberCondition.NotResponding, load?.Primaries ?? 0, load?.ReplicaPartitions ?? 0,
            node?.Stats?.Store.LiveKeys, node?.Stats?.Store.SizeBytes, hints)
        {
            DiskUsedPercent = member.DiskUsedPercent,
        };
    }
}
