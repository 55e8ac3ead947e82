using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>
/// Groups the nodes' raw events and the portal's incidents into one timeline event per ring change, incident or hint backlog. It is the
/// only place that interprets events, so all pages tell the same story.
/// </summary>
public sealed class EventTimeline
{
    // An outage or a hint backlog that had ended this long before a new report is a separate event. The timeline spans a day, so without
    // this limit it would merge unrelated incidents.
    private static readonly TimeSpan NewIncidentAfter = TimeSpan.FromMinutes(5);

    // Nodes notice the start and the end of an incident at other times than the portal does.
    private static readonly TimeSpan IncidentMargin = TimeSpan.FromSeconds(15);

    private readonly IReadOnlyList<Incident> _incidents;
    private readonly List<TimelineEvent> _events = [];
    private readonly Dictionary<string, OpenOutage> _outages = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HintBacklog> _hintBacklogs = new(StringComparer.Ordinal);

    private EventTimeline(IReadOnlyList<Incident> incidents) => _incidents = incidents;

    /// <summary>Builds the timeline, most recently updated event first.</summary>
    /// <param name="events">The raw events, in any order.</param>
    /// <param name="incidents">The incidents. They replace the nodes' reports of the same outages and of the resulting hints.</param>
    public static IReadOnlyList<TimelineEvent> Of(IReadOnlyList<ClusterEvent> events, IReadOnlyList<Incident> incidents)
    {
        var timeline = new EventTimeline(incidents);
        var oldestFirst = events.OrderBy(clusterEvent => clusterEvent.Payload.At).ToList();
        foreach (var clusterEvent in oldestFirst)
        {
            timeline.Add(clusterEvent);
        }

        var entries = timeline._events.Concat(MembershipTimeline.Of(oldestFirst)).Concat(incidents.Select(TimelineEvent.Of));
        return [.. entries.OrderByDescending(entry => entry.UpdatedAt)];
    }

    /// <summary>Returns whether a report comes from, or is about, a node that had a fault in an incident at that time.</summary>
    private bool IsPartOfIncident(ClusterEvent report, string subjectId) => _incidents.Any(incident =>
        report.Payload.At >= incident.Start - IncidentMargin && report.Payload.At <= incident.End + IncidentMargin
        && (incident.NodeIds.Contains(subjectId) || incident.NodeIds.Contains(report.NodeId)));

    private void Add(ClusterEvent clusterEvent)
    {
        switch (clusterEvent.Payload)
        {
            case MembershipChangeEvent { Change: MembershipChangeKind.Removal, Stage: MembershipChangeStage.Completed } removal:
                FinishOutageOfFormerMember(removal.NodeId, removal.At);
                break;
            case MembershipChangeEvent { Replaces: { } replacedId, Stage: MembershipChangeStage.Completed } replacement:
                FinishOutageOfFormerMember(replacedId, replacement.At);
                break;
            case MemberEvent { State: MemberState.Left } member:
                FinishOutageOfFormerMember(member.NodeId, member.At);
                break;
            case HealthEvent health when _outages.ContainsKey(health.NodeId) || !IsPartOfIncident(clusterEvent, health.NodeId):
                AddHealthReport(clusterEvent, health);
                break;
            case HintsEvent hints:
                AddHintCount(clusterEvent, hints);
                break;
            default:
                break;
        }
    }

    /// <summary>Merges a failure detector report into the node's outage, which ends when no reporter suspects the node any more.</summary>
    private void AddHealthReport(ClusterEvent clusterEvent, HealthEvent health)
    {
        if (health.IsSuspect)
        {
            FinishStaleOutage(health);
            foreach (var other in _outages.Values)
            {
                other.RecordReporterOutage(health.NodeId);
            }
        }

        if (!_outages.TryGetValue(health.NodeId, out var outage))
        {
            if (!health.IsSuspect)
            {
                // The outage began before the oldest retained event, or its node was removed, which peers report like a recovery.
                return;
            }

            outage = new OpenOutage(_events.Count);
            _outages[health.NodeId] = outage;
            _events.Add(CreateEvent(clusterEvent, EventKind.Outage, health.NodeId));
        }

        outage.RecordReport(clusterEvent.NodeId, health.IsSuspect);
        var existing = _events[outage.EventIndex];
        _events[outage.EventIndex] = existing with
        {
            UpdatedAt = health.At,
            State = outage.HasEnded ? IncidentState.Ended : IncidentState.Ongoing,
            Tone = Tone.Bad,
            Message = outage.HasEnded
                ? DescribeRecovery(existing, health.At)
                : $"{health.NodeId} is not responding to {string.Join(", ", outage.ReporterIds.Order(NodePalette.NaturalOrder))}.",
            Steps = [.. existing.Steps, (health.At, EventMessage.Of(health, clusterEvent.NodeId))],
        };
        if (outage.HasEnded)
        {
            _outages.Remove(health.NodeId);
        }
    }

