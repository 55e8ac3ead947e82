using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Finds the replicas that have frozen but are not suspected yet, which takes seconds. An operation that was forwarded to one of them would
/// have an unknown outcome. A recent response saves the ping, so a busy cluster sends none. Thread-safe.
/// </summary>
internal sealed class ReplicaProbe(NodeContext node, FailureDetector detector, ReplicaClient replicas)
{
    /// <summary>A request that arrives this soon after a replica has frozen fails like one that was in flight.</summary>
    private static readonly TimeSpan MaxResponseAge = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task> _pings = new(StringComparer.Ordinal);

    /// <summary>Waits, at most for the longest hedge delay, until the replicas that the operation needs have responded.</summary>
    /// <param name="proposerIds">The replicas that are not suspected, in their order as proposers.</param>
    /// <returns>The operation, with its <see cref="RunningOperation.SilentIds"/>.</returns>
    internal async ValueTask<RunningOperation> MarkSilentReplicasAsync(RunningOperation operation, ImmutableArray<string> proposerIds)
    {
        // Probe for a majority only if W is smaller than one: only then could a quorum write succeed where the proposer finds no majority.
        // Otherwise a responsive proposer suffices, because it fails without effect.
        var needsMajority = operation.WriteQuorum < Majority.Of(operation.ReplicaCount);
        if (proposerIds.IsEmpty || (!needsMajority && HasResponded(proposerIds[0])))
        {
            return operation;
        }

        var pings = proposerIds.Where(nodeId => !HasResponded(nodeId))
            .ToDictionary(nodeId => nodeId, nodeId => PingAsync(operation.View, nodeId), StringComparer.Ordinal);
        var until = operation.Deadline.Min(Deadline.After(detector.MaxHedgeDelay, node.Time));
        while (!HasEnoughResponses() && !until.HasPassed(node.Time))
        {
            var next = Task.WhenAny(pings.Values.Where(static ping => !ping.IsCompleted).DefaultIfEmpty(Task.CompletedTask));
            await ResponseSignal.WaitForAsync(next, until, node.TimeoutTimer);
        }

        // Mark no replica if all are unresponsive, because the cause is then more likely this node's own load.
        var silentIds = HasEnoughResponses() ? [] : proposerIds.RemoveAll(HasEnded);
        return silentIds.Length < proposerIds.Length ? operation with { SilentIds = silentIds } : operation;

        // A response to any other request counts too. So does a ping that fails for good, because it makes its replica suspect.
        bool HasEnded(string nodeId) => pings.GetValueOrDefault(nodeId)?.IsCompleted != false || HasResponded(nodeId);

        bool HasEnoughResponses() => HasEnded(proposerIds[0])
            && (!needsMajority || proposerIds.Count(HasEnded) >= Math.Min(proposerIds.Length, Majority.Of(operation.ReplicaCount)));
    }

    private bool HasResponded(string nodeId) => nodeId == node.SelfId || !detector.IsSilentFor(nodeId, MaxResponseAge);

    /// <summary>Concurrent operations share one ping.</summary>
    private Task PingAsync(ClusterView view, string nodeId)
    {
        lock (_lock)
        {
            if (_pings.GetValueOrDefault(nodeId) is not { IsCompleted: false } ping)
            {
                ping = PingUntilSuspectAsync(view, nodeId);
                _pings[nodeId] = ping;
            }

            return ping;
        }
    }

    /// <summary>One timeout does not make a replica suspect, so the second ping keeps it silent until then.</summary>
    private async Task PingUntilSuspectAsync(ClusterView view, string nodeId)
    {
        var response = await replicas.PingAsync(view, nodeId, CancellationToken.None);
        if (response is PeerFailure { Kind: PeerFailureKind.NoAnswer } && !detector.IsSuspect(nodeId))
        {
            await replicas.PingAsync(view, nodeId, CancellationToken.None);
        }
    }
}
