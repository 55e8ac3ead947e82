using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Node.Admin;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Node;

public class RebalanceStepsTests
{
    private readonly FakeLogger _log = new();

    [Fact]
    public async Task Reason_why_a_rebalance_is_waiting_is_shown_and_logged_once()
    {
        var steps = StartRebalance();
        Assert.Null(steps.WaitReason);

        foreach (var reason in (string[])["node-2 is silent.", "node-2 is silent.", "node-3 is silent.", "node-3 is silent."])
        {
            await ContinueAsync(steps, new RingChangeRejected(reason));
            Assert.EndsWith(reason, steps.WaitReason, StringComparison.Ordinal);
        }

        Assert.Collection(
            _log.Collector.GetSnapshot(),
            line => Assert.Contains("node-2 is silent.", line.Message, StringComparison.Ordinal),
            line => Assert.Contains("node-3 is silent.", line.Message, StringComparison.Ordinal));
        await ContinueAsync(steps, new RingChangeStarted("node-2"));
        Assert.Equal((null, true), (steps.WaitReason, steps.IsRebalanceInProgress));
    }

    [Fact]
    public async Task Rebalance_ends_when_the_ring_is_balanced()
    {
        var steps = StartRebalance();
        await ContinueAsync(steps, new RingChangeRejected("node-2 is silent."));
        await ContinueAsync(steps, new RingAlreadyBalanced());

        Assert.Equal((null, false), (steps.WaitReason, steps.IsRebalanceInProgress));
        Assert.Equal((LogLevel.Information, "Rebalancing has finished"), (_log.LatestRecord.Level, _log.LatestRecord.Message));
    }

    [Fact]
    public async Task Rebalance_is_aborted_after_too_many_attempts()
    {
        var steps = StartRebalance();
        for (var attempt = 1; attempt <= RebalanceSteps.MaxAttempts; attempt++)
        {
            Assert.True(steps.IsRebalanceInProgress);
            await ContinueAsync(steps, new RingChangeRejected("node-2 is silent."));
        }

        Assert.Equal((null, false), (steps.WaitReason, steps.IsRebalanceInProgress));
        Assert.Equal(LogLevel.Warning, _log.LatestRecord.Level);
        Assert.Contains("aborted", _log.LatestRecord.Message, StringComparison.Ordinal);
        Assert.Contains("node-2 is silent.", _log.LatestRecord.Message, StringComparison.Ordinal);
        Assert.Equal(2, _log.Collector.Count);
    }

    [Fact]
    public async Task Rebalance_step_that_cannot_be_saved_is_retried()
    {
        var steps = StartRebalance();
        await steps.TryStartNextStepAsync(() => throw new StoreFullException("The disk is full."));

        Assert.True(steps.IsRebalanceInProgress);
        Assert.Contains("The disk is full.", steps.WaitReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Rebalance_is_inactive_if_its_first_ring_change_is_rejected()
    {
        var steps = new RebalanceSteps(_log);
        steps.ActivateIfFirstStepStarted(new RingChangeRejected("node-2 is already changing the ring."));
        Assert.False(steps.IsRebalanceInProgress);
    }

    private RebalanceSteps StartRebalance()
    {
        var steps = new RebalanceSteps(_log);
        steps.ActivateIfFirstStepStarted(new RingChangeStarted("node-1"));
        return steps;
    }

    private static Task ContinueAsync(RebalanceSteps steps, RingChangeResult result) =>
        steps.TryStartNextStepAsync(() => Task.FromResult(result));
}
