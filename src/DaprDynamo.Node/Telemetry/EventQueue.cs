using System.Runtime.InteropServices;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// A queue of events in the order of their sequence numbers. Unlike <see cref="Queue{T}"/>, it finds the newest events without visiting
/// the thousands of older ones, which a portal's ten polls per second would otherwise do. Not thread-safe.
/// </summary>
internal sealed class EventQueue
{
    private readonly List<TelemetryEvent> _events = [];

    // The index of the oldest event. The slots before it are empty.
    private int _headIndex;

    internal void Enqueue(TelemetryEvent telemetryEvent) => _events.Add(telemetryEvent);

    /// <summary>Removes and returns the oldest event. The queue must not be empty.</summary>
    internal TelemetryEvent Dequeue()
    {
        var oldest = _events[_headIndex];
        _events[_headIndex] = null!;
        _headIndex++;
        if (_headIndex > _events.Count / 2)
        {
            _events.RemoveRange(0, _headIndex);
            _headIndex = 0;
        }

        return oldest;
    }

    /// <summary>Returns the events that follow a sequence number, oldest first. The result is valid until the queue changes.</summary>
    internal ReadOnlySpan<TelemetryEvent> After(long sequence)
    {
        var start = _events.Count;
        while (start > _headIndex && _events[start - 1].Sequence > sequence)
        {
            start--;
        }

        return CollectionsMarshal.AsSpan(_events)[start..];
    }
}
