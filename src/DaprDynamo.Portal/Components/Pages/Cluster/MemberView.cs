using System.Globalization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>A member as the page shows it.</summary>
public sealed record MemberView
{
    /// <summary>What its own record says.</summary>
    public required MemberResponse Member { get; init; }

    /// <summary>What the portal knows of the node itself; null when it does not follow it.</summary>
    public required NodeSnapshot? Node { get; init; }

    /// <summary>How its state looks.</summary>
    public required Tone Tone { get; init; }

    /// <summary>Its state in words.</summary>
    public required string State { get; init; }

    /// <summary>Why it is in that state, in a few words; null when there is nothing to say.</summary>
    public required string? Reason { get; init; }

    /// <summary>How many partitions it is the primary of.</summary>
    public required int Primaries { get; init; }

    /// <summary>How many partitions it keeps.</summary>
    public required int Replicas { get; init; }

    /// <summary>How many partitions it keeps against the mean of those on the ring; null when it is not on it.</summary>
    public required double? LoadToMean { get; init; }

    /// <summary>How many records the others keep for it.</summary>
    public required long HintsForIt { get; init; }

    /// <summary>How many records it keeps for others; null while that is not known.</summary>
    public long? HintsKept => Node?.Stats?.Hints.Pending.Values.Sum();

    /// <summary>99 of 100 requests of the last minute took no longer, in milliseconds; null when there were none.</summary>
    public double? P99Ms { get; init; }

    /// <summary>Whether it belongs to the cluster, or is on its way in or out.</summary>
    public bool IsPresent => Member.IsPresent();

    /// <summary>Whether it is a full member with no change of its own under way.</summary>
    public bool IsAtRest => IsPresent && Member is { State: MemberState.Ready, Phase: ChangePhase.None };

    /// <summary>Whether it answers: the portal, and the member that was asked for its view.</summary>
    public bool Answers => Member.Answers(Node);

    /// <summary>What can be done with it: a node that answers may leave, and a dead one may be replaced or removed.</summary>
    public IReadOnlyList<RingChange> Changes => !IsPresent ? []
        : Answers ? IsAtRest ? [new(RingChangeKind.Leave, Member.NodeId)] : []
        : [new(RingChangeKind.Replace, Member.NodeId), new(RingChangeKind.Remove, Member.NodeId)];

    /// <summary>The members of a snapshot, those present first, in the order of their numbers.</summary>
    /// <param name="snapshot">The cluster.</param>
    /// <param name="lastMinute">What the nodes did in the last minute; null when that does not matter.</param>
    public static IReadOnlyList<MemberView> Of(ClusterSnapshot snapshot, ActivityStep? lastMinute = null)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        var loads = (snapshot.Ring?.Members ?? []).ToDictionary(member => member.NodeId, StringComparer.Ordinal);
        var mean = loads.Values.Where(load => load.ReplicaPartitions > 0).Select(load => load.ReplicaPartitions).DefaultIfEmpty(0).Average();
        var hints = snapshot.Nodes.Values.SelectMany(node => node.Stats?.Hints.Pending ?? new Dictionary<string, long>())
            .GroupBy(hint => hint.Key, hint => hint.Value, StringComparer.Ordinal).ToDictionary(hint => hint.Key, hint => hint.Sum(), StringComparer.Ordinal);
        var latencies = (lastMinute?.Nodes ?? []).ToDictionary(
            node => node.NodeId, node => LatencyDistribution.Sum(node.Done.Operations.Values.Select(verb => verb.Latencies)).PercentileMs(0.99), StringComparer.Ordinal);
        return
        [
            .. (snapshot.Members?.Members ?? [])
                .Select(member => Of(member, snapshot.Nodes.GetValueOrDefault(member.NodeId), loads.GetValueOrDefault(member.NodeId), mean, hints.GetValueOrDefault(member.NodeId)) with
                {
                    P99Ms = latencies.GetValueOrDefault(member.NodeId),
                })
                .OrderBy(view => !view.IsPresent).ThenBy(view => view.Member.NodeId, NodePalette.ByNumber),
        ];
    }

    private static MemberView Of(MemberResponse member, NodeSnapshot? node, RingMemberResponse? load, double mean, long hints)
    {
        var (tone, state) = MemberStates.Of(member, node);
        return new MemberView
        {
            Member = member,
            Node = node,
            Tone = tone,
            State = state,
            Reason = ReasonOf(member, node),
            Primaries = load?.Primaries ?? 0,
            Replicas = load?.ReplicaPartitions ?? 0,
            LoadToMean = load is { ReplicaPartitions: > 0 } && mean > 0 ? load.ReplicaPartitions / mean : null,
            HintsForIt = hints,
        };
    }

    private static string? ReasonOf(MemberResponse member, NodeSnapshot? node) => member switch
    {
        { IsRemoved: true, State: not MemberState.Left } => "other nodes are copying its data",
        { IsRemoved: true } or { State: MemberState.Left } => null,
        _ when node?.Feed == FeedState.Lost =>
            string.Create(CultureInfo.InvariantCulture, $"no response since {node.FeedSince.UtcDateTime:HH:mm:ss} UTC"),
        { Health: MemberHealth.Suspect } => "unreachable from other nodes",
        { State: MemberState.New } => "waiting to join",
        { State: MemberState.Pending, Phase: ChangePhase.Copying } => "copying its data",
        { State: MemberState.Leaving, Phase: ChangePhase.Copying } => "other nodes are copying its data",
        { Phase: ChangePhase.Copying } => "copying additional partitions",
        { Phase: not ChangePhase.None } => "propagating the ring change",
        { IncompleteCopies: { } incomplete } =>
            $"may be missing older writes in {Amounts.Count(incomplete.Partitions, "partition")} "
            + $"until {(incomplete.WaitsFor.Count == 0 ? "all nodes are" : $"{string.Join(" or ", incomplete.WaitsFor)} is")} back",
        _ when node?.EventsTrouble is { } trouble => trouble,
        _ => member.Replaces is { } replaced ? $"replaces {replaced}" : null,
    };
}
