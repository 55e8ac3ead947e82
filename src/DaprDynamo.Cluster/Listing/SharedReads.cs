using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Listing;

/// <summary>
/// Lets all who want to know the same at the same time share one read: one change wakes thousands. Nobody is given a read that had begun
/// before they asked, and of one thing no two reads are under way, so that a later one never knows less.
/// </summary>
/// <param name="readAsync">Reads. Must end in time.</param>
/// <param name="background">Where the reads run, as whoever asked first may go.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Told of failures.</param>
internal sealed class SharedReads<TKey, T>(Func<TKey, Task<T?>> readAsync, BackgroundWork background, TimeProvider time, ILogger logger)
    where TKey : notnull
    where T : class
{
    /// <summary>For so long others may join. Meanwhile a change gets from the first replica to the others, so that there is nothing to repair.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<TKey, SharedRead> _underWay = [];

    /// <summary>Reads; null when it failed, or too much is under way.</summary>
    internal Task<T?> ReadAsync(TKey key)
    {
        SharedRead read;
        lock (_lock)
        {
            if (_underWay.TryGetValue(key, out var current))
            {
                return (current.HasBegun ? current.Next ??= new() : current).Task;
            }

            _underWay.Add(key, read = new());
        }

        if (!background.TryStart(() => RunAsync(key, read)))
        {
            End(key, read, result: null);
        }

        return read.Task;
    }

    private async Task RunAsync(TKey key, SharedRead first)
    {
        for (var read = first; read is not null;)
        {
            T? result = null;
            try
            {
                await Task.Delay(Gathering, time, CancellationToken.None);
                lock (_lock)
                {
                    read.HasBegun = true;
                }

                result = await readAsync(key);
            }
            catch (Exception failure)
            {
                // Whoever waits tries again, and others may wait for the next.
                logger.LogWarning("Failed to read a changed key for a watch: {Reason}", failure.Message);
            }

            read = End(key, read, result);
        }
    }

    /// <summary>Gives the result to all who wait for it.</summary>
    /// <returns>The read that others have asked for meanwhile; null for none.</returns>
    private SharedRead? End(TKey key, SharedRead read, T? result)
    {
        SharedRead? next;
        lock (_lock)
        {
            next = read.Next;
            if (next is null)
            {
                _underWay.Remove(key);
            }
            else
            {
                _underWay[key] = next;
            }
        }

        read.SetResult(result);
        return next;
    }

    private sealed class SharedRead() : TaskCompletionSource<T?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        internal bool HasBegun { get; set; }

        internal SharedRead? Next { get; set; }
    }
}
