using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Health;

/// <summary>Whether a peer can be relied on, with the reason if it cannot.</summary>
/// <param name="Safety">The verdict.</param>
/// <param name="Reason">Why the verdict is not <see cref="Safety.Safe"/>; null if it is.</param>
/// <param name="SuspectIds">The members that do not respond to the peer; null if the peer has not reported them.</param>
internal readonly record struct PeerSafety(Safety Safety, string? Reason = null, IReadOnlyList<string>? SuspectIds = null);

/// <summary>
/// The rules of the ok-to-stop check. They do no I/O. A partition is safe if enough peers are known to be reliable, unsafe if there are too
/// few even when the uncertain ones are counted, and unknown otherwise. A peer counts towards a quorum only if it can itself reach one.
/// </summary>
/// <param name="view">The cluster.</param>
/// <param name="selfId">The node that is to stop.</param>
/// <param name="peers">The result of <see cref="EvaluatePeer"/> for each other member.</param>
internal sealed class StopRules(ClusterView view, string selfId, IReadOnlyDictionary<string, PeerSafety> peers)
{
    private IEnumerable<int> Partitions => Enumerable.Range(0, view.Settings.Space.Count);

    /// <summary>
    /// Judges whether a peer can be relied on, from its response to a heartbeat that was sent for the ok-to-stop check. The response is
    /// null if the peer did not answer.
    /// </summary>
    internal static PeerSafety EvaluatePeer(ClusterView view, string nodeId, Pong? response) =>
        EvaluateHealth(view, nodeId, response) with { SuspectIds = response?.Health.SuspectIds };

    /// <summary>
    /// Decides from this node's membership state alone whether the node can safely be stopped. Returns null if that state is not enough to
    /// decide, and the peers must be checked.
    /// </summary>
    /// <param name="view">This node's view of the cluster.</param>
    /// <param name="selfId">The ID of the node to stop.</param>
    /// <param name="hasLeft">Whether the node has left, and the other members know it.</param>
    /// <param name="notServingReason">Why the node does not serve clients; null if it serves them.</param>
    internal static StopVerdict? EvaluateMembership(ClusterView view, string selfId, bool hasLeft, string? notServingReason)
    {
        var own = view.Members.GetValueOrDefault(selfId);
        if (own is null or { State: MemberState.Left, IsRemoved: true } || hasLeft)
        {
            return StopVerdict.Safe;
        }

        if (own.State == MemberState.Left)
        {
            return new(Safety.Unsafe, [], [$"{selfId} is still waiting for the other members to confirm that it has left the cluster."]);
        }

        if (notServingReason is not null)
        {
            return new(Safety.Unknown, [], [notServingReason]);
        }

        return view.ChangingMembers is [var changing, ..]
            ? new(Safety.Unsafe, [.. view.Ring.ReplicaMoves.PartitionsWithNewReplica.Order()],
                [$"A ring change for {changing.NodeId} is in progress. Wait until it completes."])
            : null;
    }

    /// <summary>Whether every partition keeps a majority of its replicas, and its read and write quorums, without this node.</summary>
    /// <param name="isSloppy">Whether fallbacks count towards a quorum.</param>
    internal StopVerdict EvaluateStop(bool isSloppy) =>
        CombineRisks(Partitions.SelectMany(partition => RisksOfStoppingNode(partition, isSloppy)));

    /// <summary>
    /// Evaluates whether this node can safely lose its disk. The other replicas must hold all of its data, and enough of them must be
    /// available to restore its Paxos promises.
    /// </summary>
    /// <param name="hints">How many hints this node stores for each member.</param>
    /// <param name="compare">Given a peer and a ring partition, returns whether the peer is known to hold all of this node's data in that
    /// partition.</param>
    internal StopVerdict EvaluateDiskLoss(IReadOnlyDictionary<string, long> hints, Func<string, int, PeerSafety> compare) =>
        CombineRisks(Partitions.SelectMany(partition => RisksOfDiskLoss(partition, compare)).Concat(hints.SelectMany(RisksOfLosingHints)));

    private static PeerSafety EvaluateHealth(ClusterView view, string nodeId, Pong? response) => response switch
    {
        null => new(Safety.Unsafe, $"{nodeId} is not responding."),
        { Health.Disk: DiskState.Full } => new(Safety.Unsafe, $"The disk of {nodeId} is full."),
        { Health.IsDiskFaulty: true } => new(Safety.Unsafe, $"The disk of {nodeId} is stalled or failing."),
        { Health.IsRefilling: true } => new(Safety.Unsafe, $"{nodeId} lost its data and is still copying it from the other replicas."),
        { Status.IncompletePartitionCount: > 0 } => new(
            Safety.Unsafe, $"{nodeId} has incomplete copies of some partitions. See /admin/members."),
        { Health.IsReady: false } => new(Safety.Unsafe, $"{nodeId} is not ready."),
        _ when response.Status.ViewDigest != view.MembershipDigest =>
            new(Safety.Unknown, $"The member list of {nodeId} differs from this node's list."),
        _ => new(Safety.Safe),
    };

