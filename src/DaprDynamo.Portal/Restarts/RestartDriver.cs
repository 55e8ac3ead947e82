using DaprDynamo.Client;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Nodes;

namespace DaprDynamo.Portal.Restarts;

/// <summary>
/// Advances the rolling restart, even if no page is open. In a local cluster, it also stops and starts the nodes. It does not poll while no
/// rolling restart is in progress.
/// </summary>
internal sealed class RestartDriver(
    RestartGuide guide, RestartProbe probe, TimeProvider time, ILogger<RestartDriver> logger, INodeSwitch? local = null) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>Observes the node whose turn it is once, and acts on the result.</summary>
    /// <returns>The node's new state; null if no node's turn is in progress.</returns>
    internal async Task<NodeRestart?> StepAsync(CancellationToken cancellationToken)
    {
        if (guide.Current is not { CurrentNode: { } before } restart)
        {
            return null;
        }

        var node = await ObserveAndAdvanceAsync(restart, before, cancellationToken);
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

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var signal = new ChangeSignal();
        using var subscription = guide.Subscribe(signal.Set);
        await guide.RecordInterruptedRestartsAsync();
        while (true)
        {
            if (guide.Current?.CurrentNode is null)
            {
                await signal.WaitAsync(stoppingToken);
                continue;
            }

            try
            {
                var node = await StepAsync(stoppingToken);
                await Task.Delay(node?.SwitchError is null ? PollInterval : RetryInterval, time, stoppingToken);
            }
#pragma warning disable CA1031 // Logged and retried: an unexpected response must not stop the portal.
            catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
            {
                logger.LogError(failure, "Failed to advance the rolling restart; retrying");
                await Task.Delay(RetryInterval, time, stoppingToken);
            }
#pragma warning restore CA1031
        }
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
