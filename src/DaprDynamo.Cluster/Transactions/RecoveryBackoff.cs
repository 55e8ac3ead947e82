using System.Collections.Concurrent;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Pauses a background job after it has failed, for as long as its consecutive failures have taken together. A long failure has usually
/// written promises to a disk that is too slow already. A job that fails at once is repeated at the next poll.
/// </summary>
/// <typeparam name="TId">Identifies what a job works on.</typeparam>
internal sealed class RecoveryBackoff<TId>(TimeProvider time)
    where TId : notnull
{
    /// <summary>Bounds the delay once the obstacle is gone. A client's operation recovers its key without waiting for the pause.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<TId, (TimeSpan Length, Deadline EndsAt)> _pauses = [];

    internal bool IsPausing(TId id) => _pauses.TryGetValue(id, out var pause) && !pause.EndsAt.HasPassed(time);

    /// <summary>Runs a job, and starts a pause if it fails. Jobs with the same ID must not overlap.</summary>
    /// <returns>Whether the job has succeeded.</returns>
    internal async Task<bool> RunAsync(TId id, Func<Task<bool>> runAsync)
    {
        var startedAt = time.GetTimestamp();
        var hasSucceeded = await runAsync();
        if (hasSucceeded)
        {
            _pauses.TryRemove(id, out _);
            return true;
        }

        var timeSpent = _pauses.GetValueOrDefault(id).Length + time.GetElapsedTime(startedAt);
        var length = timeSpent < MaxPause ? timeSpent : MaxPause;
        _pauses[id] = (length, Deadline.After(length, time));
        return false;
    }

    /// <summary>Forgets the failures of the jobs that are no longer needed.</summary>
    internal void ForgetAllExcept(ICollection<TId> neededIds)
    {
        foreach (var (id, _) in _pauses.Where(pair => !neededIds.Contains(pair.Key)))
        {
            _pauses.TryRemove(id, out _);
        }
    }
}
