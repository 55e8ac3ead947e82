using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>One line in the overview's list of recent events.</summary>
/// <param name="At">The event's time.</param>
/// <param name="Tone">The severity.</param>
/// <param name="Message">The message.</param>
public sealed record EventLine(DateTimeOffset At, Tone Tone, string Message);

/// <summary>
/// Summarizes recent events for the overview. Every node reports outages and hints independently, so related reports are merged into one
/// line.
/// </summary>
public static class EventDigest
{
    private static readonly TimeSpan DuplicateWindow = TimeSpan.FromSeconds(30);

    /// <summary>Returns the summary lines, newest first.</summary>
    /// <param name="events">The events, the oldest first.</param>
    /// <param name="count">The maximum number of lines.</param>
    public static IReadOnlyList<EventLine> Of(IReadOnlyList<ClusterEvent> events, int count)
    {
        ArgumentNullException.ThrowIfNull(events);
        events = [.. events.WithoutFalseRecoveries()];
        var lines = new List<EventLine>();
        var reported = new List<HealthEvent>();
        var hasHints = false;
        for (var index = events.Count - 1; index >= 0 && lines.Count < count; index--)
        {
            switch (events[index].Payload)
            {
                case HintsEvent hints when !hasHints:
                    hasHints = true;
                    lines.Add(SummarizeHints(events, hints.At));
                    break;
                case HealthEvent health when !reported.Exists(earlierEvent => IsDuplicate(earlierEvent, health)):
                    reported.Add(health);
                    lines.Add(health.IsSuspect
                        ? new(health.At, Tone.Warn, $"{health.NodeId} is not responding.")
                        : new(health.At, Tone.Good, $"{health.NodeId} is reachable again."));
                    break;
                case MemberEvent member when IsStateChange(events, index, member) && EventMessage.Format(events[index]) is { } sentence:
                    var isReady = member is { State: MemberState.Ready, Phase: ChangePhase.None };
                    lines.Add(new(member.At, isReady ? Tone.Good : Tone.Busy, sentence));
                    break;
            }
        }

        return [.. lines.OrderByDescending(line => line.At)];
    }

    /// <summary>
    /// Returns whether the event changes the member's state. A restarted node reports all members again, even if unchanged.
    /// </summary>
    private static bool IsStateChange(IReadOnlyList<ClusterEvent> events, int index, MemberEvent member)
    {
        for (var earlier = index - 1; earlier >= 0; earlier--)
        {
            if (events[earlier].Payload is MemberEvent before && before.NodeId == member.NodeId)
            {
                return (before.State, before.Phase, before.IsRemoved) != (member.State, member.Phase, member.IsRemoved);
            }
        }

        return true;
    }

    private static bool IsDuplicate(HealthEvent one, HealthEvent other) =>
        (one.NodeId, one.IsSuspect) == (other.NodeId, other.IsSuspect) && (one.At - other.At).Duration() < DuplicateWindow;

    private static EventLine SummarizeHints(IReadOnlyList<ClusterEvent> events, DateTimeOffset at)
    {
        var pending = new Dictionary<(string Holder, string Owner), long>();
        foreach (var earlierEvent in events)
        {
            if (earlierEvent.Payload is HintsEvent hints)
            {
                pending[(earlierEvent.NodeId, hints.OwnerId)] = hints.Pending;
            }
        }

        var owners = pending.Where(hint => hint.Value > 0).Select(hint => hint.Key.Owner).Distinct(StringComparer.Ordinal)
            .Order(NodePalette.NaturalOrder).ToList();
        return owners.Count == 0
            ? new(at, Tone.Good, "All hints were delivered.")
            : new(at, Tone.Busy, $"{DisplayFormat.Count(pending.Values.Sum(), "hint")} pending for {string.Join(", ", owners)}.");
    }
}
