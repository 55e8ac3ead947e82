using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Replication;

/// <summary>
/// Coordinates quorum reads. It returns as soon as the quorum is reached, and then sends the merged record to stale replicas in the
/// background (read repair; Dynamo, section 5).
/// </summary>
internal sealed class ReadCoordinator(
    NodeContext node, ReplicaClient replicas, FailureDetector detector, RecordMemory memory, BackgroundWork background)
{
    /// <summary>The timeout of a read repair, which is independent of the client's deadline.</summary>
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(5);

    private Action<QuorumRead, RunningOperation>? _startRepair;

    internal Task<QuorumReadOutcome> ReadAsync(RunningOperation operation, CancellationToken cancellationToken) =>
        new QuorumRead(node, replicas, detector, operation, memory.LimitFor(operation.RecordSizeBytes))
            .RunAsync(_startRepair ??= StartRepair, cancellationToken);

    private void StartRepair(QuorumRead read, RunningOperation operation)
    {
        var isStarted = background.TryStart(() => FinishAsync(read, operation));
        if (!isStarted)
        {
            node.Statistics.CountReadRepairSkipped();
        }
    }

    /// <summary>Waits for the outstanding responses, and repairs the stale replicas.</summary>
    private async Task FinishAsync(QuorumRead read, RunningOperation operation)
    {
        // The operation releases its reservation now, but the record stays in memory until a slow replica has responded.
        using var lease = memory.Operations.CreateLease();
        lease.Resize(read.Progress.MergedRecord.ValuesSizeBytes);
        await read.CollectLateResponsesAsync();
        var deadline = Deadline.After(RepairTimeout, node.Time);
        await Task.WhenAll(read.Progress.StaleReplicaIds.Select(nodeId => RepairAsync(nodeId, read, operation, deadline)));
    }

    private Task<PeerResponse> RepairAsync(string nodeId, QuorumRead read, RunningOperation operation, Deadline deadline)
    {
        node.Statistics.CountReadRepair();
        var call = operation.Calls?.Begin(nodeId, CallKind.Repair);
        var response = replicas.MergeAsync(
            operation.View, nodeId, operation.Key, read.Progress.MergedRecord, MergeCause.ReadRepair, read.StartedAt, deadline);
        return call?.AwaitAndRecordAsync(response) ?? response;
    }
}
