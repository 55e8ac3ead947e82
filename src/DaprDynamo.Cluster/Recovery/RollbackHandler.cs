using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Recovery;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Recovery;

/// <summary>
/// Does the work of <see cref="RecoveryStage.Checking"/> and <see cref="RecoveryStage.Purging"/>, at startup and at any later time. Besides
/// a watermark, a newer version of this node's member record reveals a rollback. A directory that was rolled back has three faults:
/// <list type="bullet">
/// <item>It would reuse dots, so the node renews its generation (<see cref="StorageGenerations"/>).</item>
/// <item>It lacks writes and Paxos votes that the node has acknowledged, so the node refills its partitions, as after a disk loss.</item>
/// <item>It may hold values whose tombstones have been reaped, which <see cref="RestoredDataPurger"/> removes before the refill.</item>
/// </list>
/// </summary>
internal sealed class RollbackHandler(NodeContext node, StorageGenerations generations, RollbackProbe probe, RestoredDataPurger purger)
{
    private const string AlertName = "older copy";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly AsyncPulse _checkCompletedSignal = new(node.Time);
    private volatile MemberRecord? _newerOwnRecordFromPeers;
    private bool _hasStartedRefill;
    private volatile StepResult _purge = StepResult.Done;

    /// <summary>The reason reported to clients during a purge; null in any other stage.</summary>
    internal string? PurgeDescription => node.Recovery.State.Stage != RecoveryStage.Purging
        ? null
        : _purge.WaitReason ?? $"The data directory of {node.SelfId} is an old copy. The node is comparing it with the other replicas.";

    /// <summary>Runs the steps that need no peer. Call it before the node writes any record.</summary>
    /// <exception cref="StoreException">A write failed for a reason other than a full disk, or after a declared restore.</exception>
    internal async Task BeginAsync()
    {
        if (node.Options.IsRestored)
        {
            node.Recovery.Apply(static state => state.WithDeclaredRestore());
        }

        if (node.Recovery.State.Stage == RecoveryStage.Purging)
        {
            await StartRefillOnceAsync("its files are copies, or it has a file named 'restored'");
        }

        await generations.BeginAsync();
    }

    /// <summary>Makes a background loop start only after the check.</summary>
    internal NamedLoop StartAfterCheck(NamedLoop named) => new(named.Name, async (loop, stopping) =>
    {
        while (!node.Recovery.State.HasCompletedCheck)
        {
            await loop.IdleAsync(_checkCompletedSignal.WaitAsync(RetryDelay, stopping));
        }

        await named.RunAsync(loop, stopping);
    });

    /// <summary>
    /// Filters this node's own member record out of the records received from a peer, if it is newer than the local version. A newer
    /// version reveals a rollback, and must not be merged until the refill has been recorded.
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

    /// <summary>Asks the other members what they remember of this node, acts on their responses, and ends the check.</summary>
    /// <param name="pullAsync">Pulls a member's records without pushing this node's. Returns whether the member responded.</param>
    internal async Task CheckAsync(Func<string, Task<bool>> pullAsync, CancellationToken stopping)
    {
        while (!node.Recovery.State.HasCompletedCheck)
        {
            var hasEnoughResponses = await probe.PullFromPeersAsync(pullAsync, stopping);
            try
            {
                await HandleEvidenceAsync(stopping);
                if (!hasEnoughResponses && !_hasStartedRefill)
                {
                    node.Logger.LogInformation(
                        "{NodeId} postponed the check for a data directory that was restored from a backup, "
                        + "because too few members are responding. As a precaution, new writes get a new series of version numbers. "
                        + "No action is needed",
                        node.SelfId);
                    await generations.RenewOnceAsync();
                }

                await generations.RecordInUseAsync();
                node.Recovery.Apply(static state => state.WithCompletedCheck());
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
    /// Acts on the evidence of a rollback that has arrived, if any. The watermark is raised last, so that the next start detects the
    /// rollback again if the node crashes midway.
    /// </summary>
    /// <exception cref="StoreException">The store failed. Call it again.</exception>
    internal async Task HandleEvidenceAsync(CancellationToken stopping)
    {
        var newer = _newerOwnRecordFromPeers;
        var isPurging = node.Recovery.State.Stage == RecoveryStage.Purging;
        if (isPurging || newer?.Supersedes(node.Members.OwnRecord) == true)
        {
            await StartRefillOnceAsync("other members know of later activity on this node");
            await generations.RecordInUseAsync();
        }

        if (newer is not null)
        {
            await node.Members.UpdateMembersAsync(_ => [newer]);
            _newerOwnRecordFromPeers = null;
        }

        if (isPurging)
        {
            await PurgeAsync(stopping);
        }
    }

    private async Task PurgeAsync(CancellationToken stopping)
    {
        // Purge even if no witness can prove a delete. A member that has not responded yet may, and until then no value must spread.
        var before = node.Recovery.State.Rollback;
        var needsPurge = !before.HasPurged && node.Members.OwnRecord is { IsInCluster: true, IsRemoved: false };
        var purge = needsPurge ? await purger.PurgeAsync(stopping) : new(StepResult.Done, before.ListWitnesses());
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

        if (needsPurge && purge.Witnesses.Values.Any(static witness => witness.HasReceivedCopy))
        {
            node.Recovery.ApplyEvidence(state => state.WithPurge(node.Time.GetTimestamp(), purge.PossiblyStaleIds));
        }

        var historyId = generations.Current;
        await node.Recovery.SaveWatermarksAsync(state => state.WithResolvedRollback(purge.Witnesses, historyId));
    }

    /// <summary>
    /// Starts a refill, unless this process has done so. A directory is restored only between two processes, so further witnesses report
    /// the same rollback.
    /// </summary>
    private async Task StartRefillOnceAsync(string cause)
    {
        if (!_hasStartedRefill)
        {
            await node.Recovery.SaveTransferAsync(static task => task.WithNewRefill());
            _hasStartedRefill = true;
            node.Logger.LogWarning(
                "The data directory of {NodeId} is an old copy, such as a restored backup: {Cause}. "
                + "The node is automatically copying the current data from the other replicas",
                node.SelfId, cause);
            await generations.RenewOnceAsync();
        }
    }
}
