using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;

namespace DaprDynamo.Cluster.Operations;

/// <summary>The outcome of forwarding an operation.</summary>
/// <param name="Response">The response, or a failure if the replica seemed to be down first.</param>
/// <param name="Pending">The request, which may still complete after such a failure.</param>
internal readonly record struct ForwardedOperation(PeerResponse Response, Task<PeerResponse> Pending);

/// <summary>Forwards operations to the replicas that coordinate them.</summary>
internal sealed class CoordinatorClient(NodeContext node, ReplicaClient replicas, RecordMemory memory)
{
    /// <summary>With less time, another attempt would probably time out, and turn a definite failure into an unknown outcome.</summary>
    private static readonly TimeSpan MinTimeForAttempt = TimeSpan.FromMilliseconds(200);

    internal bool HasTimeForAttempt(RunningOperation operation) => operation.Deadline.Remaining(node.Time) >= MinTimeForAttempt;

    /// <summary>Forwards an operation, and waits until the replica responds, becomes suspect or, for a hedge, is silent.</summary>
    internal async ValueTask<ForwardedOperation> ForwardAsync(
        RunningOperation operation, string nodeId, bool mayHedge, CancellationToken cancellationToken)
    {
        var failure = await replicas.EnsurePeerClockKnownAsync(operation.View, nodeId, operation.Deadline, cancellationToken);
        if (failure is not null)
        {
            return new(failure, Task.FromResult<PeerResponse>(failure));
        }

        var call = operation.Calls?.Begin(nodeId, CallKind.Coordinate);
        var maxSizeBytes = operation.Operation.MayReturnValues ? memory.LimitFor(operation.RecordSizeBytes) : 0;
        var sent = replicas.CoordinateAsync(
            operation.View, nodeId, operation.Operation, maxSizeBytes, operation.Deadline, cancellationToken, operation.Bundler);
        var pending = call?.AwaitAndRecordAsync(sent) ?? sent;
        return new(await replicas.WaitUntilSuspectAsync(nodeId, pending, minWait: TimeSpan.Zero, mayHedge), pending);
    }

    /// <inheritdoc cref="ReplicaClient.IsOverdue"/>
    internal bool IsOverdue(string nodeId) => nodeId != node.SelfId && replicas.IsOverdue(nodeId);

    /// <summary>Pings the key's suspected replicas, and waits until one responds or all have failed.</summary>
    internal Task WaitForAnyReplicaAsync(RunningOperation operation) =>
        replicas.WaitForAnySuspectAsync(operation.View, operation.PreferenceList.ReplicaIds, operation.Deadline);

    /// <summary>Continues to wait for a silent replica, until it responds or becomes suspect.</summary>
    internal Task<PeerResponse> WaitAgainAsync(string nodeId, ForwardedOperation forwarded) =>
        replicas.WaitUntilSuspectAsync(nodeId, forwarded.Pending, minWait: TimeSpan.Zero);
}
