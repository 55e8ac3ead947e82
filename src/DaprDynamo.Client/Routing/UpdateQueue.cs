namespace DaprDynamo.Client.Routing;

/// <summary>
/// Runs a client's read-modify-write attempts on one key sequentially, because concurrent ones would only make each other fail.
/// Thread-safe.
/// </summary>
/// <remarks>
/// The queue is only an optimization: the store decides every conflict. So if an attempt is slow or the store fails it, all attempts that
/// wait for it start concurrently. Otherwise, each caller in an outage would wait for the timeouts of all callers before it.
/// </remarks>
/// <param name="maxTurn">How long an attempt may delay the others.</param>
/// <param name="time">The clock of <paramref name="maxTurn"/>.</param>
internal sealed class UpdateQueue(TimeSpan maxTurn, TimeProvider time)
{
    private static readonly AsyncLocal<bool> IsInsideAttempt = new();

    // The first entry of each list is the running attempt. An idle key has no list. Guarded by itself.
    private readonly Dictionary<string, LinkedList<TaskCompletionSource>> _queues = new(StringComparer.Ordinal);

    internal async Task<T> RunAsync<T>(string key, Func<Task<T>> attempt, CancellationToken cancellationToken)
    {
        // An update that another update's function starts must not wait: the attempt ahead of it may be waiting for that function.
        if (IsInsideAttempt.Value)
        {
            return await attempt().ConfigureAwait(false);
        }

        IsInsideAttempt.Value = true;
        var turn = Enqueue(key);
        try
        {
            await turn.Value.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            using var limit = time.CreateTimer(_ => StartAll(key, turn), state: null, maxTurn, Timeout.InfiniteTimeSpan);
            return await attempt().ConfigureAwait(false);
        }
        catch (DaprDynamoException)
        {
            StartAll(key, turn);
            throw;
        }
        finally
        {
            Leave(key, turn);
        }
    }

    private LinkedListNode<TaskCompletionSource> Enqueue(string key)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_queues)
        {
            if (!_queues.TryGetValue(key, out var queue))
            {
                queue = [];
                _queues[key] = queue;
                started.SetResult();
            }

            return queue.AddLast(started);
        }
    }

    private void Leave(string key, LinkedListNode<TaskCompletionSource> turn)
    {
        lock (_queues)
        {
            if (turn.List is not { } queue)
            {
                return;
            }

            queue.Remove(turn);
            if (queue.First is { } next)
            {
                next.Value.TrySetResult();
            }
            else
            {
                _queues.Remove(key);
            }
        }
    }

    /// <summary>Dissolves the queue of an attempt, unless the attempt has already left it.</summary>
    private void StartAll(string key, LinkedListNode<TaskCompletionSource> turn)
    {
        lock (_queues)
        {
            if (turn.List is not { } queue)
            {
                return;
            }

            foreach (var waiting in queue)
            {
                waiting.TrySetResult();
            }

            queue.Clear();
            _queues.Remove(key);
        }
    }
}
