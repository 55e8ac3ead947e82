using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Recovery;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Synchronizes member records with one peer (push-pull gossip). The initiator sends the versions that it has. The peer responds with its
/// newer records and the IDs of those that it needs, which the initiator then sends. Also tracks the peers with which a sync has completed.
/// </summary>
internal sealed class MemberSync(NodeContext node, ReplicaClient replicas, PeerStatusTable statuses, RollbackHandler rollbacks)
{
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(2);

    private readonly HashSet<string> _syncedMemberIds = new(StringComparer.Ordinal);
    private readonly HashSet<(string ClusterId, string NodeId)> _claimants = [];
    private readonly Lock _lock = new();

    internal ExclusionDetector Exclusion { get; } = new(node, statuses);

    /// <summary>Responds to a sync that a peer initiated.</summary>
    internal async Task<PeerResponse> RespondAsync(SyncMembers request)
    {
        if (Exclusion.NotServingReason is { } exclusion)
        {
            return new PeerFailure(PeerFailureKind.Refused, exclusion);
        }

        if (node.Members.ClusterId is not { } clusterId)
        {
            return new PeerFailure(PeerFailureKind.Refused, $"{node.SelfId} has not joined a cluster yet.");
        }

        if (request.ClusterId != clusterId)
        {
            await StopIfClaimedByOlderClusterAsync(request, clusterId);
            node.Alerts.Warn(
                $"cluster of {request.SenderId}",
                $"{request.SenderId} belongs to a different cluster with the same name (its cluster ID is {request.ClusterId}, "
                + $"not {clusterId}). Either that node or this one probably started without data or seeds, "
                + "and so created a second cluster. Before you delete either node's data directory, "
                + "find out which cluster holds your data.");
            return new PeerFailure(PeerFailureKind.Refused,
                $"The responding node belongs to a different cluster with the same name: its cluster ID is {clusterId}, "
                + $"not {request.ClusterId}.");
        }

        node.Alerts.Resolve($"cluster of {request.SenderId}");
        if (WouldExceedMaxMembers(request.Records))
        {
            return new PeerFailure(PeerFailureKind.Refused, $"The cluster already has the maximum of {MemberGossip.MaxMembers} members.");
        }

        var isOutdatedNonMember = SecondClusterRules.IsOutdatedNonMember(node.Members.Current, request);
        if (isOutdatedNonMember && SecondClusterRules.HasUnknownRingChange(node.Members.Current, request.Records))
        {
            return RejectSecondCluster(
                request.SenderId,
                $"{request.SenderId} and {node.SelfId} belong to two clusters that have split from one, and cannot be merged. "
                + "Keep clients away from one of them, back up what you need from it, and stop its nodes.");
        }

        if (SecondClusterRules.IsMember(node.Members.Current, request.SenderId))
        {
            node.Alerts.Resolve($"split from {request.SenderId}");
        }
        else if (MayBeUndoneByRestore(request.Records))
        {
            return RejectSecondCluster(
                request.SenderId,
                $"{node.SelfId} does not know {request.SenderId} as a member. If all nodes were restored from copies that predate the join "
                + $"of {request.SenderId}, stop it: it can rejoin only with an empty data directory. If instead {node.SelfId} has missed "
                + $"that join, and this warning persists, restart {node.SelfId} with a file named 'restored' in its data directory.");
        }

        await MergeAsync(request.Records);
        var view = node.Members.Current;
        var known = request.Versions.ToDictionary(version => version.NodeId, StringComparer.Ordinal);
        ImmutableArray<MemberRecord> ahead =
            [.. view.Members.Values.Where(
                record => !known.TryGetValue(record.NodeId, out var version) || IsNewerThanVersion(record, version))];
        ImmutableArray<string> wanted =
        [
            .. request.Versions
                .Where(version => !view.Members.TryGetValue(version.NodeId, out var record) || IsOlderThanVersion(record, version))
                .Select(version => version.NodeId),
        ];
        if (wanted.IsEmpty && known.TryGetValue(node.SelfId, out var peerVersion)
            && !IsNewerThanVersion(view.Members[node.SelfId], peerVersion))
        {
            MarkSynced(request.SenderId);
        }

        // Versions do not show whether the sender is part of a second cluster, so it must first push its newer records.
        var isUnverified = isOutdatedNonMember && !wanted.IsEmpty;
        return new MembersSynced(clusterId, isUnverified ? [] : ahead, wanted);
    }

