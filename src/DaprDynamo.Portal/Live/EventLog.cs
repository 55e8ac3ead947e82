using System.Collections.Immutable;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>A bounded log of recent cluster events other than requests, oldest first. Thread-safe.</summary>
public sealed class EventLog : IChangeSource
{
    private const int Capacity = 500;

    /// <summary>
    /// The interval within which identical reports of a membership change are duplicates. Nodes learn of the change at different times.
    /// </summary>
    internal static readonly TimeSpan DuplicateWindow = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();
    private volatile ImmutableList<ClusterEvent> _events = [];

    /// <summary>The retained events, oldest first. The list is immutable, and stays the same instance until an event is added.</summary>
    public IReadOnlyList<ClusterEvent> Current => _events;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Adds an event that a node reported. Every node reports each membership change, so duplicates are dropped.</summary>
    public void Add(string nodeId, TelemetryEvent telemetryEvent)
    {
        ArgumentNullException.ThrowIfNull(telemetryEvent);
        lock (_lock)
        {
            var events = _events;
            if (telemetryEvent is MemberEvent changed && events.Any(existing => IsDuplicate(existing, changed)))
            {
                return;
            }

            var id = events.IsEmpty ? 1 : events[^1].Id + 1;
            var next = events.Add(new ClusterEvent(id, nodeId, telemetryEvent));
            _events = next.Count > Capacity ? next.RemoveAt(0) : next;
        }

        _subscribers.Notify();
    }

    /// <summary>Returns whether an existing event already reports a membership change.</summary>
    internal static bool IsDuplicate(ClusterEvent existing, MemberEvent changed) =>
        existing.Payload is MemberEvent member
        && (member.At - changed.At).Duration() < DuplicateWindow
        && (member.NodeId, member.State, member.Phase, member.IsRemoved)
            == (changed.NodeId, changed.State, changed.Phase, changed.IsRemoved);
}

/// <summary>A cluster event and the node that reported it.</summary>
/// <param name="Id">An increasing ID that the portal assigns.</param>
/// <param name="NodeId">The reporting node.</param>
/// <param name="Payload">The event's data.</param>
public sealed record ClusterEvent(long Id, string NodeId, TelemetryEvent Payload);
