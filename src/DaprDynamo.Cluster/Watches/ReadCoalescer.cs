using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// Coalesces concurrent reads of the same key, because one change can wake thousands of watches. A caller never gets a read that began
/// before its call, and reads of one key run sequentially, so results are in order.
/// </summary>
/// <param name="readAsync">Performs a read, with its own timeout.</param>
/// <param name="background">Runs the reads, because the first caller may cancel.</param>
/// <param name="logger">Logs failures.</param>
internal sealed class ReadCoalescer<TKey, T>(Func<TKey, Task<T?>> readAsync, BackgroundWork background, TimeProvider time, ILogger logger)
    where TKey : notnull
    where T : class
{
    /// <summary>
    /// How long a read is delayed so that other callers can share it. In that time a write usually also reaches all replicas, so that the
    /// read need not repair them.
    /// </summary>
    private static readonly TimeSpan CoalescingDelay = TimeSpan.FromMilliseconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<TKey, SharedRead> _inFlight = [];

    /// <summary>Reads a key, sharing the read with concurrent callers. The shared read never begins before this call.</summary>
    /// <returns>Null if the read failed, or the node is overloaded.</returns>
    internal Task<T?> ReadAsync(TKey key)
    {
        SharedRead read;
        lock (_lock)
        {
            if (_inFlight.TryGetValue(key, out var current))
            {
                if (!current.HasReadStarted)
                {
                    return current.Task;
                }

                // Share the next read instead of the running one, which may have started before the change that woke this caller.
                current.Next ??= new();
                return current.Next.Task;
            }

            read = new();
            _inFlight.Add(key, read);
        }

        var isStarted = background.TryStart(() => RunAsync(key, read));
        if (!isStarted)
        {
            Complete(key, read, result: null);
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
                await Task.Delay(CoalescingDelay, time, CancellationToken.None);
                lock (_lock)
                {
                    read.HasReadStarted = true;
                }

                result = await readAsync(key);
            }
            catch (Exception failure)
            {
                // Log the failure and complete the read with null, so that its callers retry and the key's next read still runs.
                logger.LogWarning("Failed to read a changed key for a watch: {Reason}", failure.Message);
            }

            read = Complete(key, read, result);
        }
    }

    /// <summary>Completes a read.</summary>
    /// <returns>The next read of the key; null if none was requested in the meantime.</returns>
    private SharedRead? Complete(TKey key, SharedRead read, T? result)
    {
        SharedRead? next;
        lock (_lock)
        {
            next = read.Next;
            if (next is null)
            {
                _inFlight.Remove(key);
            }
            else
            {
                _inFlight[key] = next;
            }
        }

        read.SetResult(result);
        return next;
    }

    private sealed class SharedRead() : TaskCompletionSource<T?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        internal bool HasReadStarted { get; set; }

        internal SharedRead? Next { get; set; }
    }
}