    /// <summary>Initiates a sync with a member.</summary>
    internal Task SyncAsync(ClusterView view, string nodeId, CancellationToken stopping) =>
        SyncAsync(nodeId, isSeed: false, (request, deadline) => replicas.RequestAsync(view, nodeId, request, deadline, stopping));

    /// <summary>
    /// Exchanges member records with a peer. The caller supplies the send function, so the peer can be a seed that is not a known member.
    /// </summary>
    internal async Task SyncAsync(string nodeId, bool isSeed, Func<PeerRequest, Deadline, Task<PeerResponse>> send)
    {
        if (Exclusion.NotServingReason is not null)
        {
            return;
        }

        var advertised = node.Members.Current;
        var statusBefore = statuses[nodeId];
        var response =
            await send(new SyncMembers(node.Members.ClusterId!, VersionsIn(advertised), []), Deadline.After(SyncTimeout, node.Time));
        if (response is not MembersSynced theirs)
        {
            RecordResult(nodeId, response, statusBefore);
            return;
        }

        if (isSeed && SecondClusterRules.IsSecondCluster(advertised, theirs))
        {
            return;
        }

        // A seed may not be a member. It still gets this node's address, with which the members can send the same records.
        var isDistrusted = isSeed && MayBeUndoneByRestore(theirs.Records);
        await MergeAsync(isDistrusted ? [] : theirs.Records);
        if (theirs.Wanted.IsEmpty)
        {
            RecordResult(nodeId, response, statusBefore, isDistrusted);
            return;
        }

        // If the peer's records have just made this node abort its ring change, do not push the member record that still announces that
        // change. The next sync sends the updated record.
        var isWithdrawn = advertised.Members.GetValueOrDefault(node.SelfId) is { RingChangePhase: not ChangePhase.None }
            && node.Members.OwnRecord is { RingChangePhase: ChangePhase.None };
        if (!isWithdrawn)
        {
            // Send the member records that the peer asked for, in the versions that this node listed at the start of the sync. A version
            // that has arrived since may depend on other member records that the peer did not ask for.
            var wanted = theirs.Wanted.Where(advertised.Members.ContainsKey).Select(wantedId => advertised.Members[wantedId]);
            var push = new SyncMembers(node.Members.ClusterId!, VersionsIn(node.Members.Current), [.. wanted]);
            var pushResponse = await send(push, Deadline.After(SyncTimeout, node.Time));
            RecordResult(nodeId, pushResponse, statusBefore, isDistrusted);
            if (pushResponse is PeerFailure { Kind: PeerFailureKind.Refused } rejection)
            {
                Exclusion.RecordRejection(nodeId, rejection.Detail);
            }
        }
    }

    internal static ImmutableArray<MemberVersion> VersionsIn(ClusterView view) =>
        [.. view.Members.Values.Select(record => new MemberVersion(record.NodeId, record.Incarnation, record.Version))];

    /// <summary>Pulls a member's newer records without pushing any of this node's.</summary>
    /// <returns>Whether the member responded.</returns>
    internal async Task<bool> PullAsync(string nodeId, CancellationToken stopping)
    {
        var view = node.Members.Current;
        var request = new SyncMembers(node.Members.ClusterId!, VersionsIn(view), []);
        var deadline = Deadline.After(TimeSpan.FromMilliseconds(node.Options.HeartbeatTimeoutMs), node.Time);
        var response = await replicas.RequestAsync(view, nodeId, request, deadline, stopping);
        if (response is not MembersSynced theirs)
        {
            return false;
        }

        await MergeAsync(theirs.Records);
        return true;
    }

