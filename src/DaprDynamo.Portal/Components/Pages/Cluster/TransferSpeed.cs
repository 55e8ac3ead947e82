using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>The average speed of recent partition transfers, used to estimate the duration of a ring change.</summary>
public sealed record TransferSpeed(double PartitionsPerSecond, double BytesPerSecond)
{
    /// <summary>Computes the speed from transfer progress events; returns null if they show no progress.</summary>
    internal static TransferSpeed? Of(IEnumerable<ClusterEvent> events)
    {
        var partitions = 0.0;
        var bytes = 0.0;
        var seconds = 0.0;
        // Group the transfer events by the node that receives the data. Every node reports every transfer, so the loop below reads only one
        // reporting node's events from each group, to avoid counting a transfer twice.
        var reportsByNode = events.Where(clusterEvent => clusterEvent.Payload is TransferEvent)
            .GroupBy(clusterEvent => ((TransferEvent)clusterEvent.Payload).NodeId, StringComparer.Ordinal);
        foreach (var reports in reportsByNode)
        {
            TransferEvent? last = null;
            var reporterId = reports.First().NodeId;
            foreach (var transfer in reports.Where(clusterEvent => clusterEvent.NodeId == reporterId).Select(
                clusterEvent => (TransferEvent)clusterEvent.Payload))
            {
                if (last is not null && transfer.PartitionsTotal > 0 && transfer.PartitionsDone >= last.PartitionsDone
                    && transfer.SizeBytesDone >= last.SizeBytesDone)
                {
                    partitions += transfer.PartitionsDone - last.PartitionsDone;
                    bytes += transfer.SizeBytesDone - last.SizeBytesDone;
                    seconds += (transfer.At - last.At).TotalSeconds;
                }

                last = transfer.PartitionsTotal > 0 ? transfer : null;
            }
        }

        return partitions > 0 && seconds > 0 ? new(partitions / seconds, bytes / seconds) : null;
    }

    /// <summary>
    /// Returns the bounds of a plan's copy time, in seconds. One average cannot say whether partitions or bytes limited the earlier
    /// transfers, so each yields one bound. Nodes copy in parallel, so the node that gains the most partitions determines the time.
    /// </summary>
    internal (double Min, double Max) EstimateSeconds(PlanResponse plan)
    {
        var maxGains = plan.Members.Select(member => member.Gains).DefaultIfEmpty(0).Max();
        var bytes = plan.MovedReplicas == 0 ? 0 : (double)plan.MovedSizeBytes * maxGains / plan.MovedReplicas;
        var byPartitions = maxGains / PartitionsPerSecond;
        var byBytes = bytes == 0 ? byPartitions : bytes / BytesPerSecond;
        return (Math.Min(byPartitions, byBytes), Math.Max(byPartitions, byBytes));
    }
}
