using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Requests;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// A bounded buffer of the node's latest telemetry events, which readers long-poll by sequence number. When the buffer is full, it evicts
/// the oldest event of an ordinary (neither failed nor slow) request. Events of failed or slow requests and cluster events are evicted only
/// if they fill more than half of the buffer. The rows and keys of an event count towards the capacity.
/// </summary>
internal sealed class EventBuffer(int capacity)
{
    private readonly Lock _lock = new();
    private readonly Tier _ordinary = new();
    private readonly Tier _highPriority = new();
    private long _lastSequence;

    // Completes when the next event arrives. It is allocated only while a reader waits, because most events arrive when no reader does.
    private TaskCompletionSource? _nextEventArrived;

    internal void Add(TelemetryEvent telemetryEvent)
    {
        TaskCompletionSource? arrived;
        lock (_lock)
        {
            _lastSequence++;
            var tier = IsFastSuccessfulRequest(telemetryEvent) ? _ordinary : _highPriority;
            tier.Add(telemetryEvent with { Sequence = _lastSequence });
            while (_ordinary.Weight + _highPriority.Weight > capacity)
            {
                var evicting = _highPriority.Weight > capacity / 2 ? _highPriority : _ordinary;
                evicting.RemoveOldest();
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
            var unread = _ordinary.After(cursor).Concat(_highPriority.After(cursor));
            var found = unread.OrderBy(static each => each.Sequence).Take(limit).ToList();
            var next = found is [.., var last] ? last.Sequence : cursor;
            return (found, next, next - cursor - found.Count);
        }
    }

    /// <summary>Waits for an event after the given sequence number. A timeout or a cancellation ends the wait without an error.</summary>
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

        await arrived.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static bool IsFastSuccessfulRequest(TelemetryEvent telemetryEvent) =>
        telemetryEvent is RequestEvent { IsFailure: false } request
        && !ResponseStatuses.IsFailed(request.HttpStatus ?? 0)
        && (request.IsLongLived || request.DurationMs < RequestRecorder.SlowThreshold.TotalMilliseconds)
        && request.Rows?.Any(static row => row.IsFailure) != true;

    /// <summary>The events of one priority, oldest first.</summary>
    private sealed class Tier
    {
        private readonly LinkedList<TelemetryEvent> _events = [];

        internal int Weight { get; private set; }

        internal void Add(TelemetryEvent telemetryEvent)
        {
            _events.AddLast(telemetryEvent);
            Weight += WeightOf(telemetryEvent);
        }

        internal void RemoveOldest()
        {
            Weight -= WeightOf(_events.First!.Value);
            _events.RemoveFirst();
        }

        // Starts with the newest event, so that a portal's ten polls per second do not visit the thousands that it has read.
        internal IEnumerable<TelemetryEvent> After(long sequence)
        {
            for (var node = _events.Last; node?.Value.Sequence > sequence; node = node.Previous)
            {
                yield return node.Value;
            }
        }

        private static int WeightOf(TelemetryEvent telemetryEvent) =>
            telemetryEvent is RequestEvent request ? HttpRequestEvents.WeightOf(request) : 1;
    }
}