    private bool MayBeUndoneByRestore(ImmutableArray<MemberRecord> records) =>
        node.Recovery.State.Rollback.KnowsOfCompletedRestore && SecondClusterRules.HasUnknownRingChange(node.Members.Current, records);

    private PeerFailure RejectSecondCluster(string senderId, string reason)
    {
        node.Alerts.Warn($"split from {senderId}", reason);
        return new(PeerFailureKind.Refused, reason);
    }

    /// <summary>Records the last response of a sync that this node initiated.</summary>
    /// <param name="statusBefore">The peer's status before the sync; null for none.</param>
    /// <param name="isIncomplete">Whether this node has discarded the peer's records.</param>
    private void RecordResult(string nodeId, PeerResponse response, MemberStatus? statusBefore, bool isIncomplete = false)
    {
        if (response is MembersSynced && !isIncomplete)
        {
            node.Alerts.Resolve($"refusal of {nodeId}");
            MarkSynced(nodeId);
        }

        if (response is PeerFailure { Kind: PeerFailureKind.Refused, IsLogged: false } rejection)
        {
            node.Alerts.Warn($"refusal of {nodeId}", $"{nodeId} rejected this node. {rejection.Detail}");
        }

        if (response is PeerFailure { Kind: PeerFailureKind.Refused } && statusBefore is not null)
        {
            statuses.RecordRejectedSync(nodeId, statusBefore);
        }
    }

    /// <summary>
    /// A node that has lost its disk, and whose seeds have too, learns of its cluster only when the members call it. They must be as many
    /// as this cluster has, so that one forgotten data directory stops only a lone founder.
    /// </summary>
    private Task StopIfClaimedByOlderClusterAsync(SyncMembers request, string clusterId)
    {
        var check = node.Members.SeedCheck ?? SeedCheck.Begin(hasCreatedCluster: false);
        var listsThisNode = request.Versions.Any(version => version.NodeId == node.SelfId);
        if (!listsThisNode || !check.OlderClusterSeeds.IsEmpty || !check.IsOlder(request.ClusterId, clusterId, listsThisNode))
        {
            return Task.CompletedTask;
        }

        var isOutnumbered = AddClaimant(request.ClusterId, request.SenderId) >= node.Members.Current.MemberIds.Length;
        return isOutnumbered ? node.Members.SetClaimedByAsync(request.SenderId) : Task.CompletedTask;
    }

    /// <returns>The number of claimants from that cluster since this node started.</returns>
    private int AddClaimant(string clusterId, string nodeId)
    {
        lock (_lock)
        {
            _ = _claimants.Count < MemberGossip.MaxMembers && _claimants.Add((clusterId, nodeId));
            return _claimants.Count(claimant => claimant.ClusterId == clusterId);
        }
    }

    private async Task MergeAsync(ImmutableArray<MemberRecord> received)
    {
        var records = rollbacks.WithholdNewerOwnRecord([.. received.Select(ReplaceSuccessorWithRemoval)]);
        if (records.IsEmpty)
        {
            return;
        }

        if (records.Any(RequiresCopyingAllPartitions))
        {
            // Persist that all partitions must be copied again before merging the member records. Once the merged view assigns partitions
            // to this node, it receives requests for them.
            await node.Recovery.SaveTransferAsync(static task => task.WithNewRefill());
            node.Logger.LogWarning(
                "{NodeId} was offline while a removed member's data was redistributed. "
                + "The node is copying all its data again from the other replicas",
                node.SelfId);
        }

        if (MustAbortOwnRingChange(node.Members.Current, records))
        {
            node.Logger.LogInformation(
                "{NodeId} cancelled its ring change (a join, leave or rebalance), because another ring change started first", node.SelfId);
            await node.Members.UpdateMembersAsync(latest =>
                MustAbortOwnRingChange(latest, records) ? [.. records, RingPlans.AbortRingChange(latest.Members[node.SelfId])] : records);
        }
        else
        {
            await node.Members.MergeAsync(records);
        }

        if (records.FirstOrDefault(record => record.NodeId == node.SelfId) is { IsRemoved: true, State: MemberState.Left })
        {
            node.Alerts.Warn("removal", $"{node.SelfId} was removed from the cluster. To rejoin, start it with an empty data directory.");
        }
    }

