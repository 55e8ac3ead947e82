using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Recovery;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Runs the gossip loop that spreads member records (Dynamo, section 4.8.1). Every heartbeat response carries a digest of the responder's
/// records, and this node runs a <see cref="MemberSync"/> with each member whose digest differs from its own. A node without a cluster
/// first finds one with <see cref="ClusterBootstrapper"/>.
/// </summary>
internal sealed class MemberGossip(
    NodeContext node,
    FailureDetector detector,
    PeerStatusTable statuses,
    OwnClaim claim,
    IReplicaTransport transport,
    ClusterBootstrapper bootstrapper,
    MemberSync sync,
    RollbackHandler rollbacks,
    StorageGenerations generations,
    DiskWatermarkUpdater watermarks,
    ClusterIndexes indexes,
    Random random)
{
    /// <summary>The maximum number of members in a cluster, not counting those that have left.</summary>
    internal const int MaxMembers = 256;

    private static readonly TimeSpan TransportPollInterval = TimeSpan.FromMilliseconds(100);

    private readonly UpgradeFinalizer _upgrade = new(node, statuses, detector);
    private long _initialSyncStartedAt = node.Time.GetTimestamp();

    /// <summary>Asks the seed nodes for the new addresses of members whose addresses have changed.</summary>
    internal SeedSync SeedSync { get; } = new(node, statuses, bootstrapper, sync);

    /// <summary>Detects that the node has created or joined a second cluster.</summary>
    internal SeedMonitor Seeds { get; } = new(node, bootstrapper, transport);

    /// <summary>Detects members that return after their removal.</summary>
    internal RemovedMemberMonitor RemovedMembers { get; } = new(node, transport);

    /// <summary>
    /// Whether the node has completed its initial membership sync, and so may serve clients. See <see cref="UpdateServingStateAsync"/>.
    /// </summary>
    internal bool HasCompletedInitialSync { get; private set; }

    /// <summary>A message that says why the node cannot serve clients; null if it can.</summary>
    internal string? NotServingReason
    {
        get => claim.NotServingReason ?? sync.Exclusion.NotServingReason ?? rollbacks.PurgeDescription ?? field ?? Seeds.NotServingReason;
        private set;
    } = "The node has just started.";

    internal bool MayServe => HasCompletedInitialSync && node.Recovery.State.MayServeClients && Seeds.MayServe && !claim.HasYielded
        && sync.Exclusion.NotServingReason is null;

    /// <summary>
    /// Runs the startup steps that need no peer. A node without seeds creates its cluster here, and the only member of a cluster can serve
    /// as soon as this completes.
    /// </summary>
    internal async Task RunLocalStartupStepsAsync()
    {
        await rollbacks.BeginAsync();
        if (node.Members is { ClusterId: null, Options.Discovery.IsStandalone: true })
        {
            await bootstrapper.CreateClusterAsync();
        }

        if (node.Members.ClusterId is not null)
        {
            await UpdateServingStateAsync();
        }
    }

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        try
        {
            await RunGossipLoopAsync(loop, stopping);
        }
        finally
        {
            if (stopping.IsCancellationRequested)
            {
                await generations.RecordCleanShutdownAsync();
            }
        }
    }

    private async Task RunGossipLoopAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        await WaitForTransportAsync(loop, stopping);
        if (!node.Recovery.State.HasCompletedCheck)
        {
            await rollbacks.CheckAsync(nodeId => sync.PullAsync(nodeId, stopping), stopping);
            sync.ClearSyncedMembers();
        }

        var rounds = 0;
        while (true)
        {
            if (node.Members.ClusterId is null)
            {
                rounds++;
                var result = await bootstrapper.RunRoundAsync(rounds, stopping);
                if (result.IsBlocked)
                {
                    NotServingReason = result.WaitReason;
                }

                if (node.Members.ClusterId is not null)
                {
                    // The node has found its cluster, so restart the timeout for its first exchange of member records with the other
                    // members. The time spent searching must not count, because the members could not know this node until now.
                    _initialSyncStartedAt = node.Time.GetTimestamp();
                    await UpdateServingStateAsync();
                }
            }
            else
            {
                await FlushMembershipAsync();
                await rollbacks.HandleEvidenceAsync(stopping);
                watermarks.StartUpdateIfDue();
                await SyncWithDivergedMembersAsync(stopping);
                await RejoinIfAllowedAsync();
                await UpdateServingStateAsync();
                await indexes.GossipAsync(random, stopping);
            }

            var jitter = 0.8 + (0.4 * random.NextDouble());
            var interval = TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs * jitter / 2);
            loop.CompletePass();
            await loop.IdleAsync(node.Members.Changed.WaitAsync(interval, stopping));
        }
    }

    /// <summary>
    /// Responds to another node's request to find a cluster: with all member records if this node belongs to one, otherwise with this
    /// node's state in the bootstrap election. A second cluster admits no further node.
    /// </summary>
    internal PeerResponse Respond(FindCluster request) => node.Members switch
    {
        { OlderClusterSeed: { } seed } members when !members.Current.MemberIds.Contains(request.Self.NodeId) => new PeerFailure(
            PeerFailureKind.Refused, $"{node.SelfId} belongs to a second cluster: {seed} is a member of an older one."),
        _ when sync.Exclusion.NotServingReason is { } exclusion => new PeerFailure(PeerFailureKind.Refused, exclusion),
        { ClusterId: { } clusterId } members => new MembersSynced(clusterId, [.. members.Current.Members.Values], []),
        _ => bootstrapper.Respond(request),
    };

    /// <summary>Waits until the transport can send, so that a slow sidecar does not use up the startup timeouts.</summary>
    private async Task WaitForTransportAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (transport.NotReadyReason is { } reason)
        {
            NotServingReason = reason;
            node.Alerts.ReportWaiting("transport", reason);
            await loop.DelayAsync(TransportPollInterval, stopping);
        }

        _initialSyncStartedAt = node.Time.GetTimestamp();
    }

    private async Task FlushMembershipAsync()
    {
        try
        {
            await node.Members.FlushAsync();
            await SettingsAdopter.AdoptIfConfirmedAsync(node.Members, statuses);
            await _upgrade.FinalizeIfDueAsync();
        }
        catch (StoreException)
        {
            // Ignore the failure to persist the membership, which was logged when it first occurred. The disk is probably still full, and
            // the next gossip round retries the write.
        }
    }

    private async Task SyncWithDivergedMembersAsync(CancellationToken stopping)
    {
        var view = node.Members.Current;
        if (HasCompletedInitialSync && !view.MemberIds.Any(nodeId => nodeId != node.SelfId && NeedsSync(view, nodeId)))
        {
            return;
        }

        var others = view.MemberIds.Where(nodeId => nodeId != node.SelfId).ToList();
        await Task.WhenAll(others.Where(nodeId => NeedsSync(view, nodeId)).Select(nodeId => sync.SyncAsync(view, nodeId, stopping)));
        if (!HasCompletedInitialSync && others.Count > 0 && !others.Exists(sync.HasSyncedWith))
        {
            // No member has responded, and all may have new addresses. Sync through the seeds, whose addresses are the only ones that stay
            // valid.
            await SeedSync.SyncAsync(stopping);
        }
    }

    /// <summary>
    /// Returns whether to exchange member records with a member: either it is responsive and reports a different membership digest, or this
    /// node's initial sync is not done and has not included that member yet.
    /// </summary>
    private bool NeedsSync(ClusterView view, string nodeId)
    {
        var hasDifferentDigest = statuses[nodeId] is { } status && status.ViewDigest != view.MembershipDigest;
        return hasDifferentDigest ? !detector.IsSuspect(nodeId) : !HasCompletedInitialSync && !sync.HasSyncedWith(nodeId);
    }

    /// <summary>
    /// Rejoins as a new member if this node left the cluster and was then restarted. Rejoining replaces its old member record, so this does
    /// nothing while another member still needs that record to take over this node's former partitions.
    /// </summary>
    private async Task RejoinIfAllowedAsync()
    {
        if (node.Members.MayRejoin && node.Members.OwnRecord is { State: MemberState.Left } departed
            && node.Members.Current.MemberIds.Any(sync.HasSyncedWith) && FindMemberNeedingDepartedEntry(departed) is null)
        {
            await node.Members.UpdateMembersAsync(view =>
                view.Members[node.SelfId].State == MemberState.Left ? [node.Members.CreateNewMemberRecord(view)] : []);
            node.Members.MayRejoin = false;
        }
    }

    /// <summary>
    /// Finds a member that still needs the membership entry of a departed node. That is either a member that inherits the node's ring
    /// tokens and has not claimed them yet, or a new owner of its partitions that was down during the removal and may not know yet that it
    /// must copy them.
    /// </summary>
    /// <returns>That member's ID; null if no member needs the entry, so that it may be replaced.</returns>
    private string? FindMemberNeedingDepartedEntry(MemberRecord departed)
    {
        var view = node.Members.Current;
        return RingPlans.FindSuccessorWithUnadoptedTokens([.. view.Members.Values], departed)
            ?? departed.OwnersThatMissedTransfer.FirstOrDefault(nodeId => view.Members.GetValueOrDefault(nodeId) is { IsInCluster: true }
                && statuses[nodeId]?.ViewDigest != view.MembershipDigest);
    }

    /// <summary>
    /// Decides whether the node may serve clients. A view from before a restart may predate a ring change, so the node must first sync with
    /// a majority of the members, or reach the sync timeout. A new member must also sync with every responsive member, because
    /// <see cref="RingGate"/> rejects requests from unknown senders.
    /// </summary>
    private async Task UpdateServingStateAsync()
    {
        var view = node.Members.Current;
        var own = view.Members.GetValueOrDefault(node.SelfId);
        if (own is null or { State: MemberState.Left })
        {
            HasCompletedInitialSync = false;
            NotServingReason = DescribeWhyNotMember(own);
            return;
        }

        if (HasCompletedInitialSync)
        {
            NotServingReason = null;
            return;
        }

        // Compute the cluster time now. A node that has just created its cluster needs it for its first request, which may come before the
        // next heartbeat round.
        node.UpdateClusterTime();

        // After all nodes were stopped for an upgrade, a member is of no use until it has announced its new release.
        var synced = view.MemberIds
            .Where(nodeId => nodeId == node.SelfId || (sync.HasSyncedWith(nodeId) && view.Upgrade.IsCompatible(view.Members[nodeId])))
            .ToList();
        var isKnownToPeers = own.State != MemberState.New || view.MemberIds.Except(synced).All(detector.IsSuspect);
        HasCompletedInitialSync = synced.Count * 2 > view.MemberIds.Length && isKnownToPeers;
        if (!HasCompletedInitialSync && node.Recovery.State.HasCompletedCheck
            && node.Time.GetElapsedTime(_initialSyncStartedAt).TotalMilliseconds > node.Options.MembershipSyncTimeoutMs)
        {
            await generations.PrepareToServeWithoutMajorityAsync();
            HasCompletedInitialSync = true;
        }

        NotServingReason = HasCompletedInitialSync ? null : "The node is waiting for the current member list from the other members.";
    }

    private string DescribeWhyNotMember(MemberRecord? own)
    {
        if (node.Members.MayRejoin && own is not null && FindMemberNeedingDepartedEntry(own) is { } dependentId)
        {
            return $"{node.SelfId} cannot rejoin until {dependentId} learns that {node.SelfId} is no longer a member. "
                + $"If {dependentId} is down, start or remove it.";
        }

        return own is { IsRemoved: true } && !node.Members.MayRejoin
            ? $"{node.SelfId} was removed from the cluster. To rejoin, start it with an empty data directory."
            : $"{node.SelfId} has left the cluster.";
    }
}
