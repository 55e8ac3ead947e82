using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Increments this node's disk watermark while its data changes, and reports it in heartbeat responses. See <see cref="DiskWatermarks"/>.
/// </summary>
internal sealed class DiskWatermarkUpdater(NodeContext node, LocalRecords records, HintStore hints)
{
    private Task _pendingUpdate = Task.CompletedTask;
    private long _watermarkUpdatedAt = node.Time.GetTimestamp();
    private long _changeCountAtLastUpdate;

    private DiskWatermarks Watermarks => node.Members.DiskWatermarks;

    /// <summary>Reads the watermarks in a heartbeat, and adds this node's to the response.</summary>
    internal Pong ExchangeWatermarks(Ping ping, Pong pong)
    {
        Watermarks.Observe(ping);
        var remembered = Watermarks.GetRemembered(ping.SenderId);
        return pong with
        {
            Status = pong.Status with
            {
                DiskWatermark = Watermarks.GetWatermarkToReport(ping.SenderId, node.Members.OwnRecord),
                RequesterDiskWatermark = remembered.Latest,
            },
            Remembered = remembered,
            StorageGeneration = node.Members.IsBackupCheckPending ? 0 : records.StorageGeneration,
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
        try
        {
            var changes = records.ChangeCount + hints.ChangeCount;
            await (changes == _changeCountAtLastUpdate ? Watermarks.TryFlushAsync() : Watermarks.IncrementAsync(node.Members.OwnRecord));
            _changeCountAtLastUpdate = changes;
        }
        catch (StoreException)
        {
            // The next heartbeat interval retries the write.
        }
    }
}
