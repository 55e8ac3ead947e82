using System.Collections.Immutable;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>A bounded log of recent cluster events other than requests, oldest first. Thread-safe.</summary>
public sealed class EventLog : IChangeSource
{
    private const int Capacity = 500;

    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();
    private volatile ImmutableList<ClusterEvent> _events = [];

    /// <summary>The retained events, oldest first. The list is immutable, and stays the same instance until an event is added.</summary>
    public IReadOnlyList<ClusterEvent> Current => _events;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Adds an event that a node reported. Every node reports each step of a change, so repeats are dropped.</summary>
    public void Add(string nodeId, TelemetryEvent telemetryEvent)
    {
        lock (_lock)
        {
            var events = _events;
            var added = new ClusterEvent(events.IsEmpty ? 1 : events[^1].Id + 1, nodeId, telemetryEvent);
            if (added.StepId is { } stepId && events.Exists(existing => existing.StepId == stepId))
            {
                return;
            }

            var next = events.Add(added);
            _events = next.Count > Capacity ? next.RemoveAt(0) : next;
        }

        _subscribers.Notify();
    }
}

/// <summary>A cluster event and the node that reported it.</summary>
/// <param name="Id">An increasing ID that the portal assigns.</param>
/// <param name="NodeId">The reporting node.</param>
/// <param name="Payload">The event's data.</param>
public sealed record ClusterEvent(long Id, string NodeId, TelemetryEvent Payload)
{
    /// <summary>Identifies a step of a membership change, whichever node reports it and whenever; null for other events.</summary>
    internal (string ChangeId, MembershipChangeStage Stage)? StepId =>
        Payload is MembershipChangeEvent step ? (step.ChangeId, step.Stage) : null;
}
