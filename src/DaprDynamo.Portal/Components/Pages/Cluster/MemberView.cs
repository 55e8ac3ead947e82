using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>The view model of a member in the node list and on the node's page.</summary>
public sealed record MemberView
{
    /// <summary>The member's entry in the member list.</summary>
    public required MemberResponse Member { get; init; }

    /// <summary>The portal's view of the node; null if the portal does not poll it.</summary>
    public required NodeSnapshot? Node { get; init; }

    public required MemberCondition Condition { get; init; }

    /// <summary>The severity with which the condition is displayed.</summary>
    public Tone Tone => MemberStates.Of(Condition).Tone;

    /// <summary>The condition's label, such as <c>joining</c>.</summary>
    public string State => IsWaitingToLeave && Condition == MemberCondition.Leaving ? "waiting to leave" : MemberStates.Of(Condition).Label;

    /// <summary>Whether the member was asked to leave, but cannot start yet.</summary>
    public bool IsWaitingToLeave { get; init; }

    /// <summary>A short explanation of the state; null if none is needed.</summary>
    public required string? Reason { get; init; }

    /// <summary>The number of partitions for which the member is the primary replica.</summary>
    public required int PrimaryPartitionCount { get; init; }

    /// <summary>The number of partitions that the member stores.</summary>
    public required int StoredPartitionCount { get; init; }

    /// <summary>The member's partition count divided by the cluster average; null if it stores no partitions.</summary>
    public required double? RelativeLoad { get; init; }

    /// <summary>The number of hints that other nodes hold for this member.</summary>
    public required long IncomingHints { get; init; }

    /// <summary>The number of hints that this member holds for other nodes; null while unknown.</summary>
    public long? OutgoingHints => Node?.Stats?.Hints.Pending.Values.Sum();

    /// <summary>The 99th percentile of latency in the last minute, in milliseconds; null if there were no requests.</summary>
    public double? P99Ms { get; init; }

    /// <summary>When the node's process started; null if unknown.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>The member's zone in the ring, followed by its configured zone if that is not in effect.</summary>
    public string ZoneText => Member.ConfiguredZone is { } configured ? $"{Member.Zone} (configured: {configured})" : Member.Zone;

    /// <summary>Whether the member has neither left nor been removed.</summary>
    public bool IsCurrentMember => Member.IsPresent();

    /// <summary>Whether the member is ready and has no ring change in progress.</summary>
    public bool IsReadyAndIdle => IsCurrentMember && Member is { State: MemberState.Ready, Phase: ChangePhase.None };

    /// <summary>Whether the member responds both to the portal and to the other nodes.</summary>
    public bool IsResponsive => Condition != MemberCondition.NotResponding;

    /// <summary>Whether the cluster has lost the majority that every ring change needs.</summary>
    public bool ClusterNeedsRecovery { get; init; }

    /// <summary>
    /// The available operations: a ready, responsive member can leave, and an unresponsive one can be replaced or removed.
    /// </summary>
    public IReadOnlyList<RingChange> AvailableChanges => this switch
    {
        { ClusterNeedsRecovery: true } => [],
        { IsCurrentMember: true, IsResponsive: false } =>
            [new(RingChangeKind.Replace, Member.NodeId), new(RingChangeKind.Remove, Member.NodeId)],
        { IsReadyAndIdle: true, IsWaitingToLeave: false } => [new(RingChangeKind.Leave, Member.NodeId)],
        _ => [],
    };

    /// <summary>The join or replacement for which the member is waiting; null unless it is new.</summary>
    public RingChange? PendingJoin => Member switch
    {
        { State: not MemberState.New } or { IsRemoved: true } => null,
        { Replaces: { } replacedId } => new(RingChangeKind.Replace, replacedId, ReplacementId: Member.NodeId),
        _ => new(RingChangeKind.Join, Member.NodeId),
    };

    /// <summary>The member's leave while it copies; otherwise null.</summary>
    public RingChange? CancellableLeave => Member is { State: MemberState.Leaving, Phase: ChangePhase.Copying, IsRemoved: false }
        ? new(RingChangeKind.Leave, Member.NodeId)
        : null;

