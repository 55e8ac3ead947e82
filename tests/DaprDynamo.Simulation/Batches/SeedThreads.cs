using System.Collections.Concurrent;

namespace DaprDynamo.Simulation.Batches;

/// <summary>
/// Runs seeds in parallel on dedicated threads. A simulation run holds its thread until it ends, so it would starve the thread pool.
/// </summary>
internal static class SeedThreads
{
    /// <summary>Calls <paramref name="run"/> for every seed, until one call returns false or all are done.</summary>
    internal static void ForEach(long first, int count, int threads, Func<long, bool> run, CancellationToken cancellationToken = default) =>
        FindAny<long>(first, count, threads, seed => run(seed) ? null : seed, cancellationToken);

    /// <summary>Calls <paramref name="run"/> for every seed, until one call returns a result or all are done.</summary>
    /// <returns>The result that was found first; null if no seed has one.</returns>
    internal static T? FindAny<T>(long first, int count, int threads, Func<long, T?> run, CancellationToken cancellationToken = default)
        where T : struct
    {
        var next = -1;
        var results = new ConcurrentQueue<T>();
        var workers = Enumerable.Range(0, threads).Select(_ => new Thread(() =>
        {
            while (results.IsEmpty && !cancellationToken.IsCancellationRequested)
            {
                var number = Interlocked.Increment(ref next);
                if (number >= count)
                {
                    return;
                }

                var result = run(first + number);
                if (result is not null)
                {
                    results.Enqueue(result.Value);
                }
            }
        })).ToList();
        workers.ForEach(worker => worker.Start());
        workers.ForEach(worker => worker.Join());
        return results.IsEmpty ? null : results.First();
    }
}
