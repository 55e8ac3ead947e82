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
/// Handles a data directory that was rolled back, for example by restoring a backup or a volume snapshot. The operator declares that with
/// <c>RenewGeneration</c>, or a peer reveals it: by a higher watermark (see <see cref="DiskWatermarks"/>), or by a newer version of this
/// node's member record. The handling is the same at startup and at any later time. Such a directory has three faults:
/// <list type="bullet">
/// <item>It would reuse dots, so the node switches to a new storage generation. It also does so after an unclean shutdown, which looks the
/// same as a snapshot of a running node, and if too few members respond to rule out a rollback.</item>
/// <item>It lacks writes and Paxos votes that the node has acknowledged, so the node refills its partitions, as after a disk loss.</item>
/// <item>It may hold values whose tombstones have been reaped, which <see cref="RestoredDataPurger"/> removes before the refill.</item>
/// </list>
/// Peers cannot reveal a rollback of less than one heartbeat interval. Read repair and anti-entropy restore the missing writes.
/// </summary>
internal sealed class RestoredBackupCheck(
    NodeContext node,
    TransferLedger ledger,
    LocalRecords records,
    RegisterStore registers,
    HintStore hints,
    ReplicaClient replicas,
    FailureDetector detector,
    Random random)
{
    private const string AlertName = "older copy";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly RestoredDataPurger _purger = new(node, records, registers, hints, replicas, detector);
    private readonly RollbackProbe _probe = new(node, replicas);
    private readonly AsyncPulse _checkCompletedSignal = new(node.Time);
    private volatile MemberRecord? _newerOwnRecordFromPeers;
    private bool _hasRenewedStorageGeneration;
    private bool _hasStartedRefill;
    private volatile StepResult _purge = StepResult.Done;

    /// <summary>Whether the startup check for a restored backup has completed, so that peers may read this node's stored records.</summary>
    internal bool IsCompleted => !node.Members.IsBackupCheckPending;

    /// <summary>Why the node must not serve clients from its restored data yet; null if no rollback is being handled.</summary>
    internal string? NotServingReason => !Watermarks.IsRollbackPending
        ? null
        : _purge.WaitReason ?? $"The data directory of {node.SelfId} is an old copy. The node is comparing it with the other replicas.";

    private DiskWatermarks Watermarks => node.Members.DiskWatermarks;

    /// <summary>Keeps records from moving between this node and a peer while the data directory may be a stale restore.</summary>
    /// <returns>The failure to respond with; null if the request may be executed.</returns>
    internal PeerFailure? Check(PeerRequest request, string senderId)
    {
        var isBlocked = (request.ReadsStoredData && !IsCompleted)
            || (request.ExchangesRecords && !Watermarks.MayExchangeRecordsWith(senderId))

            // Such a peer may read, because it may need this node's records for its own purge.
            || (request.ExchangesRecords && request is not ReadReplica && Watermarks.IsPossiblyStale(senderId));
        if (!isBlocked)
        {
            return null;
        }

        // A peer's refill must not wait for this node's purge, which may need the refilled records.
        return ledger.IsRefillingAfterDataLoss || Watermarks.IsRollbackPending
            ? new(PeerFailureKind.NotCopied, $"{node.SelfId} cannot respond until it has copied its data from other replicas.")
            : new(PeerFailureKind.StaleView, $"{node.SelfId} has just started and is checking whether its data is up to date.");
    }

    /// <summary>
    /// Unless the previous process shut down cleanly, switches to a new storage generation (the random number in this node's write IDs), so
    /// that no write ID is reused. Must be called before the node writes any record.
    /// </summary>
    /// <exception cref="StoreException">A write failed for a reason other than a full disk, or after a declared restore.</exception>
    internal async Task BeginAsync()
    {
        if (node.Options.RenewGeneration && node.Members.IsRestart)
        {
            Watermarks.DeclareRestore();
            await StartRefillOnceAsync("Dynamo:RenewGeneration is set");
        }

        try
        {
            if (Watermarks.WasShutDownCleanly && !(node.Options.RenewGeneration && node.Members.WasMemberBeforeStartup))
            {
                await Watermarks.SetShutDownAsync(false);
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
            await Watermarks.SetShutDownAsync(false);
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
                await Watermarks.SetShutDownAsync(true);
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
    internal async Task RunAsync(Func<string, Task<bool>> pullAsync, CancellationToken stopping)
    {
        while (!IsCompleted)
        {
            var hasEnoughResponses = await _probe.PullFromPeersAsync(pullAsync, stopping);
            try
            {
                await HandleRollbackAsync(stopping);
                if (!hasEnoughResponses && !_hasStartedRefill)
                {
                    node.Logger.LogInformation(
                        "{NodeId} postponed the check for a data directory that was restored from a backup, "
                        + "because too few members are responding. As a precaution, new writes get a new series of version numbers. "
                        + "No action is needed",
                        node.SelfId);
                    await RenewStorageGenerationOnceAsync();
                }

                await RecordGenerationInUseAsync();
                node.Members.IsBackupCheckPending = false;
                _checkCompletedSignal.PulseAll();
            }
            catch (StoreException failure)
            {
                node.Alerts.Warn(AlertName,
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

        await RecordGenerationInUseAsync();
    }

    /// <summary>
    /// Acts on the evidence of a rollback that has arrived, if any. The watermark is raised last, so that the next start detects the
    /// rollback again if the node crashes midway.
    /// </summary>
    /// <exception cref="StoreException">The store failed. Call it again.</exception>
    internal async Task HandleRollbackAsync(CancellationToken stopping)
    {
        var newer = _newerOwnRecordFromPeers;
        var isPending = Watermarks.IsRollbackPending;
        if (isPending || newer?.Supersedes(node.Members.OwnRecord) == true)
        {
            await StartRefillOnceAsync("other members know of later activity on this node");
            await RecordGenerationInUseAsync();
        }

        if (newer is not null)
        {
            await node.Members.UpdateMembersAsync(_ => [newer]);
            _newerOwnRecordFromPeers = null;
        }

        if (!isPending)
        {
            return;
        }

        // Purge even if no witness can prove a delete. A member that has not responded yet may, and until then no value must spread.
        var needsPurge = !Watermarks.HasPurged && node.Members.OwnRecord is { IsInCluster: true, IsRemoved: false };
        var purge = needsPurge ? await _purger.PurgeAsync(stopping) : new(StepResult.Done, Watermarks.Witnesses);
        _purge = purge.Progress;
        if (_purge.WaitReason is { } reason)
        {
            node.Alerts.ReportWaiting(AlertName, reason);
            return;
        }

        node.Alerts.Resolve(AlertName);
        if (purge.HasUnprovenPartitions)
        {
            node.Logger.LogWarning(
                "Values that were deleted after the backup was taken may reappear. The replicas that have responded may lack writes "
                + "from the restored backup, so {NodeId} keeps the values that they do not know",
                node.SelfId);
        }

        var hasPurged = needsPurge && purge.Witnesses.Values.Any(static witness => witness.HasReceivedCopy);
        await Watermarks.ResolveRollbackAsync(
            purge.Witnesses,
            purgedAt: hasPurged ? node.Time.GetTimestamp() : null,
            possiblyStaleIds: hasPurged ? purge.PossiblyStaleIds : [],
            historyId: records.StorageGeneration);
    }

    /// <summary>
    /// Starts a refill, unless this process has done so. A directory is restored only between two processes, so further witnesses report
    /// the same rollback.
    /// </summary>
    private async Task StartRefillOnceAsync(string cause)
    {
        if (!_hasStartedRefill)
        {
            await ledger.RestartRefillAsync();
            _hasStartedRefill = true;
            node.Logger.LogWarning(
                "The data directory of {NodeId} is an old copy, such as a restored backup: {Cause}. "
                + "The node is automatically copying the current data from the other replicas",
                node.SelfId, cause);
            await RenewStorageGenerationOnceAsync();
        }
    }

    private Task RecordGenerationInUseAsync()
    {
        Watermarks.RecordGenerationInUse(records.StorageGeneration);
        return Watermarks.TryFlushAsync();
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
}
