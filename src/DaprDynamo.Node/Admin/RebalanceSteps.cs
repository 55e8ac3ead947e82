using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Node.Admin;

/// <summary>The way to an even ring once it was asked for, step by step, and what it waits for meanwhile.</summary>
internal sealed class RebalanceSteps(ILogger logger)
{
    // Every step makes the ring strictly more even, so there is an end; this is only a bound on how long it is tried.
    internal const int MaxAttempts = 2000;

    private volatile int _attemptsLeft;
    private volatile string? _reason;

    internal bool IsWanted => _attemptsLeft > 0;

    /// <summary>Why the next step has not begun, in a sentence; null when nothing stands in its way.</summary>
    internal string? WaitReason => _reason is { } reason ? $"Rebalancing is waiting. {reason}" : null;

    /// <summary>Begins, or goes on for longer.</summary>
    /// <param name="begun">What came of the first step.</param>
    internal void Begin((string? NodeId, string? Reason) begun)
    {
        if (begun.NodeId is not null)
        {
            (_reason, _attemptsLeft) = (null, MaxAttempts);
        }
    }

    /// <summary>Tries to take the next step.</summary>
    internal async Task ContinueAsync(Func<Task<(string? NodeId, string? Reason)>> takeStep)
    {
        try
        {
            var (nodeId, reason) = await takeStep();
            if (nodeId is null && reason is null)
            {
                (_reason, _attemptsLeft) = (null, 0);
                logger.LogInformation("Rebalancing has finished");
                return;
            }

            WaitFor(reason);
        }
        catch (StoreException failure)
        {
            // A full disk, for one: reads go on, and so does this when there is room again.
            WaitFor($"Failed to save the ring change: {failure.Message}");
        }

        if (--_attemptsLeft == 0)
        {
            GiveUp($"Rebalancing did not finish after {MaxAttempts} attempts. {_reason ?? "The cluster is still not balanced."}");
        }
    }

    /// <summary>Ends before the ring is even.</summary>
    internal void GiveUp(string why)
    {
        (_reason, _attemptsLeft) = (null, 0);
        logger.LogWarning("Rebalance aborted. {Why}", why);
    }

    private void WaitFor(string? reason)
    {
        if (reason is not null && reason != _reason)
        {
            logger.LogInformation("Rebalancing is waiting. {Reason}", reason);
        }

        _reason = reason;
    }
}
