using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Node.Admin;

/// <summary>The state of a requested rebalance: how many attempts remain, and why the next step has not started.</summary>
internal sealed class RebalanceSteps(ILogger logger)
{
    // The maximum number of attempts to start a step of one rebalance. The limit matters only if steps keep being rejected: every completed
    // step improves the balance, so a rebalance that makes progress finishes anyway.
    internal const int MaxAttempts = 2000;

    private volatile int _attemptsLeft;
    private volatile string? _waitReason;

    internal bool IsRebalanceInProgress => _attemptsLeft > 0;

    /// <summary>A message that says why the next step has not started; null if nothing blocks it.</summary>
    internal string? WaitReason => _waitReason is { } reason ? $"Rebalancing is waiting. {reason}" : null;

    /// <summary>
    /// Marks the rebalance as active, with the full number of attempts, if its first step started a ring change. Otherwise does nothing.
    /// </summary>
    /// <param name="firstStep">The result of the attempt to start the first step.</param>
    internal void ActivateIfFirstStepStarted(RingChangeResult firstStep)
    {
        if (firstStep is RingChangeStarted)
        {
            Reset(MaxAttempts);
        }
    }

    /// <summary>Tries to start the next step. Ends the rebalance if the ring is balanced or no attempts remain.</summary>
    internal async Task TryStartNextStepAsync(Func<Task<RingChangeResult>> takeStep)
    {
        try
        {
            var result = await takeStep();
            if (result is RingAlreadyBalanced)
            {
                Reset(attempts: 0);
                logger.LogInformation("Rebalancing has finished");
                return;
            }

            SetWaitReason(result switch
            {
                RingChangeRejected rejected => rejected.Reason,
                RingChangeStarted or RingAlreadyBalanced => null,
            });
        }
        catch (StoreException failure)
        {
            // The ring change could not be saved, for example because the disk is full. Keep the node running, and try this step again
            // later.
            SetWaitReason($"Failed to save the ring change: {failure.Message}");
        }

        _attemptsLeft--;
        if (_attemptsLeft == 0)
        {
            Abort($"Rebalancing did not finish after {MaxAttempts} attempts. {_waitReason ?? "The cluster is still not balanced."}");
        }
    }

    /// <summary>Aborts the rebalance before the ring is balanced, and logs the reason.</summary>
    internal void Abort(string reason)
    {
        Reset(attempts: 0);
        logger.LogWarning("Rebalance aborted. {Why}", reason);
    }

    private void Reset(int attempts)
    {
        _waitReason = null;
        _attemptsLeft = attempts;
    }

    private void SetWaitReason(string? reason)
    {
        if (reason is not null && reason != _waitReason)
        {
            logger.LogInformation("Rebalancing is waiting. {Reason}", reason);
        }

        _waitReason = reason;
    }
}
