using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Increments this node's disk watermark, a persisted counter that reveals a restore from a backup, while its data changes. Also exchanges
/// watermarks with peers in heartbeat responses. See <see cref="DiskWatermarks"/>.
/// </summary>
internal sealed class DiskWatermarkUpdater(NodeContext node, LocalRecords records, HintStore hints, PeerStatusTable statuses)
{
    private Task _pendingUpdate = Task.CompletedTask;
    private long _watermarkUpdatedAt = node.Time.GetTimestamp();
    private long _changeCountAtLastUpdate;

    /// <summary>Whether a peer remembers a higher watermark than this disk has, which means that the disk was rolled back.</summary>
    internal bool IsRolledBack => WatermarkKnownToPeers > OwnWatermark;

    private DiskWatermarks Watermarks => node.Members.DiskWatermarks;

    private ulong OwnWatermark => Watermarks.GetOwnWatermark(node.Members.OwnRecord?.DiskGeneration ?? 0);

    /// <summary>The highest value of this node's rollback-detection counter (disk watermark) that any peer remembers.</summary>
    private ulong WatermarkKnownToPeers => node.Members.OwnRecord is { IsInCluster: true, IsRemoved: false }
        ? node.Members.Current.MemberIds.Max(nodeId => statuses[nodeId]?.RequesterDiskWatermark ?? 0)
        : 0;

    /// <summary>
    /// Adds two rollback-detection counters (disk watermarks) to a heartbeat response: this node's own, and the highest that it has
    /// received from the heartbeat's sender.
    /// </summary>
    internal Pong AddWatermarks(Pong pong, string senderId)
    {
        Watermarks.RecordPeerWatermark(senderId, statuses[senderId]?.DiskWatermark ?? 0);
        return pong with
        {
            Status = pong.Status with { DiskWatermark = OwnWatermark, RequesterDiskWatermark = Watermarks.GetPeerWatermark(senderId) },
        };
    }

    /// <summary>
    /// At most once per heartbeat interval, increments this node's rollback-detection counter (disk watermark) if records or hints have
    /// changed, and persists the peers' counters. The write runs in the background, so that a slow disk does not block gossip.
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

    /// <summary>
    /// Raises this node's rollback-detection counter (disk watermark) above the highest value that its peers remember, so that a restore
    /// from a backup is not detected again after it has been handled.
    /// </summary>
    /// <exception cref="StoreException">The watermark could not be persisted.</exception>
    internal Task RaiseAbovePeersAsync() =>
        IsRolledBack ? Watermarks.RaiseOwnWatermarkAsync(above: WatermarkKnownToPeers) : Task.CompletedTask;

    private async Task UpdateAsync()
    {
        foreach (var nodeId in node.Members.Current.MemberIds)
        {
            Watermarks.RecordPeerWatermark(nodeId, statuses[nodeId]?.DiskWatermark ?? 0);
        }

        try
        {
            var changes = records.ChangeCount + hints.ChangeCount;
            await (changes == _changeCountAtLastUpdate ? Watermarks.FlushAsync() : Watermarks.RaiseOwnWatermarkAsync(above: OwnWatermark));
            _changeCountAtLastUpdate = changes;
        }
        catch (StoreException)
        {
            // Ignore the failure to persist the disk watermarks. The next heartbeat interval retries the write.
        }
    }
}