    private IEnumerable<Risk> RisksOfStoppingNode(int partition, bool isSloppy)
    {
        var list = view.ReadPlacement.PreferenceListOf(partition);
        var replicas = list.ReplicaIds;
        var quorum = Math.Min(replicas.Length, Math.Max(view.Settings.Quorum.ReadQuorum, view.Settings.Quorum.WriteQuorum));
        var forQuorum = (isSloppy ? list.AllMemberIds : replicas).Remove(selfId);
        if (replicas.Contains(selfId))
        {
            return RisksOfLosingQuorum(partition, Majority.Of(replicas.Length), replicas.Remove(selfId))
                .Concat(RisksOfLosingQuorum(partition, quorum, forQuorum));
        }

        // This node is not a replica of the partition. Stopping it is a risk only if a sloppy quorum needs it as a fallback, that is, if
        // the other usable members fall short of the quorum by exactly one.
        var isLastFallback = isSloppy && forQuorum.Count(nodeId => peers[nodeId].Safety != Safety.Unsafe) == quorum - 1;
        return isLastFallback ? RisksOfLosingQuorum(partition, quorum, forQuorum) : [];
    }

    private IEnumerable<Risk> RisksOfLosingQuorum(int partition, int needed, ImmutableArray<string> candidates) =>
        RisksOfTooFewPeers(partition, needed, candidates, nodeId => EvaluateAsCoordinator(nodeId, needed, candidates));

    /// <summary>
    /// Judges whether a peer could gather a quorum among the candidates. Two healthy replicas that cannot reach each other have a majority
    /// only as long as the node that is to stop keeps running.
    /// </summary>
    private PeerSafety EvaluateAsCoordinator(string nodeId, int needed, ImmutableArray<string> candidates)
    {
        var peer = peers[nodeId];
        if (peer is not { Safety: Safety.Safe, SuspectIds: { Count: > 0 } suspectIds })
        {
            return peer;
        }

        // Ignore the candidates that have a fault of their own, so that the verdict names that fault and not every link to them.
        var usableIds = candidates.Where(id => peers[id].Safety != Safety.Unsafe).ToList();
        var cutOffIds = usableIds.FindAll(suspectIds.Contains);
        var reachableIds = usableIds.Except(cutOffIds, StringComparer.Ordinal).ToList();
        if (cutOffIds.Count == 0 || reachableIds.Count(id => peers[id].Safety == Safety.Safe) >= needed)
        {
            return peer;
        }

        return new(reachableIds.Count >= needed ? Safety.Unknown : Safety.Unsafe, $"{nodeId} cannot reach {string.Join(", ", cutOffIds)}.");
    }

    private IEnumerable<Risk> RisksOfDiskLoss(int partition, Func<string, int, PeerSafety> compare)
    {
        var replicas = view.ReadPlacement.PreferenceListOf(partition).ReplicaIds;
        if (!replicas.Contains(selfId))
        {
            return [];
        }

        // The number of other replicas from which this node would have to copy the partition, after losing its disk, to be sure of having
        // every committed write.
        var needed = CopySources.Create(view.Members, replicas, selfId).RequiredTransferCount;
        return needed == 0
            ? [new(Safety.Unsafe, partition, $"{selfId} stores the only copy of its partitions.", NeedsMoreNodes: true)]
            : RisksOfTooFewPeers(partition, needed, replicas.Remove(selfId), Holds);

        // Replacing a disk also stops the node, so a peer that needs this node for its majority does not count.
        PeerSafety Holds(string nodeId)
        {
            var peer = EvaluateAsCoordinator(nodeId, Majority.Of(replicas.Length), replicas.Remove(selfId));
            return peer.Safety == Safety.Safe ? compare(nodeId, partition) : peer;
        }
    }

    /// <summary>
    /// Returns the risks of losing the hints that this node stores for one member. A hint may be the only copy of a write, and hints are
    /// not indexed by partition, so any partition of that member may be affected.
    /// </summary>
    private IEnumerable<Risk> RisksOfLosingHints(KeyValuePair<string, long> hints)
    {
        var reason = $"{selfId} still holds writes (hints) that it must deliver to {hints.Key}.";
        var ofOwner = Partitions.Where(partition => view.IsReplica(hints.Key, partition) && !view.IsReplica(selfId, partition));
        return ofOwner.Select(partition => new Risk(Safety.Unsafe, partition, reason)).Append(new(Safety.Unsafe, Partition: null, reason));
    }

    private static IEnumerable<Risk> RisksOfTooFewPeers(
        int partition, int needed, ImmutableArray<string> candidates, Func<string, PeerSafety> evaluate)
    {
        if (candidates.Length < needed)
        {
            var reason = $"Too few nodes would remain: requests need {needed}, and only {candidates.Length} would be available.";
            return [new(Safety.Unsafe, partition, reason, NeedsMoreNodes: true)];
        }

        var verdicts = candidates.Select(evaluate).ToList();
        if (verdicts.Count(peer => peer.Safety == Safety.Safe) >= needed)
        {
            return [];
        }

        var safety = verdicts.Count(peer => peer.Safety != Safety.Unsafe) >= needed ? Safety.Unknown : Safety.Unsafe;
        return verdicts.Where(peer => peer.Safety == safety).Select(peer => new Risk(safety, partition, peer.Reason!));
    }

    /// <summary>Combines risks into one verdict: the worst safety among them, with only the partitions and reasons of that level.</summary>
    private StopVerdict CombineRisks(IEnumerable<Risk> risks)
    {
        var worst = risks.GroupBy(risk => risk.Safety).MaxBy(group => group.Key);
        return worst is null ? StopVerdict.Safe : new(
            worst.Key,
            [.. worst.Select(risk => risk.Partition).OfType<int>().Distinct().Order()],
            [.. worst.Select(risk => risk.Reason).Distinct(StringComparer.Ordinal)])
        {
            NeedsMoreNodes = worst.Any(risk => risk.NeedsMoreNodes) && !view.Members.Values.Any(member => member.State == MemberState.New),
        };
    }

    private readonly record struct Risk(Safety Safety, int? Partition, string Reason, bool NeedsMoreNodes = false);
}
