using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.Admin;

/// <summary>
/// Continues a requested rebalance in the background. It starts one ring change after another, each for one member, until the partitions
/// are evenly distributed.
/// </summary>
internal sealed class Rebalancing(RunningNode running, BackgroundLoops loops, ILogger<Rebalancing> logger) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    private readonly RebalanceSteps _steps = new(logger);
    private readonly SemaphoreSlim _rebalanceRequested = new(0);

    /// <summary>
    /// A message that says why the next rebalance step has not started; null if nothing blocks it. It is also null during a ring change,
    /// which reports its own reason for waiting.
    /// </summary>
    internal string? WaitReason => running.Membership.Current.Ring.IsChanging ? null : _steps.WaitReason;

    /// <summary>Starts the first step of a rebalance, and lets the background loop run the remaining steps.</summary>
    /// <returns>The result of the first step.</returns>
    internal async Task<RingChangeResult> BeginAsync()
    {
        var firstStep = await running.Node.Admin.RebalanceAsync();
        _steps.ActivateIfFirstStepStarted(firstStep);
        _rebalanceRequested.Release();
        return firstStep;
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _rebalanceRequested.Dispose();
        base.Dispose();
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync(new("rebalancing", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            while (_steps.IsRebalanceInProgress)
            {
                await loop.DelayAsync(PollInterval, stopping);
                await StartNextStepOrAbortAsync(running.Membership.Current);
                loop.CompletePass();
            }

            await loop.IdleAsync(_rebalanceRequested.WaitAsync(stopping));
        }
    }

    private async Task StartNextStepOrAbortAsync(ClusterView view)
    {
        if (view.Members.GetValueOrDefault(running.Membership.SelfId) is not { IsInCluster: true })
        {
            _steps.Abort("This node has left the cluster.");
        }
        else if (!view.Ring.IsChanging)
        {
            await _steps.TryStartNextStepAsync(running.Node.Admin.RebalanceAsync);
        }
    }
}
