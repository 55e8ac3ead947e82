using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// A bounded buffer of the node's latest telemetry events, which readers long-poll by sequence number. When the buffer is full, it evicts
/// the oldest event of an ordinary (neither failed nor slow) request. Events of failed or slow requests and cluster events are evicted only
/// if they fill more than half of the buffer. The rows of an event count towards the capacity.
/// </summary>
internal sealed class EventBuffer(int capacity)
{
    private readonly Lock _lock = new();
    private readonly EventQueue _ordinaryRequestEvents = new();
    private readonly EventQueue _highPriorityEvents = new();
    private long _lastSequence;
    private int _ordinaryWeight;
    private int _highPriorityWeight;

    // Completes when the next event arrives. It is allocated only while a reader waits, because most events arrive when no reader does.
    private TaskCompletionSource? _nextEventArrived;

    internal void Add(TelemetryEvent telemetryEvent)
    {
        TaskCompletionSource? arrived;
        lock (_lock)
        {
            _lastSequence++;
            Enqueue(telemetryEvent with { Sequence = _lastSequence });
            while (_ordinaryWeight + _highPriorityWeight > capacity)
            {
                EvictOne();
            }

            arrived = _nextEventArrived;
            _nextEventArrived = null;
        }

        arrived?.TrySetResult();
    }

    /// <summary>
    /// Reads up to <paramref name="limit"/> events after a sequence number. Also returns the cursor for the next read, and how many events
    /// before that cursor were evicted unread.
    /// </summary>
    internal (IReadOnlyList<TelemetryEvent> Events, long Next, long Dropped) Read(long after, int limit)
    {
        lock (_lock)
        {
            // A cursor beyond the last event dates from before the node restarted, so start from the beginning.
            var cursor = after > _lastSequence ? 0 : after;
            var found = MergeBySequence(_ordinaryRequestEvents.After(cursor), _highPriorityEvents.After(cursor), limit);
            var next = found is [.., var last] ? last.Sequence : cursor;
            return (found, next, next - cursor - found.Count);
        }
    }

    /// <summary>Waits until there is an event after the given sequence number, or until the timeout expires.</summary>
    internal async Task WaitAsync(long after, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        Task arrived;
        lock (_lock)
        {
            if (_lastSequence != after)
            {
                return;
            }

            _nextEventArrived ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            arrived = _nextEventArrived.Task;
        }

        try
        {
            await arrived.WaitAsync(timeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // No event arrived in time. The reader gets an empty page.
        }
    }

    private static List<TelemetryEvent> MergeBySequence(ReadOnlySpan<TelemetryEvent> first, ReadOnlySpan<TelemetryEvent> second, int limit)
    {
        var count = Math.Min(limit, first.Length + second.Length);
        var merged = new List<TelemetryEvent>(count);
        while (merged.Count < count)
        {
            var isFirstOlder = second.IsEmpty || (!first.IsEmpty && first[0].Sequence < second[0].Sequence);
            ref var source = ref isFirstOlder ? ref first : ref second;
            merged.Add(source[0]);
            source = source[1..];
        }

        return merged;
    }

    private static bool IsFastSuccessfulRequest(TelemetryEvent telemetryEvent) =>
        telemetryEvent is RequestEvent { IsFailure: false, HttpStatus: not >= StatusCodes.Status500InternalServerError } request
        && (request.IsLongLived || request.DurationMs < RequestRecorder.SlowThreshold.TotalMilliseconds)
        && request.Rows?.Any(static row => row.IsFailure) != true;

    private static int WeightOf(TelemetryEvent telemetryEvent) => 1 + ((telemetryEvent as RequestEvent)?.Rows?.Count ?? 0);

    private void Enqueue(TelemetryEvent telemetryEvent)
    {
        if (IsFastSuccessfulRequest(telemetryEvent))
        {
            _ordinaryRequestEvents.Enqueue(telemetryEvent);
            _ordinaryWeight += WeightOf(telemetryEvent);
        }
        else
        {
            _highPriorityEvents.Enqueue(telemetryEvent);
            _highPriorityWeight += WeightOf(telemetryEvent);
        }
    }

    private void EvictOne()
    {
        if (_highPriorityWeight > capacity / 2)
        {
            _highPriorityWeight -= WeightOf(_highPriorityEvents.Dequeue());
        }
        else
        {
            _ordinaryWeight -= WeightOf(_ordinaryRequestEvents.Dequeue());
        }
    }
}
