namespace DaprDynamo.Cluster.Scheduling;

/// <summary>Lets a caller wait for the operations that have already begun, without delaying later ones. Thread-safe.</summary>
internal sealed class OperationBarrier
{
    private readonly Lock _lock = new();
    private Group _current = new();

    /// <summary>Begins an operation, which ends when the result is disposed.</summary>
    internal Ticket Enter()
    {
        lock (_lock)
        {
            _current.RunningCount++;
            return new(this, _current);
        }
    }

    /// <summary>Completes when all operations that began before this call have ended. Calls must not overlap.</summary>
    internal Task WaitForEarlierAsync()
    {
        lock (_lock)
        {
            if (_current.RunningCount == 0)
            {
                return Task.CompletedTask;
            }

            var earlier = _current;
            _current = new();
            earlier.Ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return earlier.Ended.Task;
        }
    }

    private void Exit(Group group)
    {
        lock (_lock)
        {
            group.RunningCount--;
            if (group.RunningCount == 0)
            {
                group.Ended?.SetResult();
            }
        }
    }

    internal readonly struct Ticket(OperationBarrier barrier, Group group) : IDisposable
    {
        public void Dispose() => barrier.Exit(group);
    }

    /// <summary>The operations that began between two waits.</summary>
    internal sealed class Group
    {
        internal int RunningCount { get; set; }

        internal TaskCompletionSource? Ended { get; set; }
    }
}
