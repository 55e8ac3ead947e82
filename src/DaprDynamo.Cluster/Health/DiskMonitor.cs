using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Health;

/// <summary>
/// Detects a stalled or full disk and the recovery of a failing one, and logs alerts for this node's disk and for those of its peers. A
/// periodic probe reads and writes a few bytes, so that a node without traffic notices faults too.
/// </summary>
internal sealed class DiskMonitor(NodeContext node, IRecordStore store, PeerStatusTable peers)
{
    private const string MetadataName = "disk-probe";
    private const int MinStallDurationMs = 4_000;
    private const int HeartbeatTimeoutsUntilStalled = 4;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(4);

    /// <summary>How long a failing disk must be free of errors before a successful probe ends the alert. Prevents flapping.</summary>
    private static readonly TimeSpan ErrorFreeTimeUntilRecovered = TimeSpan.FromSeconds(3);

    // How many consecutive samples without progress make the disk count as stalled. Samples are counted rather than elapsed time, so that a
    // suspended process does not mistake the pause for a stall.
    private readonly int _samplesUntilStalled =
        Math.Max(
            MinStallDurationMs, HeartbeatTimeoutsUntilStalled * node.Options.HeartbeatTimeoutMs) / (int)SampleInterval.TotalMilliseconds;

    private Task _probe = Task.CompletedTask;
    private Task _spaceCheck = Task.CompletedTask;
    private long _probedAt = node.Time.GetTimestamp();

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            await loop.DelayAsync(SampleInterval, stopping);
            var disk = node.Disk;
            int[] withoutProgress =
                [disk.ReadActivity.SampleConsecutiveStalls(), disk.RecordWriteActivity.SampleConsecutiveStalls(
                    store.CompletedMaintenanceStepCount), disk.NonRecordWriteActivity.SampleConsecutiveStalls()];
            disk.SetStalled(withoutProgress.Max() >= _samplesUntilStalled);
            if (_probe.IsCompleted && IsProbeDue())
            {
                // Start the probe without awaiting it, because on a stalled disk it never completes.
                _probedAt = node.Time.GetTimestamp();
                _probe = ProbeAsync(stopping);
            }

            if (_spaceCheck.IsCompleted)
            {
                _spaceCheck = CheckSpaceAsync(stopping);
            }

            UpdateAlerts();
            loop.CompletePass();
        }
    }

    private bool IsProbeDue() => node.Time.GetElapsedTime(_probedAt) >= ProbeInterval || MayHaveRecovered(node.Disk.Failure);

    private bool MayHaveRecovered(DiskHealth.Error? failure) =>
        failure is not null && store.PermanentFailureReason is null && node.Time.GetElapsedTime(failure.At) >= ErrorFreeTimeUntilRecovered;

    private async Task ProbeAsync(CancellationToken stopping)
    {
        var failure = node.Disk.Failure;
        var mayHaveRecovered = MayHaveRecovered(failure);
        try
        {
            await store.ReadMetadataAsync(MetadataName, stopping);

            // Write a different value in each disk probe, because a store may skip a write that changes nothing.
            await store.WriteMetadataAsync(MetadataName, BitConverter.GetBytes(_probedAt), stopping);
        }
        catch (StoreFullException)
        {
            // Treat the probe as successful: the disk responds, so it is full rather than failing.
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            // End the disk probe without reporting success. Either the store has already recorded the error, or the node is stopping.
            return;
        }

        node.Disk.RecordProbe(node.Time.GetElapsedTime(_probedAt));
        if (mayHaveRecovered)
        {
            node.Disk.ClearFailure(failure!);
        }
    }

    /// <summary>Asks the store for its space. The probe misses a full disk, because it overwrites bytes that are allocated.</summary>
    private async Task CheckSpaceAsync(CancellationToken stopping)
    {
        try
        {
            if (await store.IsFullAsync(stopping))
            {
                node.Disk.RecordDiskFull();
            }
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            // The next sample checks again, unless the node is stopping.
        }
    }

    private void UpdateAlerts()
    {
        var problem = node.Disk.FaultDescription;
        UpdateDiskAlert(
            node.SelfId,
            problem is null ? null : $"{node.SelfId} is not ready, so other replicas handle the requests for its keys. {problem}");

        // Also log the disk faults that peers report, because a node with a faulty disk may be unable to write its own log.
        foreach (var nodeId in node.Members.Current.MemberIds.Where(nodeId => nodeId != node.SelfId))
        {
            UpdateDiskAlert(nodeId, peers.HealthOf(nodeId)?.Disk switch
            {
                DiskState.Stalled => $"{nodeId} reports that its disk is stalled. Check the disk, or stop the node and replace it.",
                DiskState.Failing => $"{nodeId} reports that its disk is failing. Check the disk, or stop the node and replace it.",
                _ => null,
            });
        }
    }

    private void UpdateDiskAlert(string nodeId, string? alert) => node.Alerts.Update($"disk of {nodeId}", alert);
}
