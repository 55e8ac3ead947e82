using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Node.Hosting;
using MemberState = DaprDynamo.Core.Membership.MemberState;

namespace DaprDynamo.Node.Admin;

/// <summary>The ring change to preview. Exactly one kind of change must be specified.</summary>
/// <param name="Join">The ID of the node that would join.</param>
/// <param name="Zone">The zone of the joining or replacing node.</param>
/// <param name="Leave">The ID of the member that would leave.</param>
/// <param name="Remove">The ID of the dead member that would be removed.</param>
/// <param name="Replace">The ID of the dead member that would be replaced.</param>
/// <param name="By">The ID of the node that would replace it.</param>
/// <param name="Rebalance">Whether to preview a rebalance.</param>
internal sealed record PlanRequest(
    string? Join = null, string? Zone = null, string? Leave = null, string? Remove = null, string? Replace = null, string? By = null,
    bool Rebalance = false);

/// <summary>Previews a ring change. It uses the same planning functions as the real change, so the preview matches the outcome.</summary>
internal sealed class PlanReport(RunningNode running, Rebalancing rebalancing)
{
    /// <summary>Computes the preview of a ring change, such as a join or a leave, without applying the change.</summary>
    /// <exception cref="ArgumentException">The requested change is invalid; the message says why.</exception>
    /// <exception cref="InvalidOperationException">A ring change is in progress, or the ring does not allow this one; the message says
    /// why.</exception>
    internal async Task<PlanResponse> ReadAsync(PlanRequest request, CancellationToken cancellationToken)
    {
        var view = running.Membership.Current;
        if (view.ChangingMembers is [var changing, ..])
        {
            throw new InvalidOperationException($"A ring change for {changing.NodeId} is already in progress.");
        }

        var steps = new List<MemberRecord>();
        var before = view.Ring.OldRing;
        var after = before;
        var gains = new List<ReplicaGain>();
        var stepView = view;
        foreach (var step in PlanSteps(view, request))
        {
            cancellationToken.ThrowIfCancellationRequested();
            // Plan each step of the change against the ring as it will be once the previous step has completed.
            stepView = stepView.With([.. FinishChanges(stepView), step]);
            steps.Add(step);
            gains.AddRange(stepView.Ring.ReplicaMoves.GainedReplicas);
            after = stepView.Ring.NewRing;
        }

        var store = await running.Store.ReadStatisticsAsync(cancellationToken);
        var listsAfter = RingReport.PreferenceListsOf(after);
        var loadsBefore = RingReport.CountPartitionsByMember(RingReport.PreferenceListsOf(before));
        var loadsAfter = RingReport.CountPartitionsByMember(listsAfter);
        var nodeIds = before.Members.Concat(after.Members).Select(member => member.NodeId).Distinct().Order(StringComparer.Ordinal);
        var own = loadsBefore.Replicas.GetValueOrDefault(running.Membership.SelfId);
        var risk = (request.Remove ?? request.Replace) is { } removedId ? AssessRemoval(removedId) : null;
        var laterGains = request.Remove is null || risk is null ? [] : ListGainsOfRemovals(stepView, risk.LostIds);
        return new PlanResponse
        {
            Change = Describe(steps),
            DigestBefore = before.Digest,
            DigestAfter = after.Digest,
            MovedReplicas = gains.Count,
            UnavoidableReplicas = CountMinimumPartitionMoves(steps, before, after),
            MovedSizeBytes = own == 0 ? 0 : store.SizeBytes / own * gains.Count,
            BalanceBefore = new(before.Balance.PrimariesMaxToMean, before.Balance.ReplicasMaxToMean),
            BalanceAfter = new(after.Balance.PrimariesMaxToMean, after.Balance.ReplicasMaxToMean),
            Members =
            [
                .. nodeIds.Select(nodeId => new PlannedMemberResponse(
                    nodeId,
                    loadsBefore.Primaries.GetValueOrDefault(nodeId),
                    loadsAfter.Primaries.GetValueOrDefault(nodeId),
                    loadsBefore.Replicas.GetValueOrDefault(nodeId),
                    loadsAfter.Replicas.GetValueOrDefault(nodeId),
                    gains.Count(gain => gain.NodeId == nodeId))),
            ],
            PreferenceListsAfter = listsAfter,
            ZoneChanges = after.Members.Count(member => before.Members.Any(old => old.NodeId == member.NodeId && old.Zone != member.Zone)),
            ZonesAfter = ZonesReport.Of(stepView.With(FinishChanges(stepView)), running),
            SpaceWarning = TransferSpace.Check(before, [.. gains, .. laterGains], running.Node.Admin.Reports.FindSpaceOf).Reason,
            PartitionsAtRisk = risk?.PartitionsAtRisk,
            PartitionsLost = risk?.PartitionsLost,
        };
    }

    /// <summary>Counts the partitions that may lose writes without a member. Unlike a preview, it works during a ring change.</summary>
    internal RemovalRisk AssessRemoval(string nodeId) =>
        RemovalRisk.Of(MembersReport.Of(running, rebalancing), RingReport.Of(running.Membership.Current, key: null), nodeId);

    /// <summary>The other dead members will be removed next, so their partitions must fit too.</summary>
    private static List<ReplicaGain> ListGainsOfRemovals(ClusterView view, IEnumerable<string> lostIds)
    {
        List<ReplicaGain> gains = [];
        foreach (var lostId in lostIds)
        {
            view = view.With(FinishChanges(view));
            var owners = view.ReadPlacement.Members;
            if (owners.Length > 1 && owners.Any(owner => owner.NodeId == lostId))
            {
                var (space, replicas) = (view.Settings.Space, view.Settings.Quorum.Replicas);
                view = view.With([RingPlans.Remove(space, replicas, [.. view.Members.Values], view.Members[lostId])]);
                gains.AddRange(view.Ring.ReplicaMoves.GainedReplicas);
            }
        }

        return gains;
    }

