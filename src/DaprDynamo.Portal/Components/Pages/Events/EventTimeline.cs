using System.Globalization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>Groups the nodes' raw events into one timeline event per ring change, outage or hint backlog.</summary>
public sealed class EventTimeline
{
    // How long after a ring change has finished further reports still count as part of it. Nodes learn of its steps at different times.
    private static readonly TimeSpan LateRingChangeReportWindow = TimeSpan.FromSeconds(10);

    // An outage or a hint backlog that had ended this long before a new report is a separate event. The timeline spans a day, so without
    // this limit it would merge unrelated incidents.
    private static readonly TimeSpan NewIncidentAfter = TimeSpan.FromMinutes(5);

    private readonly List<TimelineEvent> _events = [];
    private readonly Dictionary<string, (int Index, string? Verb)> _ringChangesByNode = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset> _lastChangeFinishedAt = new(StringComparer.Ordinal);
    private readonly Dictionary<string, OpenOutage> _outages = new(StringComparer.Ordinal);
    private readonly Dictionary<(string HolderId, string OwnerId), (int Index, long Peak)> _hintBacklogEvents = [];

    private EventTimeline()
    {
    }

    /// <summary>Builds the timeline, most recently updated event first.</summary>
    /// <param name="events">The raw events, in any order.</param>
    public static IReadOnlyList<TimelineEvent> Of(IReadOnlyList<ClusterEvent> events)
    {
        ArgumentNullException.ThrowIfNull(events);
        var timeline = new EventTimeline();
        foreach (var clusterEvent in events.OrderBy(clusterEvent => clusterEvent.Payload.At).WithoutFalseRecoveries())
        {
            timeline.Add(clusterEvent);
        }

        return [.. timeline._events.OrderByDescending(timelineEvent => timelineEvent.UpdatedAt)];
    }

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
            case HealthEvent health:
                AddHealthReport(clusterEvent, health);
                break;
            case HintsEvent hints:
                AddOrUpdateHintCountEvent(clusterEvent, hints);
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
        if (isLateReport || isRepeatedReady)
        {
            return;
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
                // Ignore a recovery report without a known outage: the outage began before the oldest retained event.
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
            Tone = outage.HasEnded ? Tone.Good : Tone.Bad,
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
            _events[outage.EventIndex] = existing with { Tone = Tone.Good, Message = DescribeRecovery(existing, existing.UpdatedAt) };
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
            Tone = Tone.Good,
            Message = $"{member.NodeId} did not respond for {duration}, and is no longer a member.",
        };
        _outages.Remove(member.NodeId);
    }

    private static string DescribeRecovery(TimelineEvent outage, DateTimeOffset at) =>
        $"{outage.NodeId} is reachable again after {DisplayFormat.Duration((at - outage.StartedAt).TotalSeconds)}.";

    /// <summary>
    /// Records the number of hints that one node holds for another. The number changes constantly, so each backlog has one timeline
    /// event that is updated in place.
    /// </summary>
    private void AddOrUpdateHintCountEvent(ClusterEvent clusterEvent, HintsEvent hints)
    {
        var pair = (clusterEvent.NodeId, hints.OwnerId);
        var hasBacklog = _hintBacklogEvents.TryGetValue(pair, out var line);
        if (!hasBacklog || (_events[line.Index].Tone == Tone.Good && hints.At - _events[line.Index].UpdatedAt > NewIncidentAfter))
        {
            line = (_events.Count, 0);
            _events.Add(CreateEvent(clusterEvent, EventKind.Hints, hints.OwnerId) with { HintHolderId = clusterEvent.NodeId });
        }

        var peak = Math.Max(line.Peak, hints.Pending);
        _hintBacklogEvents[pair] = (line.Index, peak);
        _events[line.Index] = _events[line.Index] with
        {
            UpdatedAt = hints.At,
            Tone = hints.Pending == 0 ? Tone.Good : Tone.Warn,
            Message = hints.Pending > 0 || peak == 0
                ? EventMessage.Format(clusterEvent)!
                : $"{clusterEvent.NodeId} delivered all hints to {hints.OwnerId} (peak backlog: {DisplayFormat.Count(peak)}).",
        };
    }

    private static TimelineEvent CreateEvent(ClusterEvent clusterEvent, EventKind kind, string nodeId) => new()
    {
        Id = clusterEvent.Id,
        Kind = kind,
        NodeId = nodeId,
        StartedAt = clusterEvent.Payload.At,
        UpdatedAt = clusterEvent.Payload.At,
        Tone = Tone.Unknown,
        Message = "",
    };
}
