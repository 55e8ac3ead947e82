using System.Globalization;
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
    // How long after a ring change has finished further reports still count as part of it. Nodes learn of its steps at different times.
    private static readonly TimeSpan LateRingChangeReportWindow = TimeSpan.FromSeconds(10);

    // An outage or a hint backlog that had ended this long before a new report is a separate event. The timeline spans a day, so without
    // this limit it would merge unrelated incidents.
    private static readonly TimeSpan NewIncidentAfter = TimeSpan.FromMinutes(5);

    // Nodes notice the start and the end of an incident at other times than the portal does.
    private static readonly TimeSpan IncidentMargin = TimeSpan.FromSeconds(15);

    private readonly IReadOnlyList<Incident> _incidents;
    private readonly List<TimelineEvent> _events = [];
    private readonly Dictionary<string, (int Index, string? Verb)> _ringChangesByNode = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset> _lastChangeFinishedAt = new(StringComparer.Ordinal);
    private readonly HashSet<string> _removedIds = new(StringComparer.Ordinal);
    private readonly Dictionary<string, OpenOutage> _outages = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HintBacklog> _hintBacklogs = new(StringComparer.Ordinal);

    private EventTimeline(IReadOnlyList<Incident> incidents) => _incidents = incidents;

    /// <summary>Builds the timeline, most recently updated event first.</summary>
    /// <param name="events">The raw events, in any order.</param>
    /// <param name="incidents">The incidents. They replace the nodes' reports of the same outages and of the resulting hints.</param>
    public static IReadOnlyList<TimelineEvent> Of(IReadOnlyList<ClusterEvent> events, IReadOnlyList<Incident> incidents)
    {
        ArgumentNullException.ThrowIfNull(events);
        var timeline = new EventTimeline(incidents);
        foreach (var clusterEvent in events.OrderBy(clusterEvent => clusterEvent.Payload.At))
        {
            timeline.Add(clusterEvent);
        }

        return [.. timeline._events.Concat(incidents.Select(TimelineEvent.Of)).OrderByDescending(entry => entry.UpdatedAt)];
    }

    /// <summary>Returns whether a report comes from, or is about, a node that had a fault in an incident at that time.</summary>
    private bool IsPartOfIncident(ClusterEvent report, string subjectId) => _incidents.Any(incident =>
        report.Payload.At >= incident.Start - IncidentMargin && report.Payload.At <= incident.End + IncidentMargin
        && (incident.NodeIds.Contains(subjectId) || incident.NodeIds.Contains(report.NodeId)));

    private void Add(ClusterEvent clusterEvent)
    {
        switch (clusterEvent.Payload)
        {
            case MemberEvent member:
                AddMemberStateTransition(clusterEvent, member);
                FinishOutageOfFormerMember(member);
                break;
            case TransferEvent { PartitionsTotal: > 0 } transfer when _ringChangesByNode.TryGetValue(transfer.NodeId, out var change):
                var step = _events[change.Index].Steps[^1].Sentence.TrimEnd('.');
                _events[change.Index] = _events[change.Index] with
                {
                    UpdatedAt = transfer.At,
                    Message = string.Create(
                        CultureInfo.InvariantCulture, $"{step}: {transfer.PartitionsDone} of {transfer.PartitionsTotal}."),
                };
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

    /// <summary>
    /// Adds a member's state transition to the timeline event for its current join, leave or other ring change, or creates that event.
    /// </summary>
    private void AddMemberStateTransition(ClusterEvent clusterEvent, MemberEvent member)
    {
        var isFinished =
            member is { IsRemoved: true } or { State: MemberState.Left } or { State: MemberState.Ready, Phase: ChangePhase.None };
        var isLateReport = !isFinished
            && member.State is not (MemberState.New or MemberState.Pending or MemberState.Leaving)
            && member.At - _lastChangeFinishedAt.GetValueOrDefault(member.NodeId) < LateRingChangeReportWindow;

        // A node that starts reports every member as ready, although nothing has changed for them.
        var isRepeatedReady = member is { IsRemoved: false, State: MemberState.Ready, Phase: ChangePhase.None }
            && _lastChangeFinishedAt.ContainsKey(member.NodeId) && !_ringChangesByNode.ContainsKey(member.NodeId);

        // A removed member still passes through the states of a leave while other nodes copy its data.
        var isRepeatedRemoval = member.IsRemoved && _removedIds.Contains(member.NodeId);
        if (isLateReport || isRepeatedReady || isRepeatedRemoval)
        {
            return;
        }

        if (member.IsRemoved)
        {
            _removedIds.Add(member.NodeId);
        }
        else
        {
            _removedIds.Remove(member.NodeId);
        }

        if (EventMessage.Format(clusterEvent) is not { } message)
        {
            return;
        }

        var isNew = !_ringChangesByNode.Remove(member.NodeId, out var change);
        if (isNew)
        {
            change.Index = _events.Count;
            _events.Add(CreateEvent(clusterEvent, EventKind.Change, member.NodeId));
        }

        change.Verb = member.State switch
        {
            MemberState.New or MemberState.Pending => "joined",
            MemberState.Leaving or MemberState.Left => "left",
            _ => change.Verb ?? "rebalanced",
        };
        var existing = _events[change.Index];
        _events[change.Index] = existing with
        {
            UpdatedAt = member.At,
            State = isFinished ? IncidentState.Ended : IncidentState.Ongoing,
            Tone = isFinished ? Tone.Good : Tone.Busy,
            Message = !isFinished || isNew || member.IsRemoved
                ? message
                : $"{member.NodeId} {change.Verb} in {DisplayFormat.Duration((member.At - existing.StartedAt).TotalSeconds)}.",
            Steps = [.. existing.Steps, (member.At, message)],
        };
        if (isFinished)
        {
            _lastChangeFinishedAt[member.NodeId] = member.At;
        }
        else
        {
            _ringChangesByNode[member.NodeId] = change;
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
            Steps = [.. existing.Steps, (health.At, EventMessage.Format(clusterEvent)!)],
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

    private void FinishOutageOfFormerMember(MemberEvent member)
    {
        if (member.State != MemberState.Left || _outages.GetValueOrDefault(member.NodeId) is not { } outage)
        {
            return;
        }

        var existing = _events[outage.EventIndex];
        var duration = DisplayFormat.Duration((member.At - existing.StartedAt).TotalSeconds);
        _events[outage.EventIndex] = existing with
        {
            UpdatedAt = member.At,
            State = IncidentState.Ended,
            Message = $"{member.NodeId} did not respond for {duration}, and is no longer a member.",
        };
        _outages.Remove(member.NodeId);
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
