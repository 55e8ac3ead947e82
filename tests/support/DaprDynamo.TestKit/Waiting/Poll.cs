using System.Runtime.CompilerServices;

namespace DaprDynamo.TestKit.Waiting;

/// <summary>Waits that fail after <see cref="TestTimeout.Max"/> with a description of the last observed state.</summary>
/// <remarks>Poll only for a state that lasts. Hold a transient state with a gate, because polling can miss it.</remarks>
public static class Poll
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(20);

    // The longest interval between polls. Polling backs off to it, because most polls are requests that slow down the nodes under test.
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMilliseconds(250);
    private const double IntervalGrowth = 1.2;

    /// <summary>Waits until the condition holds.</summary>
    /// <param name="condition">The condition. The timeout also applies while its task is incomplete.</param>
    /// <param name="explain">Describes the last observed state.</param>
    /// <param name="progress">
    /// Returns how far long work has come, such as a count. Each value that has not occurred before restarts the timeout.
    /// </param>
    /// <param name="time">The clock of the timeout; null for the system clock.</param>
    /// <exception cref="TimeoutException">The wait timed out. The message includes the result of <paramref name="explain"/>.</exception>
    public static async Task UntilAsync(
        Func<ValueTask<bool>> condition, Func<string> explain, Func<object>? progress = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentNullException.ThrowIfNull(explain);
        using var timeout = new CancellationTokenSource(TestTimeout.Max, time ?? TimeProvider.System);
        HashSet<object> seenProgress = [];
        var interval = MinInterval;
        try
        {
            while (!await condition().AsTask().WaitAsync(timeout.Token))
            {
                if (progress is not null && seenProgress.Add(progress()))
                {
                    timeout.CancelAfter(TestTimeout.Max);
                }

                await Task.Delay(interval, timeout.Token);
                interval = interval < MaxInterval ? interval * IntervalGrowth : MaxInterval;
            }
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw CreateTimeoutException(TestTimeout.Max, explain);
        }
    }

    /// <inheritdoc cref="UntilAsync(Func{ValueTask{bool}}, Func{string}, Func{object}, TimeProvider)"/>
    public static Task UntilAsync(Func<bool> condition, Func<string> explain, Func<object>? progress = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return UntilAsync(() => ValueTask.FromResult(condition()), explain, progress, time);
    }

    /// <summary>Reads a value until it meets the condition.</summary>
    /// <exception cref="TimeoutException">The wait timed out. The message is <paramref name="failure"/> and the last value.</exception>
    public static Task ForValueAsync<T>(Func<Task<T>> read, Func<T, bool> condition, string failure)
    {
        object last = "none, because the first read did not complete";
        return UntilAsync(
            async () =>
            {
                var value = await read();
                last = (object?)value ?? "null";
                return condition(value);
            },
            () => $"{failure} Last value: {last}");
    }

    /// <summary>Awaits a task for at most <paramref name="timeout"/>, which defaults to <see cref="TestTimeout.Max"/>.</summary>
    /// <exception cref="TimeoutException">The task did not complete in time.</exception>
    public static async Task WithTimeoutAsync(this Task task, Func<string> explain, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(task);
        ArgumentNullException.ThrowIfNull(explain);
        var limit = timeout ?? TestTimeout.Max;
        await task.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!task.IsCompleted)
        {
            throw CreateTimeoutException(limit, explain);
        }

        // Leave the thread that completed the task, or the test would continue in the middle of the code under test.
        await task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    /// <inheritdoc cref="WithTimeoutAsync(Task, Func{string}, TimeSpan?)"/>
    public static async Task<T> WithTimeoutAsync<T>(this Task<T> task, Func<string> explain, TimeSpan? timeout = null)
    {
        await ((Task)task).WithTimeoutAsync(explain, timeout);
        return await task;
    }

    /// <summary>Awaits a task that has no state to report, such as a signal. A timeout names the task's expression.</summary>
    public static Task WithTimeoutAsync(this Task task, [CallerArgumentExpression(nameof(task))] string expression = "") =>
        task.WithTimeoutAsync(() => $"{expression} did not complete.");

    /// <inheritdoc cref="WithTimeoutAsync(Task, string)"/>
    public static Task<T> WithTimeoutAsync<T>(this Task<T> task, [CallerArgumentExpression(nameof(task))] string expression = "") =>
        task.WithTimeoutAsync(() => $"{expression} did not complete.");

    private static TimeoutException CreateTimeoutException(TimeSpan limit, Func<string> explain) =>
        new($"Timed out after {limit.TotalSeconds:0} s: {explain()}");
}
