using System.Globalization;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Membership;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;
using MemberState = DaprDynamo.Core.Membership.MemberState;

namespace DaprDynamo.Node.Admin;

/// <summary>Builds the response of <c>/admin/members</c> from this node's view.</summary>
internal static class MembersReport
{
    internal static MembersResponse Of(RunningNode running, Rebalancing rebalancing)
    {
        var view = running.Membership.Current;
        return new MembersResponse
        {
            Members = [.. view.Members.Values.Select(member => Of(running, view, member))],
            Formation = running.Node.ClusterId,
            ViewDigest = view.MembershipDigest.ToString("x16", CultureInfo.InvariantCulture),
            Epoch = view.RingEpoch,
            Trouble = running.Node.NotServingReason,
            NotReadyReason = running.Node.NotReadyReason,
            ChangeWaitsFor = running.Node.Admin.RingChangeWaitReason ?? rebalancing.WaitReason,
            Upgrade = view.Members.IsEmpty ? null : UpgradeReport.Of(view),
            Zones = ZonesReport.Of(view, running),
        };
    }

    private static MemberResponse Of(RunningNode running, ClusterView view, MemberRecord member)
    {
        var admin = running.Node.Admin;
        var status = admin.GetStatus(member.NodeId);
        var health = member.IsInCluster ? admin.GetHealth(member.NodeId) : null;
        var zone = view.ZoneOf(member.NodeId);
        var configuredZone = view.ConfiguredZoneOf(member.NodeId);
        return new()
        {
            NodeId = member.NodeId,
            Address = member.Address.ToString(),
            Zone = zone,
            ConfiguredZone = configuredZone == zone ? null : configuredZone,
            State = MemberStateMapper.Of(StateOf(running, member)),
            Phase = MemberStateMapper.Of(member.RingChangePhase),
            IsRemoved = member.IsRemoved,
            Replaces = member.Replaces,
            Incarnation = member.Incarnation,
            Version = member.Version,
            Health = admin.IsSuspect(member.NodeId) ? MemberHealth.Suspect : MemberHealth.Up,
            IsReady = health?.IsReady,
            ChangeWaitsFor = health?.RingChangeWaitReason,
            IsLeaveRequested = IsLeaveRequested(running, member, health),
            Warning = member.IsRemoved ? admin.RemovedMemberWarnings.GetValueOrDefault(member.NodeId) : null,
            Disk = health is null ? null : ContractEnumMap<DiskState, MemberDisk>.Of(health.Disk, MemberDisk.Unknown),
            DiskUsedPercent = health is null ? null : admin.Reports.FindBulletinOf(member.NodeId)?.DiskUsedPercent,
            IsSelf = member.NodeId == running.Membership.SelfId,
            Transfer = status is { Transfer: { PartitionsTotal: > 0 } transfer } ? Of(transfer) : null,
            IncompleteCopies = status is { IncompletePartitionCount: > 0 }
                ? new(status.IncompletePartitionCount, status.PreviousOwnersToCopyFrom)
                : null,
        };
    }

    /// <summary>
    /// Returns a member's state for the admin API. After this node has left the cluster, it keeps reporting itself as Leaving until the
    /// other members have acknowledged its departure, because operators stop a node as soon as it reports Left.
    /// </summary>
    private static MemberState StateOf(RunningNode running, MemberRecord member)
    {
        var isOwnLeave = member is { State: MemberState.Left, IsRemoved: false } && member.NodeId == running.Membership.SelfId;
        return isOwnLeave && !running.Node.Admin.HasLeftCluster ? MemberState.Leaving : member.State;
    }

    private static bool? IsLeaveRequested(RunningNode running, MemberRecord member, NodeHealth? health)
    {
        if (member.NodeId == running.Membership.SelfId)
        {
            return running.Node.Admin.IsLeaveRequested;
        }

        // A peer's last heartbeat may predate the request, and false would tell a waiting client that the leave was cancelled.
        return health is { IsLeaveRequested: true } ? true : null;
    }

    private static TransferResponse Of(TransferProgress transfer) => new(
        transfer.PartitionsDone, transfer.PartitionsTotal, transfer.SizeBytesDone, transfer.EstimatedTotalSizeBytes,
        transfer.BytesPerSecond, transfer.SecondsLeft);
}
