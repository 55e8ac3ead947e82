namespace DaprDynamo.Cluster.Scheduling;

/// <summary>Processes items with bounded concurrency, without the threads that <c>Parallel.ForEachAsync</c> would use.</summary>
internal static class Workers
{
    /// <summary>Starts the items in order. If one throws, the other workers finish before the exception is passed on.</summary>
    /// <param name="items">Enumerated lazily and under a lock, so that <c>TakeWhile</c> can end the work early.</param>
    internal static async Task ForEachAsync<T>(IEnumerable<T> items, int concurrency, Func<T, Task> processAsync)
    {
        using var remaining = items.GetEnumerator();
        var gate = new Lock();
        await Task.WhenAll(Enumerable.Range(0, concurrency).Select(_ => RunWorkerAsync()));

        async Task RunWorkerAsync()
        {
            while (TakeNext() is (true, var item))
            {
                await processAsync(item!);
            }
        }

        (bool HasItem, T? Item) TakeNext()
        {
            lock (gate)
            {
                var hasNext = remaining.MoveNext();
                return (hasNext, hasNext ? remaining.Current : default);
            }
        }
    }
}
