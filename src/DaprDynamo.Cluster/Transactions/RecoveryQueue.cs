namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Runs the jobs that a polling loop finds, in order and with bounded concurrency. Neither the loop nor a job waits for another job, so a
/// key whose messages are delayed holds up only its own slot. A job that fails keeps its slot until the next poll: a majority of the
/// replicas is probably unreachable, and each further attempt would only write another Paxos promise to disk. Only the loop may call it.
/// </summary>
/// <typeparam name="TId">Identifies what a job works on.</typeparam>
internal sealed class RecoveryQueue<TId>(int slotCount) : IAsyncDisposable
    where TId : notnull
{
    private readonly Lock _lock = new();
    private readonly Queue<(TId Id, Func<Task<bool>> RunAsync)> _waiting = [];
    private readonly HashSet<TId> _unfinishedIds = [];
    private readonly List<Task> _workers = [];

    /// <summary>Queues a job, which must end within a time limit and return whether it has succeeded.</summary>
    /// <returns>False if a job with this ID is already waiting or running.</returns>
    internal bool TryAdd(TId id, Func<Task<bool>> runAsync)
    {
        lock (_lock)
        {
            var isNew = _unfinishedIds.Add(id);
            if (isNew)
            {
                _waiting.Enqueue((id, runAsync));
            }

            return isNew;
        }
    }

    /// <summary>Starts waiting jobs in all free slots, and passes on the exception of a job that has thrown. Does not wait.</summary>
    internal async ValueTask FillSlotsAsync()
    {
        while (_workers.FindIndex(static worker => worker.IsCompleted) is var index and >= 0)
        {
            var worker = _workers[index];
            _workers.RemoveAt(index);
            await worker;
        }

        while (_workers.Count < slotCount && TakeNext() is { } job)
        {
            _workers.Add(RunWorkerAsync(job));
        }
    }

    /// <summary>Drops the waiting jobs, and waits for the running ones.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _waiting.Clear();
        }

        await Task.WhenAll(_workers);
    }

    private async Task RunWorkerAsync((TId Id, Func<Task<bool>> RunAsync)? next)
    {
        while (next is { } job)
        {
            var hasSucceeded = await job.RunAsync();
            lock (_lock)
            {
                _unfinishedIds.Remove(job.Id);
            }

            next = hasSucceeded ? TakeNext() : null;
        }
    }

    private (TId Id, Func<Task<bool>> RunAsync)? TakeNext()
    {
        lock (_lock)
        {
            return _waiting.TryDequeue(out var job) ? job : null;
        }
    }
}
