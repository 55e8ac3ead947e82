using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Detects at startup that the data directory was rolled back, for example by restoring a backup or a volume snapshot. Such a directory
/// lacks writes that the node has acknowledged, would reuse dots, and holds values that have since been deleted.
/// <list type="bullet">
/// <item>Dots are never reused. After an unclean shutdown, which looks the same as a snapshot of a running node, the node switches to a new
/// storage generation. It also switches if too few members respond to rule out a rollback.</item>
/// <item>Peers remember the node's later state. Each start publishes a new version of the node's member record, and the node increments a
/// persisted counter while its data changes (see <see cref="DiskWatermarks"/>). A restarted node therefore pulls both from its peers before
/// it publishes anything. If they are ahead of its disk, it copies its partitions again from the other replicas, as after the loss of a
/// disk.</item>
/// </list>
/// A rollback of less than one heartbeat interval is not detected. Read repair and anti-entropy restore the missing writes.
/// </summary>
internal sealed class RestoredBackupCheck(
    NodeContext node,
    TransferLedger ledger,
    LocalRecords records,
    RegisterStore registers,
    HintStore hints,
    ReplicaClient replicas,
    PeerStatusTable statuses,
    Random random)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly RestoredDataPurger _purger = new(node, records, registers, hints, replicas);
    private readonly RollbackProbe _probe = new(node, replicas);
    private readonly AsyncPulse _checkCompletedSignal = new(node.Time);
    private volatile MemberRecord? _newerOwnRecordFromPeers;
    private bool _hasRenewedStorageGeneration;
    private bool _hasStartedRefillAfterLateDetection;

    /// <summary>Whether the startup check for a restored backup has completed, so that peers may read this node's stored records.</summary>
    internal bool IsCompleted => !node.Members.IsBackupCheckPending;

    /// <summary>
    /// The failure that a peer gets if it requests stored records before the startup check for a restored backup has completed.
    /// </summary>
    internal PeerFailure FailureWhileCheckIsPending => ledger.IsRefillingAfterDataLoss
        ? new PeerFailure(PeerFailureKind.NotCopied, $"{node.SelfId} cannot respond until it has copied its data from other replicas.")
        : new PeerFailure(PeerFailureKind.StaleView, $"{node.SelfId} has just started and is checking whether its data is up to date.");

    /// <summary>
    /// Maintains the persisted counter (disk watermark) that reveals a rollback, and compares it with the value that the peers remember.
    /// </summary>
    internal DiskWatermarkUpdater WatermarkUpdater { get; } = new(node, records, hints, statuses);

    private DiskWatermarks Watermarks => node.Members.DiskWatermarks;

    private bool IsRolledBack => _newerOwnRecordFromPeers is not null || WatermarkUpdater.IsRolledBack;

    /// <summary>
    /// Unless the previous process shut down cleanly, switches to a new storage generation (the random number in this node's write IDs), so
    /// that no write ID is reused. Must be called before the node writes any record.
    /// </summary>
    /// <exception cref="StoreException">A write failed for a reason other than a full disk.</exception>
    internal async Task BeginAsync()
    {
        try
        {
            if (Watermarks.WasShutDownCleanly)
            {
                await Watermarks.MarkRunningAsync();
                return;
            }
        }
        catch (StoreFullException)
        {
            // The disk is full, so the clean-shutdown flag could not be cleared. If this process crashed, the next start would not notice,
            // and could reuse write IDs (dots). To prevent that, the code below switches to a new storage generation, which is part of
            // every dot.
        }

        try
        {
            await RenewStorageGenerationOnceAsync();
            await Watermarks.MarkRunningAsync();
        }
        catch (StoreFullException)
        {
            // Continue despite the full disk. The new storage generation, which keeps this node's dots unique, is in use even though it
            // could not be persisted.
        }
    }

    /// <summary>
    /// Persists that this process has shut down cleanly. After a restart, the node can then keep its storage generation (the random number
    /// in its write IDs) without the risk of reusing a write ID.
    /// </summary>
    internal async Task RecordCleanShutdownAsync()
    {
        try
        {
            if (IsCompleted)
            {
                await Watermarks.MarkShutDownAsync();
            }
        }
        catch (StoreException)
        {
            // Ignore the failure to persist the clean-shutdown flag. The next start then assumes a crash and switches to a new storage
            // generation (the random number in this node's write IDs), which is always safe.
        }
    }

    /// <summary>Wraps a background loop so that it starts only after the startup check for a restored backup has completed.</summary>
    internal Func<CancellationToken, Task> RunAfterCheck(Func<CancellationToken, Task> work) => async stopping =>
    {
        while (!IsCompleted)
        {
            await _checkCompletedSignal.WaitAsync(RetryDelay, stopping);
        }

        await work(stopping);
    };

    /// <summary>
    /// Filters this node's own member record out of the records received from a peer, if it is newer than the local version. A newer
    /// version shows that this node's disk was restored from a backup, and must not be merged until that rollback has been handled.
    /// </summary>
    /// <returns>The member records that may be merged now.</returns>
    internal ImmutableArray<MemberRecord> WithholdNewerOwnRecord(ImmutableArray<MemberRecord> received)
    {
        var newer = received.FirstOrDefault(record => record.NodeId == node.SelfId && !record.IsRemoved
            && node.Members.OwnRecord is { IsRemoved: false } own && record.Supersedes(own));
        if (newer is null)
        {
            return received;
        }

        if (newer.Supersedes(_newerOwnRecordFromPeers))
        {
            _newerOwnRecordFromPeers = newer;
        }

        return received.Remove(newer);
    }

    /// <summary>
    /// Checks whether this node's disk was restored from a backup, by asking the other members what they remember of this node. If it was,
    /// the node starts to copy all its partitions again.
    /// </summary>
    /// <param name="pullAsync">Pulls a member's membership entries without pushing this node's. Returns whether the member
    /// responded.</param>
    /// <param name="stopping">Cancels the operation.</param>
    internal async Task RunAsync(Func<string, Task<bool>> pullAsync, CancellationToken stopping)
    {
        while (!IsCompleted)
        {
            var hasEnoughResponses = await _probe.PullFromPeersAsync(pullAsync, () => IsRolledBack, stopping);
            try
            {
                if (IsRolledBack)
                {
                    await PurgeAndRefillAsync(stopping);
                }
                else if (!hasEnoughResponses)
                {
                    node.Logger.LogInformation(
                        "{NodeId} skipped the startup check for a data directory that was restored from a backup, "
                        + "because too few members are responding. As a precaution, new writes get a new series of version numbers. "
                        + "No action is needed",
                        node.SelfId);
                    await RenewStorageGenerationOnceAsync();
                }

                node.Members.IsBackupCheckPending = false;
                _checkCompletedSignal.PulseAll();
            }
            catch (StoreException failure)
            {
                node.Alerts.Warn("older copy",
                    $"{node.SelfId} cannot finish starting, because a disk operation failed; retrying. {failure.Message}");
                await Task.Delay(RetryDelay, node.Time, stopping);
            }
        }
    }

    /// <summary>
    /// Prepares a restarted node to serve although it has not synced with a majority, by switching to a new storage generation (part of
    /// every version ID, or dot, that it issues). Too few members know that the node is running, so if it were later restored from an older
    /// backup, they might not detect that. The restored node would then issue version IDs of the old generation again, and the new
    /// generation keeps them from colliding with those issued from now on.
    /// </summary>
    internal async Task PrepareToServeWithoutMajorityAsync()
    {
        if (!node.Members.IsRestart)
        {
            return;
        }

        try
        {
            await RenewStorageGenerationOnceAsync();
        }
        catch (StoreException failure)
        {
            node.Logger.LogWarning(failure,
                "{NodeId} failed to write to its disk while switching to a new series of version numbers, a precaution at startup. "
                + "The switch still took effect, and the node keeps running. Check the disk", node.SelfId);
        }
    }

    /// <summary>
    /// Handles evidence that this node's disk was restored from a backup, if it arrives after the startup check, from a member that was
    /// unreachable at startup.
    /// </summary>
    internal async Task HandleLateRestoreDetectionAsync()
    {
        if (!IsRolledBack)
        {
            return;
        }

        var newer = _newerOwnRecordFromPeers;
        if ((newer is null || newer.Supersedes(node.Members.OwnRecord)) && !_hasStartedRefillAfterLateDetection)
        {
            // The disk rollback was detected after startup. Copy all partitions again, but do not purge the local data, because clients
            // have written to this node since it started. Do this at most once until the next restart, because another node that runs with
            // the same ID could make the check report a rollback again and again.
            _hasStartedRefillAfterLateDetection = true;
            LogRollback();
            await ledger.RestartRefillAsync();
            await RenewStorageGenerationOnceAsync();
        }

        await AdoptPeerStateAsync(newer);
    }

    /// <summary>
    /// After this node's disk was restored from a backup, adopts the newer version of its member record that the peers hold. Also raises
    /// the node's rollback-detection counter (disk watermark) above the value that the peers remember, so that the same rollback is not
    /// detected again.
    /// </summary>
    private async Task AdoptPeerStateAsync(MemberRecord? newer)
    {
        if (newer is not null)
        {
            await node.Members.UpdateMembersAsync(_ => [newer]);
        }

        await WatermarkUpdater.RaiseAbovePeersAsync();
        _newerOwnRecordFromPeers = null;
    }

    /// <summary>
    /// Purges the data that was restored from a backup, and starts to copy all partitions again, as after the loss of a disk. This node's
    /// member record and rollback-detection counter (disk watermark) are updated last, because their stale values are what reveals the
    /// restore. If the node crashes midway, the next start therefore detects the restore again.
    /// </summary>
    private async Task PurgeAndRefillAsync(CancellationToken stopping)
    {
        var newer = _newerOwnRecordFromPeers;
        LogRollback();
        await ledger.RestartRefillAsync();
        await RenewStorageGenerationOnceAsync();
        await _purger.PurgeAsync(newer is null ? node.Members.Current : node.Members.Current.With([newer]), stopping);
        await AdoptPeerStateAsync(newer);
    }

    /// <summary>
    /// Gives this node's data a new identity (storage generation), so that new writes cannot reuse old dots. Does nothing if this method
    /// has already done so since the process started.
    /// </summary>
    private async Task RenewStorageGenerationOnceAsync()
    {
        if (!_hasRenewedStorageGeneration)
        {
            // Set the flag before giving this node's data a new identity (storage generation), because the new identity takes effect in
            // memory even if persisting it throws.
            _hasRenewedStorageGeneration = true;
            await records.RenewStorageGenerationAsync(random);
        }
    }

    private void LogRollback() => node.Logger.LogWarning(
        "The data directory of {NodeId} is an old copy, such as a restored backup: other members know of later activity on this node. "
        + "The node is automatically copying the current data from the other replicas",
        node.SelfId);
}
