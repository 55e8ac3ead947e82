using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>The category of a timeline event.</summary>
public enum EventKind
{
    /// <summary>A node joins, leaves, rebalances or is removed.</summary>
    Change,

    /// <summary>An incident that the portal observed, or an outage that only the nodes reported.</summary>
    Outage,

    /// <summary>Nodes hold hints for another node.</summary>
    Hints,
}

/// <summary>One entry of the timeline, which combines all reports of one ring change, incident or hint backlog.</summary>
public sealed record TimelineEvent
{
    /// <summary>An ID that stays the same as more reports are merged into the event.</summary>
    public required long Id { get; init; }

    /// <summary>The event's category.</summary>
    public required EventKind Kind { get; init; }

    /// <summary>The affected nodes.</summary>
    public required IReadOnlyList<string> NodeIds { get; init; }

    /// <summary>The time of the first report.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>The time of the latest report.</summary>
    public required DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Whether the event is over.</summary>
    public required IncidentState State { get; init; }

    /// <summary>The severity. That of an outage stays the same after its end, so that filters still find it.</summary>
    public required Tone Tone { get; init; }

    /// <summary>The text shown for this timeline event. It is updated as further reports arrive.</summary>
    public required string Message { get; init; }

    /// <summary>What clients noticed, as sentences; null if the portal did not observe the event.</summary>
    public string? Impact { get; init; }

    /// <summary>Whether requests failed or were rejected during the event.</summary>
    public bool HasErrors { get; init; }

    /// <summary>The individual reports in chronological order; empty if the event has no steps.</summary>
    public IReadOnlyList<(DateTimeOffset At, string Sentence)> Steps { get; init; } = [];

    internal static TimelineEvent Of(Incident incident)
    {
        var worst = incident.WorstPhase;
        var isOutage = incident.Kind == IncidentKind.Outage;
        var seconds = (incident.End - incident.Start).TotalSeconds;
        var duration = seconds < 1 ? "a moment" : DisplayFormat.Duration(seconds);
        var period = incident.State switch
        {
            IncidentState.Ongoing => $"{duration} so far",
            IncidentState.Ended => $"{duration}, now over",
            _ => $"at least {duration}",
        };
        var requests = DisplayFormat.Count(incident.ErrorCount, "request");
        var errors = incident.ErrorCount == 0 ? "The portal counted no errors." : $"{(isOutage ? "Failed" : "Rejected")}: {requests}.";
        return new()
        {
            Id = incident.Start.UtcTicks + (int)incident.Kind,
            Kind = EventKind.Outage,
            NodeIds = [.. incident.NodeIds.Order(NodePalette.NaturalOrder)],
            StartedAt = incident.Start,
            UpdatedAt = incident.End,
            State = incident.State,
            Tone = isOutage ? Tone.Bad : Tone.Warn,
            Message = $"{HealthStates.Of(worst.Level).Label} ({period}): {worst.Cause}",
            Impact = $"{worst.Impact} {errors}".TrimStart(),
            HasErrors = incident.ErrorCount > 0,
            Steps = [.. incident.Phases.Select(phase => (phase.At, $"{phase.Cause} {phase.Impact}".TrimEnd()))],
        };
    }
}