    /// <summary>
    /// Finishes an outage whose last report was a recovery long before a new suspicion. A reporter that restarts unnoticed never withdraws
    /// its suspicion, so the outage would otherwise stay open and absorb all later ones.
    /// </summary>
    private void FinishStaleOutage(HealthEvent suspicion)
    {
        if (_outages.GetValueOrDefault(suspicion.NodeId) is not { IsLastReportRecovery: true } outage)
        {
            return;
        }

        var existing = _events[outage.EventIndex];
        if (suspicion.At - existing.UpdatedAt > NewIncidentAfter)
        {
            var message = DescribeRecovery(existing, existing.UpdatedAt);
            _events[outage.EventIndex] = existing with { State = IncidentState.Ended, Message = message };
            _outages.Remove(suspicion.NodeId);
        }
    }

    private void FinishOutageOfFormerMember(string nodeId, DateTimeOffset at)
    {
        if (!_outages.Remove(nodeId, out var outage))
        {
            return;
        }

        var existing = _events[outage.EventIndex];
        var duration = DisplayFormat.Duration((at - existing.StartedAt).TotalSeconds);
        _events[outage.EventIndex] = existing with
        {
            UpdatedAt = at,
            State = IncidentState.Ended,
            Message = $"{nodeId} did not respond for {duration}, and is no longer a member.",
        };
    }

    private static string DescribeRecovery(TimelineEvent outage, DateTimeOffset at) =>
        $"{outage.NodeIds[0]} did not respond for {DisplayFormat.Duration((at - outage.StartedAt).TotalSeconds)}.";

    /// <summary>Updates the one event for all hints that wait for a node, because their number changes constantly.</summary>
    private void AddHintCount(ClusterEvent clusterEvent, HintsEvent hints)
    {
        var backlog = _hintBacklogs.GetValueOrDefault(hints.OwnerId);
        var isRecent = backlog is not null && (backlog.Pending > 0 || hints.At - _events[backlog.EventIndex].UpdatedAt <= NewIncidentAfter);
        var startsBacklog = hints.Pending > 0 && !IsPartOfIncident(clusterEvent, hints.OwnerId);
        if (!startsBacklog && backlog is not { Pending: > 0 })
        {
            return;
        }

        if (!isRecent)
        {
            backlog = new HintBacklog(_events.Count);
            _hintBacklogs[hints.OwnerId] = backlog;
            _events.Add(CreateEvent(clusterEvent, EventKind.Hints, hints.OwnerId));
        }

        backlog!.Record(clusterEvent.NodeId, hints.Pending);
        _events[backlog.EventIndex] = _events[backlog.EventIndex] with
        {
            UpdatedAt = hints.At,
            State = backlog.Pending == 0 ? IncidentState.Ended : IncidentState.Ongoing,
            Tone = backlog.Pending == 0 ? Tone.Good : Tone.Warn,
            Message = backlog.Pending == 0
                ? $"All hints for {hints.OwnerId} were delivered (peak backlog: {DisplayFormat.Count(backlog.Peak)})."
                : $"{DisplayFormat.Count(backlog.Pending, "hint")} pending for {hints.OwnerId}.",
        };
    }

    private static TimelineEvent CreateEvent(ClusterEvent clusterEvent, EventKind kind, string nodeId) => new()
    {
        Id = clusterEvent.Id,
        Kind = kind,
        NodeIds = [nodeId],
        StartedAt = clusterEvent.Payload.At,
        UpdatedAt = clusterEvent.Payload.At,
        State = IncidentState.Ongoing,
        Tone = Tone.Unknown,
        Message = "",
    };
}
