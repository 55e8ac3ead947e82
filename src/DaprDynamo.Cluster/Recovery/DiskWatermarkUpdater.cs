using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Recovery;

namespace DaprDynamo.Cluster.Recovery;

/// <summary>
/// Increments this node's disk watermark while its data changes, and reports it in heartbeat responses. See <see cref="DiskWatermarks"/>.
/// </summary>
internal sealed class DiskWatermarkUpdater(
    NodeContext node, LocalRecords records, HintStore hints, PeerStatusTable statuses, FailureDetector detector, ReapingGate gate)
{
    private const long Unknown = -1;

    private Task _pendingUpdate = Task.CompletedTask;
    private long _watermarkUpdatedAt = node.Time.GetTimestamp();

    // The previous process may have stopped before it counted its last changes, so the first update always increments.
    private long _changeCountAtLastUpdate = Unknown;
    private long _hintChangeCountWhenEmpty = Unknown;

    /// <summary>Reads the watermarks in a heartbeat, and adds this node's to the response.</summary>
    internal Pong ExchangeWatermarks(Ping ping, Pong pong)
    {
        if (ping.Remembered is { } remembered)
        {
            node.Recovery.ApplyEvidence(state => state.WithHeartbeatFrom(ping.SenderId, remembered.Latest));
        }

        // Read this before the version, which must be later than the removal of the last hint, and than the loss of a corrupt record.
        var isUnsettled = Volatile.Read(ref _hintChangeCountWhenEmpty) != hints.ChangeCount || records.CorruptKeys.Count > 0;
        var recovery = node.Recovery.State;
        var version = recovery.Rollback.VersionToReport(ping.SenderId, node.Members.OwnRecord);
        return pong with
        {
            Status = pong.Status with { DiskWatermark = version.Watermark },
            DiskHistoryId = version.HistoryId,
            Remembered = recovery.Watermarks.RememberedOf(ping.SenderId),
            StorageGeneration = recovery.HasCompletedCheck ? records.StorageGeneration : 0,
            HasUnsettledWrites = isUnsettled,
            MayBeRolledBack = recovery.Rollback.MayBeRolledBack(
                nodeId => RingChangeBarrier.MayStillRespond(node.Members.Current, nodeId, detector.IsSuspect)),
            BlocksRequesterRecords = recovery.ExchangeWith(ping.SenderId) != RecordExchange.Open,
            UrgentWatermark = gate.UrgentWatermark,
        };
    }

    /// <summary>
    /// At most once per heartbeat interval, increments this node's watermark if records or hints have changed, and persists the peers'
    /// watermarks. The write runs in the background, so that a slow disk does not block gossip.
    /// </summary>
    internal void StartUpdateIfDue()
    {
        if (_pendingUpdate.IsCompleted
            && node.Time.GetElapsedTime(_watermarkUpdatedAt).TotalMilliseconds >= node.Options.HeartbeatIntervalMs)
        {
            _watermarkUpdatedAt = node.Time.GetTimestamp();
            _pendingUpdate = UpdateAsync();
        }
    }

    private async Task UpdateAsync()
    {
        var startedAtMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var hintChanges = hints.ChangeCount;
        var changes = records.ChangeCount + hintChanges;
        try
        {
            var hasHints = hintChanges != _hintChangeCountWhenEmpty && (await hints.CountAsync()).Count > 0;
            var self = node.Members.OwnRecord;
            await (changes == _changeCountAtLastUpdate
                ? node.Recovery.TryFlushAsync()
                : node.Recovery.SaveWatermarksAsync(state => state.WithNextWatermark(self)));
            _changeCountAtLastUpdate = changes;
            Volatile.Write(ref _hintChangeCountWhenEmpty, hasHints ? Unknown : hintChanges);
            var view = node.Members.Current;
            var watermark = node.Recovery.State.Rollback.DurableWatermarks.OwnWatermark(self);
            gate.Advance(startedAtMs, watermark, FindLowestReceivedWatermark(view), view.RingEpoch);
        }
        catch (StoreException)
        {
            // The next heartbeat interval retries the write.
        }
    }

    private ulong FindLowestReceivedWatermark(ClusterView view)
    {
        var lowest = ulong.MaxValue;
        foreach (var nodeId in view.MemberIds)
        {
            if (nodeId != node.SelfId)
            {
                lowest = Math.Min(lowest, statuses.LatestOf(nodeId)?.Remembered.LatestReceivedIn(view.RingEpoch) ?? 0);
            }
        }

        return lowest;
    }
}