    /// <summary>
    /// Turns the record of a node that has taken this node's ID since its removal into that removal. With the successor's record, this node
    /// would serve its stale data as that member. The result has the lowest version, so it never replaces the successor's record on a peer.
    /// </summary>
    private MemberRecord ReplaceSuccessorWithRemoval(MemberRecord received)
    {
        if (received.NodeId != node.SelfId || received.Address == node.Members.Address || node.Members.MayRejoin
            || node.Members.OwnRecord is not { } own)
        {
            return received;
        }

        var isSuccessor = !received.IsRemoved && (own.IsRemoved || received.Incarnation > own.Incarnation);
        var removal = new MemberRecord(own.NodeId, own.Address, own.Zone, MemberState.Left, received.Incarnation, Version: 0, Tokens: []);
        return isSuccessor ? removal with { IsRemoved = true } : received;
    }

    /// <summary>
    /// Returns whether this node must abort its own ring change because the received member records show that another one has started.
    /// This applies only while this node's change is in its copying phase. It happens if a crash or a network partition kept this node from
    /// announcing its change, so that the members approved the other without knowing of this one.
    /// </summary>
    private bool MustAbortOwnRingChange(ClusterView view, ImmutableArray<MemberRecord> records) =>
        view.Members.GetValueOrDefault(node.SelfId) is { RingChangePhase: ChangePhase.Copying, IsRemoved: false }
        && records.Any(record => record.NodeId != node.SelfId && record.RingChangePhase != ChangePhase.None
            && record.Supersedes(view.Members.GetValueOrDefault(record.NodeId)));

    /// <summary>
    /// Returns whether a received member record reveals, for the first time, that a member's removal went ahead while this node was down.
    /// This node then owns partitions that it has never copied, and must copy all its partitions again.
    /// </summary>
    private bool RequiresCopyingAllPartitions(MemberRecord record)
    {
        var known = node.Members.Current.Members.GetValueOrDefault(record.NodeId);
        return record.OwnersThatMissedTransfer.Contains(node.SelfId) && record.Supersedes(known)
            && (known is null || known.Incarnation != record.Incarnation || !known.OwnersThatMissedTransfer.Contains(node.SelfId));
    }

    /// <summary>Records that this node and a member have exchanged all their newer records.</summary>
    private void MarkSynced(string nodeId)
    {
        lock (_lock)
        {
            _syncedMemberIds.Add(nodeId);
        }
    }

    /// <summary>
    /// Forgets with which members this node has exchanged membership records, so that it does so again. Exchanges that happened during the
    /// startup check for a rollback do not count, because this node had not yet announced its restart in them.
    /// </summary>
    internal void ClearSyncedMembers()
    {
        lock (_lock)
        {
            _syncedMemberIds.Clear();
        }
    }

    /// <summary>Returns whether a sync with a member has completed since this node started.</summary>
    internal bool HasSyncedWith(string nodeId)
    {
        lock (_lock)
        {
            return _syncedMemberIds.Contains(nodeId);
        }
    }

    private bool WouldExceedMaxMembers(ImmutableArray<MemberRecord> records)
    {
        var view = node.Members.Current;
        return view.MemberIds.Length >= MemberGossip.MaxMembers
            && records.Any(record => record.IsInCluster && !view.Members.ContainsKey(record.NodeId));
    }

    private static bool IsNewerThanVersion(MemberRecord record, MemberVersion version) =>
        record.Incarnation > version.Incarnation || (record.Incarnation == version.Incarnation && record.Version > version.Version);

    private static bool IsOlderThanVersion(MemberRecord record, MemberVersion version) =>
        record.Incarnation < version.Incarnation || (record.Incarnation == version.Incarnation && record.Version < version.Version);
}
