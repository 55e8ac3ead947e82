using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Scheduling;

/// <summary>
/// Runs tasks that outlive a client's request, such as read repairs and waits for late acknowledgements. Their number is bounded, so that
/// a slow replica cannot make them pile up. They are tracked, so that a stopping node can wait for them.
/// </summary>
internal sealed class BackgroundWork(int maxTasks, ILogger logger)
{
    private readonly Lock _lock = new();
    private int _runningTaskCount;
    private TaskCompletionSource? _allTasksCompleted;

    /// <summary>Starts a task, and logs any exception that it throws.</summary>
    /// <returns>False if the limit of concurrent tasks is reached.</returns>
    internal bool TryStart(Func<Task> work)
    {
        lock (_lock)
        {
            if (_runningTaskCount >= maxTasks)
            {
                return false;
            }

            _runningTaskCount++;
        }

        _ = RunAsync(work);
        return true;
    }

    /// <summary>Completes when no task is running.</summary>
    internal Task WhenIdleAsync()
    {
        lock (_lock)
        {
            if (_runningTaskCount == 0)
            {
                return Task.CompletedTask;
            }

            _allTasksCompleted ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _allTasksCompleted.Task;
        }
    }

    private async Task RunAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (OperationCanceledException)
        {
            // Ignore the timeout of the background task. A later read repair or anti-entropy exchange updates the replicas that it did not
            // reach.
        }
        catch (Exception failure)
        {
            logger.LogError(failure, "Background task failed");
        }
        finally
        {
            lock (_lock)
            {
                _runningTaskCount--;
                if (_runningTaskCount == 0)
                {
                    _allTasksCompleted?.TrySetResult();
                    _allTasksCompleted = null;
                }
            }
        }
    }
}