    private static IEnumerable<MemberRecord> FinishChanges(ClusterView view) =>
        view.ChangingMembers.Select(changing => RingPlans.FinishRingChange(RingPlans.SwitchReadsToNewOwners(changing)));

    /// <summary>
    /// Simulates the requested ring change, and returns one member record per step: the record that a node would publish to start that
    /// step. Only a rebalance can have several steps.
    /// </summary>
    private IEnumerable<MemberRecord> PlanSteps(ClusterView view, PlanRequest request)
    {
        var space = view.Settings.Space;
        var replicas = view.Settings.Quorum.Replicas;
        var records = view.Members.Values.ToList();
        return request switch
        {
            { Zone: not null, Join: null, Replace: null } => throw new ArgumentException("'zone' needs 'join' or 'replace'."),
            { By: not null, Replace: null } => throw new ArgumentException("'by' needs 'replace'."),
            { Join: { } nodeId, Leave: null, Remove: null, Replace: null, Rebalance: false } =>
                [
                    RingPlans.Join(
                        space, replicas, records, CreateNewMemberRecord(view, nodeId, request.Zone),
                        mayStartFirstZone: running.HasSimulatedZones),
                ],
            { Join: null, Leave: { } nodeId, Remove: null, Replace: null, Rebalance: false } =>
                [RingPlans.Leave(space, replicas, records, GetMember(view, nodeId))],
            { Join: null, Leave: null, Remove: { } nodeId, Replace: null, Rebalance: false } =>
                [RingPlans.Remove(space, replicas, records, GetMember(view, nodeId))],
            { Join: null, Leave: null, Remove: null, Replace: { } nodeId, By: { } by, Rebalance: false } =>
                [RingPlans.Replace(records, CreateNewMemberRecord(view, by, request.Zone), GetMember(view, nodeId).NodeId)],
            { Join: null, Leave: null, Remove: null, Replace: null, Rebalance: true } => RingPlans.RebalanceSteps(space, replicas, records),
            _ => throw new ArgumentException(
                "Specify exactly one of: join=ID with zone=ZONE, leave=ID, remove=ID, replace=ID with by=ID, rebalance=true."),
        };
    }

    private static MemberRecord GetMember(ClusterView view, string nodeId) =>
        view.Members.TryGetValue(nodeId, out var member) && member.IsInCluster
            ? member
            : throw new ArgumentException($"Unknown member {nodeId}.");

    private static MemberRecord CreateNewMemberRecord(ClusterView view, string nodeId, string? zone)
    {
        if (!NodeId.IsValid(nodeId))
        {
            throw new ArgumentException(
                $"'{nodeId}' must be 1 to 63 lower-case letters, digits and hyphens, with no hyphen at either end.");
        }

        var earlier = view.Members.GetValueOrDefault(nodeId);
        if (earlier is { IsInCluster: true, State: not MemberState.New })
        {
            throw new ArgumentException($"{nodeId} is already a member.");
        }

        // Use a placeholder address for the new member, because the address does not affect which partitions it gets.
        var placeholderAddress = new Uri("http://localhost");
        var incarnation = (earlier?.Incarnation ?? 0) + 1;
        var setting = zone ?? earlier?.ConfiguredZone ?? earlier?.Zone ?? NodeDefaults.Zone;
        return new(nodeId, placeholderAddress, setting, MemberState.New, incarnation, Version: 1, []) { ZoneTable = earlier?.ZoneTable };
    }

    private static double CountMinimumPartitionMoves(IReadOnlyList<MemberRecord> steps, Placement before, Placement after) => steps switch
    {
        [{ State: MemberState.Pending, Replaces: { } dead }] => PlacementChange.MinMovesForLeave(before, dead),
        [{ State: MemberState.Pending }] => PlacementChange.MinMovesForJoin(after),
        [{ State: MemberState.Leaving } leaver] => PlacementChange.MinMovesForLeave(before, leaver.NodeId),
        _ => PlacementChange.Between(before, after).MovedReplicaCount,
    };

    private static string Describe(IReadOnlyList<MemberRecord> steps) => steps switch
    {
        [] => "The cluster is already balanced.",
        [{ ZoneTableAfterRingChange: not null }] => "The members move to their configured zones.",
        [{ ZoneTableAfterRingChange: not null }, ..] => $"The members move to their configured zones. Then {Describe([.. steps.Skip(1)])}",
        [{ State: MemberState.Pending, Replaces: { } dead } newcomer] => $"{newcomer.NodeId} replaces {dead}.",
        [{ IsRemoved: true } removed] => $"{removed.NodeId} is removed from the cluster.",
        [{ State: MemberState.Pending } newcomer] => $"{newcomer.NodeId} joins.",
        [{ State: MemberState.Leaving } leaver] => $"{leaver.NodeId} leaves.",
        [var claimant] => $"{claimant.NodeId} takes over more partitions.",
        _ => DescribeRebalance([.. steps.Select(step => step.NodeId)]),
    };

    private static string DescribeRebalance(IReadOnlyList<string> claimantIds)
    {
        var members = claimantIds.Distinct(StringComparer.Ordinal).Count();
        return members == claimantIds.Count
            ? $"{members} members take over more partitions, one member at a time, starting with {claimantIds[0]}."
            : $"{members} members take over more partitions in {claimantIds.Count} steps, starting with {claimantIds[0]}.";
    }
}