    /// <summary>Creates the view models of all members, with their latencies and start times.</summary>
    /// <param name="snapshot">The current snapshot.</param>
    /// <param name="zone">The time zone in which times are displayed.</param>
    public static IReadOnlyList<MemberView> Of(PortalSnapshot snapshot, BrowserZone zone)
    {
        var startTimes = snapshot.Activity.LatestNodeSamples.ToDictionary(
            sample => sample.NodeId,
            DateTimeOffset? (sample) => sample.ReportedAt.AddSeconds(-sample.UptimeSeconds),
            StringComparer.Ordinal);
        return
        [
            .. Of(snapshot.Cluster, snapshot.Activity.LastMinute, zone)
                .Select(view => view with { StartedAt = startTimes.GetValueOrDefault(view.Member.NodeId) }),
        ];
    }

    /// <summary>Creates the view models of all members: current members first, each group in natural ID order.</summary>
    /// <param name="snapshot">The current snapshot.</param>
    /// <param name="lastMinute">The activity of the last minute; null if latencies are not needed.</param>
    /// <param name="zone">The time zone of a time in <see cref="Reason"/>; null if the reason is not displayed.</param>
    public static IReadOnlyList<MemberView> Of(ClusterSnapshot snapshot, ActivityStep? lastMinute = null, BrowserZone? zone = null)
    {
        var loads = (snapshot.Ring?.Members ?? []).ToDictionary(member => member.NodeId, StringComparer.Ordinal);
        var mean = loads.Values.Where(load => load.ReplicaPartitions > 0).Select(load => load.ReplicaPartitions).DefaultIfEmpty(0)
            .Average();
        var assessment = snapshot.Assess();
        var latencies = (lastMinute?.Nodes ?? []).ToDictionary(
            node => node.NodeId,
            node => node.Counters.Latencies.PercentileMs(0.99),
            StringComparer.Ordinal);
        return
        [
            .. (snapshot.Members?.Members ?? []).Select(CreateView)
                .OrderBy(view => !view.IsCurrentMember).ThenBy(view => view.Member.NodeId, NodePalette.NaturalOrder),
        ];

        MemberView CreateView(MemberResponse member)
        {
            var id = member.NodeId;
            var node = snapshot.Nodes.GetValueOrDefault(id);
            var load = loads.GetValueOrDefault(id);
            var condition = assessment.ConditionOf(id);
            return new MemberView
            {
                Member = member,
                Node = node,
                ClusterNeedsRecovery = assessment.Has(ClusterProblemKinds.MostMembersDown),
                Condition = condition,
                IsWaitingToLeave = snapshot.FindWaitingLeave(member) is not null,
                Reason = DescribeStateReason(member, node, snapshot, zone ?? BrowserZone.Utc),
                PrimaryPartitionCount = load?.Primaries ?? 0,
                StoredPartitionCount = load?.ReplicaPartitions ?? 0,
                RelativeLoad = load is { ReplicaPartitions: > 0 } && mean > 0 ? load.ReplicaPartitions / mean : null,
                IncomingHints = snapshot.Nodes.Values.Sum(holder => holder.Stats?.Hints.Pending.GetValueOrDefault(id) ?? 0),
                P99Ms = latencies.GetValueOrDefault(id),
            };
        }
    }

    private static string? DescribeStateReason(
        MemberResponse member, NodeSnapshot? node, ClusterSnapshot cluster, BrowserZone zone) => member switch
        {
            { IsRemoved: true, State: not MemberState.Left } => "other nodes are copying its data",
            { IsRemoved: true } or { State: MemberState.Left } => member.Warning,
            _ when node?.Feed == FeedState.Lost => $"no response since {zone.Format(node.FeedSince)}",
            _ when cluster.Assess().ConditionOf(member.NodeId) == MemberCondition.NotResponding => "other nodes cannot reach it",
            { State: MemberState.New } when HealthWording.ExplainWait(member, cluster) is { } cause => cause,
            { State: MemberState.Pending, Phase: ChangePhase.Copying } => "copying its data",
            { State: MemberState.Leaving, Phase: ChangePhase.Copying } => "other nodes are copying its data",
            { Phase: ChangePhase.Copying } => "copying additional partitions",
            { Phase: not ChangePhase.None } => "propagating the ring change",
            { IncompleteCopies: { } incomplete } when cluster.Assess().ConditionOf(member.NodeId).IsFault() =>
                $"may be missing older writes in {DisplayFormat.Count(incomplete.Partitions, "partition")} "
                + $"until {(incomplete.WaitsFor.Count == 0 ? "all nodes are" : $"{string.Join(" or ", incomplete.WaitsFor)} is")} back",
            _ when node?.EventsError is { } error => error,
            _ => member.Replaces is { } replaced ? $"replaces {replaced}" : null,
        };
}
