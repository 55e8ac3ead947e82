namespace DaprDynamo.Client.Routing;

/// <summary>
/// Runs a client's read-modify-write attempts on one key sequentially, because concurrent ones would only make each other fail.
/// Thread-safe.
/// </summary>
/// <remarks>
/// The queue is only an optimization: the store decides every conflict. So if an attempt is slow or the store fails it, all attempts that
/// wait for it start concurrently. Otherwise, each caller in an outage would wait for the timeouts of all callers before it. An attempt
/// joins the queues of all its keys in one step, so it waits only for earlier attempts, and no deadlock can occur.
/// </remarks>
/// <param name="maxTurn">How long an attempt may delay the others.</param>
/// <param name="time">The clock of <paramref name="maxTurn"/>.</param>
internal sealed class UpdateQueue(TimeSpan maxTurn, TimeProvider time)
{
    private static readonly AsyncLocal<bool> IsInsideAttempt = new();

    // The first entry of each list belongs to the attempt that has the key. An idle key has no list. Guarded by itself.
    private readonly Dictionary<string, LinkedList<TaskCompletionSource>> _queues = new(StringComparer.Ordinal);

    internal Task<T> RunAsync<T>(string key, Func<Task<T>> attempt, CancellationToken cancellationToken) =>
        RunAsync([key], _ => attempt(), cancellationToken);

    /// <summary>Runs an attempt once it is first in the queue of each key. The keys must be distinct.</summary>
    internal async Task<T> RunAsync<T>(IReadOnlyList<string> keys, Func<Turn, Task<T>> attempt, CancellationToken cancellationToken)
    {
        // An update that another update's function starts must not wait: the attempt ahead of it may be waiting for that function.
        if (IsInsideAttempt.Value)
        {
            return await attempt(new Turn(this, keys: [])).ConfigureAwait(false);
        }

        IsInsideAttempt.Value = true;
        using var turn = new Turn(this, keys);
        try
        {
            await turn.WaitAsync(cancellationToken).ConfigureAwait(false);
            using var limit = time.CreateTimer(_ => turn.StartWaiting(keys), state: null, maxTurn, Timeout.InfiniteTimeSpan);
            return await attempt(turn).ConfigureAwait(false);
        }
        catch (DaprDynamoException)
        {
            turn.StartWaiting(keys);
            throw;
        }
    }

    private LinkedListNode<TaskCompletionSource> Enqueue(string key)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_queues.TryGetValue(key, out var queue))
        {
            queue = [];
            _queues[key] = queue;
            started.SetResult();
        }

        return queue.AddLast(started);
    }

    private void Leave(string key, LinkedListNode<TaskCompletionSource> entry)
    {
        if (entry.List is not { } queue)
        {
            return;
        }

        queue.Remove(entry);
        if (queue.First is { } next)
        {
            next.Value.TrySetResult();
        }
        else
        {
            _queues.Remove(key);
        }
    }

    /// <summary>Dissolves the queue of an entry, unless the entry has already left it.</summary>
    private void Dissolve(string key, LinkedListNode<TaskCompletionSource> entry)
    {
        if (entry.List is not { } queue)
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

    /// <summary>An attempt's entries in the queues of its keys, until it is disposed.</summary>
    internal sealed class Turn : IDisposable
    {
        private readonly UpdateQueue _owner;
        private readonly Dictionary<string, LinkedListNode<TaskCompletionSource>> _entries;

        internal Turn(UpdateQueue owner, IReadOnlyList<string> keys)
        {
            _owner = owner;
            lock (owner._queues)
            {
                _entries = keys.ToDictionary(static key => key, owner.Enqueue, StringComparer.Ordinal);
            }
        }

        public void Dispose()
        {
            lock (_owner._queues)
            {
                foreach (var (key, entry) in _entries)
                {
                    _owner.Leave(key, entry);
                }
            }
        }

        internal async Task WaitAsync(CancellationToken cancellationToken)
        {
            foreach (var (_, entry) in _entries)
            {
                await entry.Value.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }

        /// <summary>Lets all attempts that are queued for these keys use them concurrently.</summary>
        internal void StartWaiting(IEnumerable<string> keys)
        {
            lock (_owner._queues)
            {
                foreach (var key in keys.Where(_entries.ContainsKey))
                {
                    _owner.Dissolve(key, _entries[key]);
                }
            }
        }
    }
}
