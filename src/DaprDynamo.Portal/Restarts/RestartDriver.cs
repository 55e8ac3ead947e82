using DaprDynamo.Client;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Nodes;
using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Restarts;

/// <summary>
/// Advances the rolling restart, even if no page is open. In a local cluster, it also stops and starts the nodes. It does not poll while no
/// rolling restart is in progress.
/// </summary>
internal sealed class RestartDriver(
    RestartGuide guide, RestartProbe probe, LiveCluster cluster, TimeProvider time, INodeSwitch? local = null) : IPollSource
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private bool _hasRecordedInterruptions;

    // The job is always listed, because cancelling it between the stop and the start of a local node would leave the node stopped.
    public IEnumerable<PollJob> ListJobs() =>
        [new("advance the rolling restart", PollAsync) { Inputs = (guide.Current?.Entry.Id, guide.Current?.CurrentNode?.NodeId) }];

    /// <summary>Observes the node whose turn it is once, and acts on the result.</summary>
    /// <returns>The node's new state; null if no node's turn is in progress.</returns>
    internal async Task<NodeRestart?> StepAsync(CancellationToken cancellationToken)
    {
        if (guide.Current is not { CurrentNode: { } before } restart)
        {
            PublishRestartingNode(node: null);
            return null;
        }

        var node = await ObserveAndAdvanceAsync(restart, before, cancellationToken);
        PublishRestartingNode(node);
        if (local is null || node is null)
        {
            return node;
        }

        var isStopped = node.Stage == RestartStage.Down && local.Stopped.Contains(node.NodeId);
        if (node.Stage != RestartStage.MayStop && !isStopped)
        {
            return node;
        }

        var error = await SwitchAsync(local, node.NodeId, isStopped, cancellationToken);
        return await guide.UpdateNodeAsync(restart, current => current with { SwitchError = error });
    }

    private async Task<TimeSpan> PollAsync(CancellationToken cancellationToken)
    {
        if (!_hasRecordedInterruptions)
        {
            await guide.RecordInterruptedRestartsAsync();
            _hasRecordedInterruptions = true;
        }

        var node = await StepAsync(cancellationToken);
        var pause = node?.SwitchError is null ? PollInterval : RetryInterval;
        return guide.Current?.CurrentNode is null && cluster.Current.RestartingNodeId is null ? Timeout.InfiniteTimeSpan : pause;
    }

    private void PublishRestartingNode(NodeRestart? node)
    {
        var isExpected = node is { Stage: RestartStage.MayStop or RestartStage.Down or RestartStage.CatchingUp, IsOverdue: false };
        cluster.Update(snapshot => snapshot with { RestartingNodeId = isExpected ? node!.NodeId : null });
    }

    private async Task<NodeRestart?> ObserveAndAdvanceAsync(RollingRestart restart, NodeRestart node, CancellationToken cancellationToken)
    {
        Task<NodeRestart?> AdvanceAsync(NodeObservation observation) =>
            guide.UpdateNodeAsync(restart, current => RestartRules.Advance(current, observation, time.GetUtcNow()));

        try
        {
            return await AdvanceAsync(await probe.ObserveAsync(node, cancellationToken));
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // Withdraw an earlier permission to stop the node, which would otherwise stand for as long as the check keeps failing.
            await AdvanceAsync(new NodeObservation.Unreachable($"The portal failed to check {node.NodeId}. See the portal's log."));
            throw;
        }
    }

    /// <summary>Stops and starts a local node in one step, so that cancelling the rolling restart cannot leave the node stopped.</summary>
    /// <returns>The error message; null if the node has started.</returns>
    private static async Task<string?> SwitchAsync(INodeSwitch nodes, string nodeId, bool isStopped, CancellationToken cancellationToken)
    {
        try
        {
            if (!isStopped)
            {
                await nodes.StopAsync(nodeId, cancellationToken);
            }

            await nodes.RestartAsync(nodeId, cancellationToken);
            return null;
        }
        catch (DaprDynamoException failure)
        {
            return failure.Message;
        }
    }
}
